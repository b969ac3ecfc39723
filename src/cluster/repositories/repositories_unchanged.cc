// Removing a repository that a refused push created.

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "cluster/repositories/open_repository.h"
#include "cluster/repositories/repositories.h"
#include "txn/consumer.h"
#include "txn/lfs_records.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

// No transaction followed the one that created it. Blocks on the store.
Result<bool> IsUnchanged(const txn::Snapshot& snapshot) {
  const auto info = QUORATE_TRY(snapshot.FindRepository(internal::kFirstRepository));
  const auto consumers = QUORATE_TRY(ListConsumers(snapshot, internal::kFirstRepository));
  bool has_lfs = false;  // Files and locks leave the ref version alone.
  QUORATE_TRY(
      snapshot.ForEachKey(txn::kLfsKeyPrefix, [&has_lfs](std::string_view, std::string_view) {
        has_lfs = true;
        return false;
      }));
  return info && info->ref_version == info->created && consumers.empty() && !has_lfs;
}

// The transaction conflicts with pushes that come before it in the log, and those after it fail. kConflict: it was changed.
Status StageRemoval(bool idle, txn::Transaction& transaction) {
  if (!idle || !QUORATE_TRY(IsUnchanged(transaction.snapshot()))) {
    return Error(Code::kConflict, "the repository was changed");
  }
  QUORATE_TRY(transaction.FindHead(kFirstRepository));
  QUORATE_TRY(transaction.DeclareRefPrefixRead(kFirstRepository, "refs/"));
  QUORATE_TRY(transaction.DeclareConfigPrefixRead(kFirstRepository, ""));
  QUORATE_TRY(transaction.DeclareKeyPrefixRead(txn::kLfsKeyPrefix));
  QUORATE_TRY(transaction.StageRepositoryDelete(kFirstRepository));
  return transaction.StageKey(std::string(internal::kRemovedKey), std::nullopt, "unchanged");
}

Result<bool> IsRemoved(Partition& partition) {
  const txn::Snapshot snapshot = QUORATE_TRY(partition.transactions().LocalSnapshot());
  if (QUORATE_TRY(snapshot.FindRepository(kFirstRepository))) {
    return false;
  }
  return QUORATE_TRY(snapshot.FindKey(internal::kRemovedKey)).has_value();
}

}  // namespace

void Repositories::ReleaseUnchanged(std::shared_ptr<Repository> repository, Callback<Status> done) {
  const MutexLock lock(mutex_);
  const PartitionId id = repository->partition();
  const auto found = slots_.find(id);
  const bool ours = found != slots_.end() && found->second.open == repository;
  if (stopping_ || !ours || !found->second.removed_if_unchanged) {
    Answer(std::move(done), Ok());
    return;
  }
  Slot& slot = found->second;
  if (IsBusy(slot)) {  // Its record is about to say that it is ready.
    slot.retries.emplace_back(
        [this, repository = std::move(repository), done = std::move(done)]() mutable {
          ReleaseUnchanged(std::move(repository), std::move(done));
        });
    return;
  }
  repository.reset();
  if (slot.open.use_count() > 1) {
    slot.released = true;
    Answer(std::move(done), Ok());
    return;
  }
  StartRemoving(slot, std::move(done));
}

void Repositories::StartRemoving(Slot& slot, Callback<Status> done) {
  slot.doing = Doing::kRemoving;
  env_.storage.Post(
      [this, partition = slot.open->partition_handle(), done = std::move(done)]() mutable {
        RemoveUnchanged(partition, std::move(done));
      });
}

// Callers that ask for this name wait in its slot until it is decided. Those on other nodes do not, so the log of the group decides.
void Repositories::RemoveUnchanged(const std::shared_ptr<Partition>& partition,
                                   Callback<Status> done) {
  const bool idle = partition->transactions().status().in_flight == 0;
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(StageRemoval(idle, transaction));
    return partition->has_others() ? Ok() : transaction.Abort();
  };
  txn::StartTransaction(
      partition->transactions(), txn::OneAttempt(txn::Isolation::kSerializable), stage, nullptr,
      [this, partition, done = std::move(done)](const Result<txn::CommitOutcome>& outcome) mutable {
        const bool removed = outcome && (outcome->lsn == Lsn{} ||
                                         QUORATE_FAULT_STATUS("cluster.remove_after_entry"));
        FinishRemoving(partition->id(), removed ? partition : nullptr, std::move(done));
      });
}

// Without a partition the repository stays.
void Repositories::FinishRemoving(PartitionId id, const std::shared_ptr<Partition>& partition,
                                  Callback<Status> done) {
  if (partition != nullptr) {
    StartDeleting(
        id, partition,
        [this, id, name = catalog_.FindName(id).value_or(""), done = std::move(done)](
            Status status) mutable { Deleted(id, name, std::move(done), std::move(status)); });
    return;
  }
  const MutexLock lock(mutex_);
  const auto found = slots_.find(id);
  QUORATE_CHECK(found != slots_.end());
  Slot& slot = found->second;
  slot.doing = Doing::kServing;
  slot.released = false;
  slot.removed_if_unchanged = false;
  Answer(std::move(done), Ok());
  Release(slot, Result<Handle>(slot.open));
}

void Repositories::MarkRemoved() {
  for (const std::shared_ptr<Partition>& partition : OpenPartitions()) {
    const Result<bool> removed =
        partition->is_deleted() && partition->transactions().status().leading
            ? IsRemoved(*partition)
            : false;
    if (removed && *removed) {
      catalog_.SetState(partition->id(), CatalogRecord::State::kDeleting, [](const Status&) {});
    }
  }
}

}  // namespace quorate::cluster
