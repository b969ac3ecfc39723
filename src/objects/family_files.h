// FamilyFiles gives a new store hard links to the files of its relatives, which are the stores of its origin and forks
// on this node.
//
// Those stores run meanwhile, and may be damaged. So each file is linked first, and then verified under its new name. A
// file that cannot be linked or verified is left out, and the caller copies it.
//
// One thread at a time may use a FamilyFiles. Calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"

namespace quorate::objects {

class FamilyFiles {
 public:
  struct Options {
    std::vector<std::string> relatives;  // The object directories of the relatives.
    std::string to;                      // The object directory of the new store.
    git::ObjectFormat format;
    std::function<bool()> cancelled;
  };
  struct Pack {
    std::string name;  // The pack's name in the new store, without a suffix.
    std::uint64_t bytes = 0;
    std::uint64_t index_bytes = 0;
    std::vector<std::string> paths{};  // The pack's paths in the relatives, without a suffix.
  };

  // `files` must outlive the FamilyFiles.
  FamilyFiles(Options options, env::FileSystem& files)
      : options_(std::move(options)), files_(files) {}

  // Returns the packs of the relatives, the largest first. Packs of equal name and size count as one, because a pack is
  // named after its bytes.
  std::vector<Pack> ListPacks() const;

  // Returns the relatives' packs that contain only objects of the store being copied, and that
  // overlap little with each other. Only the 64 largest packs are considered, and none below
  // kSharedBytesMin. Successive calls of `next_range` return the object ids of that store, as
  // ObjectNames::Read() does for 0 to 255. An error of `next_range` is passed on.
  Result<std::vector<Pack>> FindContained(
      const std::function<Result<std::string>()>& next_range) const;

  // Links a pack and its index into the new store, and returns whether the store has both now. Syncs both files, but
  // not their folder. Fails if the copy was cancelled, or if a link cannot be removed.
  Result<bool> Link(const Pack& pack);

  // Replaces the file `name` of the new store by a hard link, if a relative has an equal file. The file must end with
  // its checksum.
  Status ShareIfEqual(const std::string& name);

 private:
  Result<bool> LinkVerified(const std::string& from, const std::string& to);
  std::optional<std::string> ReadChecksum(const std::string& path) const;
  bool IsMostlyNew(const Pack& pack, const std::vector<Pack>& chosen) const;

  const Options options_;
  env::FileSystem& files_;
};

}  // namespace quorate::objects
