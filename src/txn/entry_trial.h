// EntryTrial finds the first entry of a log that the state of its replica cannot apply. It writes nothing.
//
// Such an entry exists only if a node has forgotten a vote, so that one log mixes two histories. Packs are not checked.
// For one thread. Blocks.
#pragma once

#include <memory>

#include "base/ids.h"
#include "kv/store.h"
#include "log/log_manager.h"

namespace quorate::txn {

namespace internal {
class StateBatch;
}  // namespace internal

class EntryTrial {
 public:
  // `store` outlives it. Its state of `partition` has the entries up to `applied`.
  EntryTrial(StorageId storage_id, const kv::Reader& store, Position applied);
  ~EntryTrial();

  EntryTrial(const EntryTrial&) = delete;
  EntryTrial& operator=(const EntryTrial&) = delete;

  // Takes the entries of the log in order. False for the first one that does not fit, and for all after it.
  bool Fits(const consensus::Entry& entry);

  // The last entry for which Fits() has returned true, or `applied`.
  Position last() const { return last_; }

 private:
  std::unique_ptr<internal::StateBatch>
      state_;  // Null once the trial cannot validate further entries.
  Position last_;
  bool failed_ = false;
};

}  // namespace quorate::txn
