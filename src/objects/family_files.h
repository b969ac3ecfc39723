// FamilyFiles gives a new store hard links to files that the stores of related repositories on this node have.
//
// Those stores run meanwhile, and may be damaged. So each file is linked first, and then verified under its new name. A
// file that cannot be linked or verified is left out, and the caller copies it.
//
// One thread at a time; calls block.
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
    std::vector<std::string> relatives;  // Object directories.
    std::string to;                      // That of the new store.
    git::ObjectFormat format;
    std::function<bool()> cancelled;
  };
  struct Pack {
    std::string name;  // In the new store, without a suffix.
    std::uint64_t bytes = 0;
    std::uint64_t index_bytes = 0;
    std::vector<std::string> paths{};  // In the relatives, without a suffix.
  };

  // `files` outlives it.
  FamilyFiles(Options options, env::FileSystem& files)
      : options_(std::move(options)), files_(files) {}

  // The largest first. Packs of one name and size count as one, because they are named after their bytes.
  std::vector<Pack> ListPacks() const;

  // Returns packs that have only objects of another store, and that repeat little of each other. `next_range` returns the
  // names of that store, as ObjectNames::Read() does for 0 to 255. Fails like that function.
  Result<std::vector<Pack>> FindContained(
      const std::function<Result<std::string>()>& next_range) const;

  // Whether the new store has the pack and its index now. Both are synced, but not their folder. Fails if the copy was
  // cancelled, or if it cannot remove a link.
  Result<bool> Link(const Pack& pack);

  // Replaces a file of the new store by a link, if a relative has an equal one. The file ends with its checksum.
  Status ShareIfEqual(const std::string& name);

 private:
  Result<bool> LinkVerified(const std::string& from, const std::string& to);
  std::optional<std::string> ReadChecksum(const std::string& path) const;
  bool IsMostlyNew(const Pack& pack, const std::vector<Pack>& chosen) const;

  const Options options_;
  env::FileSystem& files_;
};

}  // namespace quorate::objects
