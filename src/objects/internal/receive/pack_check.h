// PackCheck checks the objects of one pack, of any size, as the indexer finds them. Each object must
// be well-formed. Each object that it refers to must be in the pack, in the store or pending
// (PackReceiver::BuildOn()), and have the right type.
//
// Add() is safe from any thread. The memory grows with the number of objects in the pack, whatever
// they refer to. Calls may block on the disk.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "git/object/object_check.h"
#include "git/pack/pack_scan.h"
#include "objects/internal/receive/special_files.h"
#include "objects/internal/receive/warning_lines.h"
#include "objects/internal/store/store_context.h"
#include "objects/object_store.h"

namespace quorate::objects::internal {

// Returns the refusal of a pack that breaks the closure rule, in Git's words.
Error NotReceived(const git::ObjectId& id);

class PackCheck {
 public:
  // `objects` is the count in the header of the pack. The references outlive the check.
  PackCheck(StoreContext& context, const git::FsckLevels& levels, std::uint32_t objects,
            WarningLines& warnings, PackReceiver::FindPending pending = {});

  // Add() and Finish() fail with kInvalidArgument if the pack must be refused.
  Status Add(const git::PackObject& object);

  struct Remaining {
    std::vector<UnapprovedFile> special_files;  // The caller must let Git judge them.
    // Git has the empty tree built in, so a client may leave it out. The caller must add it.
    bool lacks_empty_tree = false;
  };
  // Call it once, after the last Add().
  Result<Remaining> Finish();

  // Returns the number of ids that the check holds in memory.
  std::size_t ids() const;

 private:
  struct Known {
    std::optional<git::ObjectType> type{};  // The type is set if the pack has the object.
    std::uint8_t expected = 0;              // A bit for each type that a reference demands.
  };

  Status Expect(const git::Reference& reference);
  Status AddSpecialFile(const git::SpecialFile& file);
  Result<std::optional<git::ObjectType>> FindOutside(const git::ObjectId& id) const;
  Result<bool> CheckReferences() QUORATE_REQUIRES(mutex_);
  Result<std::vector<UnapprovedFile>> ListUnapproved() QUORATE_REQUIRES(mutex_);

  StoreContext& context_;
  const git::FsckLevels& levels_;
  const std::uint64_t objects_;
  const PackReceiver::FindPending pending_;

  mutable Mutex mutex_;
  WarningLines& warnings_ QUORATE_GUARDED_BY(mutex_);
  absl::flat_hash_map<git::ObjectId, Known> known_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t added_ QUORATE_GUARDED_BY(mutex_) = 0;
  // Counts the objects that were neither in the pack so far nor outside, once `known_` was full.
  std::uint64_t awaited_ QUORATE_GUARDED_BY(mutex_) = 0;
  // Once `awaited_` exceeds the objects of the pack, this is a reference that `known_` leaves out.
  std::optional<git::ObjectId> forgotten_ QUORATE_GUARDED_BY(mutex_);
  std::set<git::SpecialFile> special_files_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
