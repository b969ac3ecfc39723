// These functions find the objects that one store has and another one lacks, without sending all object ids. A "name"
// here is a raw object id.
//
// Both stores process the names in ranges, each of which has the names with the same first byte. For each range, the
// store that may lack objects divides its own names into groups, and sends a digest of each group. The other store
// answers with its names in the groups that differ. So little is sent when little is missing, whatever pack an object
// is in.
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

// ObjectNames reads the object ids of some packs from their indexes. It caches 1 KiB of each index, and reads the ids
// from the files at each call. Safe from any thread.
class ObjectNames {
 public:
  // `indexes` are the paths of pack indexes of version 2. `files` must outlive the ObjectNames.
  ObjectNames(env::FileSystem& files, git::ObjectFormat format, std::vector<std::string> indexes);

  // Returns the raw ids that begin with the byte `first`, sorted and without duplicates. Fails with kCorruption if an
  // index cannot be read.
  Result<std::string> Read(std::uint8_t first) const;
  // Returns the ids of all ranges, in the same form as Read().
  Result<std::string> ReadAll() const;
  // Returns the number of objects. An object that is in two packs counts twice.
  Result<std::uint64_t> Count() const;

 private:
  Result<std::string_view> FanoutOf(std::size_t index) const;
  env::FileSystem& files_;
  const std::size_t name_size_;
  const std::vector<std::string> indexes_;
  mutable Mutex mutex_;
  // The fan-out table of each index. An element is empty until it is first needed, and never changes afterwards.
  mutable std::vector<std::string> fanouts_ QUORATE_GUARDED_BY(mutex_);
};

// GroupedNames summarizes the ids of one range, with one digest for each group. The bits after the first byte of an id
// choose its group.
struct GroupedNames {
  std::uint8_t bits = 0;  // There are 2^bits groups, and `bits` is at most 16.
  // The salt is random, so that a client cannot craft objects whose absence goes unnoticed.
  std::uint64_t salt = 0;
  std::string digests{};  // Each group has a digest of 8 bytes, in the order of the groups.
};

// Returns the value of GroupedNames::bits that suits a store with this number of objects.
std::uint8_t ChooseGroupBits(std::uint64_t objects);
GroupedNames GroupNames(git::ObjectFormat format, std::string_view names, std::uint8_t bits,
                        std::uint64_t salt);
// Returns the ids among `names` whose groups differ from those of `other`. Fails with kInvalidArgument if `other` is
// malformed.
Result<std::string> NamesInOtherGroups(git::ObjectFormat format, std::string_view names,
                                       const GroupedNames& other);

// Returns the `names` that are not in `known`. Both arguments must be sorted.
std::string NamesNotIn(git::ObjectFormat format, std::string_view names, std::string_view known);

}  // namespace quorate::objects
