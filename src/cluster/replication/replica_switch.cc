#include "cluster/replication/replica_switch.h"

#include "base/fault_point.h"
#include "cluster/common/unsafe_options.h"

namespace quorate::cluster {
namespace {

// If the log agrees with the checkpoint and goes on after it, the group may count on those entries, so a
// late copy must not take their place.
Status CheckLosesNothing(const ReplicaSwitch& change, PartitionId before,
                         const log::StoredReplica& old, const log::LogStore& logs) {
  const Position copied = change.state.position;
  if (change.damaged) {
    return old.hard_state.commit <= copied.lsn
               ? Ok()
               : Status(Error(Code::kConflict, "the copy is older than the damaged replica"));
  }
  const Result<Term> ours = logs.TermAt(before, copied.lsn);
  if (old.hard_state.commit >= copied.lsn ||
      (ours && *ours == copied.term && old.last > copied.lsn)) {
    return Error(Code::kConflict, "the replica has newer entries than the copy");
  }
  return Ok();
}

}  // namespace

Status SwitchReplica(const ReplicaSwitch& change, log::LogStore& logs, LocalRecords& records,
                     env::Random& random) {
  const Position copied = change.state.position;
  const PartitionId before = records.StoredAs(change.partition);
  consensus::HardState hard{.term = copied.term, .vote = {}, .commit = copied.lsn};
  const Result<log::StoredReplica> old = logs.FindReplica(before);
  if (!old && change.damaged) {
    return old.error();  // It may have voted, and must not vote again.
  }
  if (old && before != change.number && !QUORATE_PLANTED(mistakes, install_old_copies)) {
    QUORATE_TRY(CheckLosesNothing(change, before, *old, logs));
    if (old->hard_state.term >= hard.term) {
      hard.term = old->hard_state.term;
      hard.vote = old->hard_state.vote;
    }
  }
  QUORATE_TRY(logs.Install(change.number, {.replica = change.replica, .incarnation = random.Next()},
                           hard, copied, change.state.conf_state));
  QUORATE_FAULT("cluster.copy_before_switch");
  if (before == change.number) {
    return Ok();
  }
  QUORATE_TRY(
      records.Switch(change.partition, change.number,
                     change.damaged ? LocalRecords::Old::kSetAside : LocalRecords::Old::kUnused));
  QUORATE_FAULT("cluster.copy_after_switch");
  return Ok();
}

}  // namespace quorate::cluster
