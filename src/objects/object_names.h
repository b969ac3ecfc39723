// Finds out which objects one store has and another one lacks, without sending all names.
//
// Both stores take the names in ranges: those that begin with the same byte. For each range, the store
// that may lack objects divides its own names into groups, and sends a digest of each group. The other
// one answers with its names in the groups that differ. So little is sent when little is missing,
// whatever pack an object is in.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "git/object/object_id.h"

namespace quorate::objects {

// The names of the objects in some packs. Keeps 1 KiB of each index, and reads the names at each call. Safe from any thread.
class ObjectNames {
 public:
  // `indexes` are paths of indexes of version 2. `files` outlives it.
  ObjectNames(env::FileSystem& files, git::ObjectFormat format, std::vector<std::string> indexes);

  // Returns the raw names that begin with `first`, in order and each once. kCorruption: an index
  // cannot be read.
  Result<std::string> Read(std::uint8_t first) const;
  // All of them.
  Result<std::string> ReadAll() const;
  // An object that is in two packs counts twice.
  Result<std::uint64_t> Count() const;

 private:
  Result<std::string_view> FanoutOf(std::size_t index) const;
  env::FileSystem& files_;
  const std::size_t name_size_;
  const std::vector<std::string> indexes_;
  mutable Mutex mutex_;
  // By index. Empty until it is needed; then it does not change.
  mutable std::vector<std::string> fanouts_ QUORATE_GUARDED_BY(mutex_);
};

// The names of one range in groups. The bits after the first byte of a name choose its group.
struct GroupedNames {
  std::uint8_t bits = 0;   // 2^bits groups; at most 16.
  std::uint64_t salt = 0;  // Random, so that nobody can choose objects that go unnoticed.
  std::string digests{};   // 8 bytes for each group, in order.
};

// How many bits suit a store with so many objects.
std::uint8_t ChooseGroupBits(std::uint64_t objects);
GroupedNames GroupNames(git::ObjectFormat format, std::string_view names, std::uint8_t bits,
                        std::uint64_t salt);
// Returns those of `names` that are in groups which differ from those of `other`. kInvalidArgument:
// `other` is malformed.
Result<std::string> NamesInOtherGroups(git::ObjectFormat format, std::string_view names,
                                       const GroupedNames& other);

// Returns the `names` that are not in `known`. Both are in order.
std::string NamesNotIn(git::ObjectFormat format, std::string_view names, std::string_view known);

}  // namespace quorate::objects
