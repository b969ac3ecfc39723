#include "objects/pack_selection.h"

#include "base/bytes.h"
#include "objects/internal/common/git_step.h"
#include "objects/internal/store/index_guard.h"

namespace quorate::objects {

// The folder is an object directory of its own, so that git leaves no unfinished files in the store.
Result<std::string> PackSelected(const PackSelection& selection, env::FileSystem& files,
                                 env::ChildLauncher& children) {
  const std::string packs = selection.to + "/pack";
  QUORATE_TRY(files.CreateDirectories(packs));
  const internal::GitPlace place{.git_dir = selection.root + "/git",
                                 .objects = selection.to,
                                 .alternates = {selection.root + "/objects"}};
  std::string names;
  const std::size_t size = git::RawSize(selection.format);
  for (std::size_t at = 0; at + size <= selection.names.size(); at += size) {
    names += HexEncode(selection.names.substr(at, size)) + "\n";
  }
  std::string written = QUORATE_TRY(internal::GitStep::Run(
      children, place, selection.cancelled,
      internal::WithoutDerivedIndexes(
          {"-c", "pack.threads=1", "pack-objects", "-q", "--delta-base-offset", packs + "/pack"}),
      names));
  if (written.ends_with('\n')) {
    written.pop_back();
  }
  return packs + "/pack-" + written;
}

}  // namespace quorate::objects
