#include "objects/internal/repack/share_packs.h"

#include <filesystem>
#include <string>
#include <vector>

#include "env/posix/hard_link.h"
#include "objects/internal/receive/side_packs.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kPieceBytes = 4 << 20;

Status Copy(env::FileSystem& files, const std::string& from, const std::string& to) {
  const std::unique_ptr<env::WritableFile> file = QUORATE_TRY(files.NewFile(to));
  for (std::uint64_t at = 0;;) {
    const std::string piece = QUORATE_TRY(files.ReadRange(from, at, kPieceBytes));
    if (piece.empty()) {
      return file->Close();
    }
    QUORATE_TRY(file->Append(piece));
    at += piece.size();
  }
}

Status Share(StoreContext& from, StoreContext& to, const std::string& name,
             const std::string& new_name) {
  const std::string source = from.objects() + "/" + name;
  const std::string target = to.objects() + "/" + new_name;
  QUORATE_TRY(to.files.CreateDirectories(std::filesystem::path(target).parent_path().string()));
  QUORATE_TRY(to.files.RemoveAll(target));  // Of an attempt that was cut off.
  if (!env::MakeHardLink(source, target)) {
    QUORATE_TRY(Copy(to.files, source, target));
  }
  return to.files.Sync(target);
}

// With Git's indexes over the packs, a clone of the fork is as fast as one of its origin. Without them it is only
// slower, until the next repack.
void ShareIndexes(StoreContext& from, StoreContext& to) {
  for (const std::string folder : {"pack", "info/commit-graphs"}) {
    const Result<std::vector<std::string>> names = from.files.List(from.objects() + "/" + folder);
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
      if (name.starts_with("multi-pack-index") || folder != "pack") {
        if (!Share(from, to, folder + "/" + name, folder + "/" + name)) {
          return;
        }
      }
    }
  }
}

}  // namespace

Status SharePacks(StoreContext& from, StoreContext& to) {
  const GitPlace hold =
      QUORATE_TRY(from.ForGit());  // Everything is in a file, and none is removed.
  QUORATE_TRY(from.inventory.Compare());
  QUORATE_TRY(to.Prepare());
  for (const StoredFile& file : QUORATE_TRY(ListObjectFiles(from))) {
    if (file.name == kDroppedFile || file.name == kOriginFile) {
      continue;
    }
    const std::optional<std::string> name = NameOfCopy(file.name);
    if (name) {
      QUORATE_TRY(Share(from, to, file.name, *name));
    }
  }
  ShareIndexes(from, to);
  to.graphs.OnChanged();
  to.dropped.Add(Lsn{}, from.dropped.Names());
  QUORATE_TRY(to.dropped.Save());
  for (const std::string& folder : {to.packs(), to.objects() + "/info", to.objects(), to.root,
                                    std::filesystem::path(to.root).parent_path().string()}) {
    QUORATE_TRY(to.files.Sync(folder));
  }
  to.inventory.SetVerified(from.inventory.is_verified());
  return to.pack_table.AdoptPacks();
}

}  // namespace quorate::objects::internal
