#include "cluster/meta_copier.h"

#include <atomic>
#include <future>
#include <thread>
#include <utility>

#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/replication/checkpoint_copy.h"
#include "cluster/replication/replica_switch.h"

namespace quorate::cluster {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds kMetaTimeout(2);
constexpr seconds kOfferTimeout(10);     // Of a start that expects to copy the catalog.
constexpr seconds kBetweenRestarts(60);  // If that has not helped.

}  // namespace

// The leader of the meta partition makes each new node a member, and writes to it.
Status MetaCopier::CopyMeta(const std::function<bool()>& cancelled) {
  deps_.env.logger.Info("waiting for the cluster's directory", {});
  while (!cancelled()) {
    std::future<RaftRouter::MetaOffer> offered = deps_.router.ExpectMetaOffer();
    while (offered.wait_for(milliseconds(100)) != std::future_status::ready) {
      if (cancelled()) {
        return Error(Code::kCancelled, "the node is stopping");
      }
    }
    const RaftRouter::MetaOffer offer = offered.get();
    const PartitionId number = deps_.records.StoredAs(kMetaPartition);
    const Result<CopiedState> copied =
        CopyState({.partition = kMetaPartition,
                   .number = number,
                   .from = NodeOf(offer.from),
                   .cancelled = cancelled},
                  deps_.env, *deps_.stores.store, deps_.data, deps_.links);
    if (!copied) {
      deps_.env.logger.Warn("directory not copied", {{"reason", copied.error().ToString()}});
      continue;
    }
    return deps_.stores.logs->Install(
        number, {.replica = offer.replica, .incarnation = deps_.env.random.Next()},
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
  if (deps_.rpc.is_open() && !too_soon && deps_.guard.LastSpare() > 0 &&
      !QUORATE_INJECTED(injected_bugs, keep_old_directory) && !std::exchange(reopens_, true)) {
    deps_.env.logger.Warn("this node's directory is too old: the node restarts, and copies it",
                          {{"leader", NodeOf(leader).value}});
    deps_.options.on_old_directory();
  }
}

std::optional<ReplicaId> MetaCopier::FindMetaBehind(Partition& meta) {
  meta.FindLeader(Partition::Hurry::kNow);
  const auto answered = std::make_shared<std::atomic<bool>>(false);
  meta.transactions().ReadSnapshot([answered](const Result<txn::Snapshot>&) { *answered = true; });
  const std::chrono::nanoseconds begun = deps_.env.clock.Monotonic();
  const seconds timeout = deps_.options.copies_directory ? kOfferTimeout : kMetaTimeout;
  while (!*answered && deps_.env.clock.Monotonic() - begun < timeout) {
    {
      const MutexLock lock(mutex_);
      if (meta_behind_) {
        return std::exchange(meta_behind_, std::nullopt);
      }
    }
    std::this_thread::sleep_for(milliseconds(10));
  }
  return std::nullopt;
}

// After a power cut the leader is elected a moment before it serves copies.
Status MetaCopier::ReplaceMeta(ReplicaId leader) {
  const std::chrono::nanoseconds begun = deps_.env.clock.Monotonic();
  for (;;) {
    Status replaced = TryReplaceMeta(leader);
    if (replaced || replaced.error().code() != Code::kUnavailable ||
        deps_.env.clock.Monotonic() - begun > kMetaTimeout) {
      return replaced;
    }
    std::this_thread::sleep_for(milliseconds(100));
  }
}

Status MetaCopier::TryReplaceMeta(ReplicaId leader) {
  const log::Member stored =
      QUORATE_TRY(deps_.stores.logs->FindMember(deps_.records.StoredAs(kMetaPartition)));
  const PartitionId number = deps_.records.NumberOfNextCopy(kMetaPartition);
  // Of a start that was cut off before its switch: no record refers to it.
  static_cast<void>(deps_.stores.logs->Destroy(number));
  CopiedState copied =
      QUORATE_TRY(CopyState({.partition = kMetaPartition, .number = number, .from = NodeOf(leader)},
                            deps_.env, *deps_.stores.store, deps_.data, deps_.links));
  deps_.env.logger.Info("directory copied",
                        {{"from", NodeOf(leader).value}, {"lsn", copied.position.lsn.value}});
  return SwitchReplica({.partition = kMetaPartition,
                        .number = number,
                        .replica = stored.identity.replica,
                        .state = std::move(copied)},
                       *deps_.stores.logs, deps_.records, deps_.env.random);
}

}  // namespace quorate::cluster
