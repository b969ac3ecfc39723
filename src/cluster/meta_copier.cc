#include "cluster/meta_copier.h"

#include <atomic>
#include <utility>

#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/replication/checkpoint_copy.h"
#include "cluster/replication/replica_switch.h"
#include "env/wait.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds kMetaTimeout(2);
constexpr seconds kOfferTimeout(10);     // The timeout of a start that expects to copy the catalog.
constexpr seconds kBetweenRestarts(60);  // If that has not helped.

}  // namespace

// The leader of the meta partition makes each new node a member, and writes to it.
Status MetaCopier::CopyMeta(const std::function<bool()>& cancelled) {
  deps_.env.logger.Info("waiting for the cluster's directory", {});
  while (!cancelled()) {
    const auto offer = env::Await<RaftRouter::MetaOffer>(
        {.cancelled = cancelled},
        [this](auto done) { deps_.router.ExpectMetaOffer(std::move(done)); });
    if (!offer) {
      return Error(Code::kCancelled, "the node is stopping");
    }
    const StorageId storage_id = deps_.records.StoredAs(kMetaPartition);
    const Result<CopiedState> copied = CopyState({.partition = kMetaPartition,
                                                  .storage_id = storage_id,
                                                  .from = NodeOf(offer->from),
                                                  .cancelled = cancelled},
                                                 deps_.env, deps_.stores, deps_.data, deps_.links);
    if (!copied) {
      deps_.env.logger.Warn("directory not copied", {{"reason", copied.error().ToString()}});
      continue;
    }
    return deps_.stores.logs->Install(
        storage_id, {.replica = offer->replica, .incarnation = deps_.env.random.Next()},
        {.term = copied->position.term, .vote = {}, .commit = copied->position.lsn},
        copied->position, copied->conf_state);
  }
  return Error(Code::kCancelled, "the node is stopping");
}

void MetaCopier::MetaBehind(ReplicaId leader) {
  const MutexLock lock(mutex_);
  meta_behind_ = leader;
  const bool too_soon =
      deps_.options.copies_directory && deps_.env.clock.Monotonic() - begun_ < kBetweenRestarts;
  // Without its catalog, a node with a full disk could not even forward requests.
  if (deps_.rpc.is_open() && !too_soon && deps_.guard.LastSpareInNeed() > 0 &&
      !QUORATE_INJECTED(injected_bugs, keep_old_directory) && !std::exchange(reopens_, true)) {
    // Scripts match the name of the event, which uses the catalog's former name.
    deps_.env.logger.Warn("this node's directory is too old: the node restarts, and copies it",
                          {{"what", "the catalog of repositories, not the data directory"},
                           {"leader", NodeOf(leader).value}});
    deps_.options.on_old_directory();
  }
}

std::optional<ReplicaId> MetaCopier::FindMetaBehind(Partition& meta) {
  meta.FindLeader(Partition::Hurry::kNow);
  const auto answered = std::make_shared<std::atomic<bool>>(false);
  meta.transactions().ReadSnapshot([answered](const Result<txn::Snapshot>&) { *answered = true; });
  const seconds timeout = deps_.options.copies_directory ? kOfferTimeout : kMetaTimeout;
  std::optional<ReplicaId> leader;
  env::RetryUntil({.pause = milliseconds(10), .timeout = timeout}, [&] {
    const MutexLock lock(mutex_);
    leader = *answered ? std::nullopt : std::exchange(meta_behind_, std::nullopt);
    return leader || *answered;
  });
  return leader;
}

// After a power cut the leader is elected a moment before it serves copies.
Status MetaCopier::ReplaceMeta(ReplicaId leader) {
  for (env::Retry retry({.pause = milliseconds(100), .timeout = kMetaTimeout});;) {
    Status replaced = TryReplaceMeta(leader);
    if (replaced || replaced.error().code() != Code::kUnavailable || !retry.Pause()) {
      return replaced;
    }
  }
}

Status MetaCopier::TryReplaceMeta(ReplicaId leader) {
  const log::Member stored =
      QUORATE_TRY(deps_.stores.logs->FindMember(deps_.records.StoredAs(kMetaPartition)));
  const StorageId storage_id = deps_.records.StorageIdOfNextCopy(kMetaPartition);
  // A start that was cut off before its switch may have left data here, to which no record refers.
  static_cast<void>(deps_.stores.logs->Destroy(storage_id));
  CopiedState copied = QUORATE_TRY(
      CopyState({.partition = kMetaPartition, .storage_id = storage_id, .from = NodeOf(leader)},
                deps_.env, deps_.stores, deps_.data, deps_.links));
  deps_.env.logger.Info("directory copied",
                        {{"from", NodeOf(leader).value}, {"lsn", copied.position.lsn.value}});
  return SwitchReplica({.partition = kMetaPartition,
                        .storage_id = storage_id,
                        .replica = stored.identity.replica,
                        .state = std::move(copied)},
                       *deps_.stores.logs, deps_.records, deps_.env.random);
}

}  // namespace quorate::cluster
