// What the classes of this module do wrongly when a test injects a mistake (base/injected_bug.h).
#include <memory>
#include <string>
#include <vector>

#include "txn/internal/apply/applier.h"
#include "txn/internal/apply/recovery.h"
#include "txn/internal/sequencer.h"
#include "txn/internal/verification/window_keys.h"
#include "txn/lfs_locks.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

// Applies the last entry again, if the log has the one before it.
void TransactionManager::StepBack(internal::Recovered& found) const {
  const Lsn before{found.applied.lsn.value - 1};
  if (const Result<Term> term = deps_.log_store.TermAt(deps_.storage_id, before)) {
    found.applied = {.lsn = before, .term = *term};
    found.window = std::make_unique<internal::ConflictWindow>(before);
  }
}

namespace internal {

// Installs packs after the references that need them are visible.
Status Applier::InstallLate(std::vector<ApplyItem>& items) {
  for (ApplyItem& item : items) {
    if (item.record) {
      QUORATE_TRY(InstallPacks(item));
    }
  }
  return Ok();
}

void Sequencer::ForgetChecks(Transaction::State& transaction) const {
  if (options_.testing.forget_point_reads) {
    transaction.reads = {};
  }
  if (options_.testing.forget_prefix_reads) {
    transaction.prefix_reads.clear();
  }
  if (options_.testing.forget_assertions) {
    transaction.assertions.clear();
  }
  for (StagedKey& key : transaction.keys) {
    if (options_.testing.forget_new_locks && key.value && key.key.starts_with(kLfsLockPrefix)) {
      const auto newer = window_->FindAfter(UserWindowKey(key.key), transaction.snapshot.lsn());
      if (newer && newer->value) {
        key.expected.emplace(std::string(*newer->value));
      }
    }
  }
}

}  // namespace internal
}  // namespace quorate::txn
