#include "cluster/replication/replica_switch.h"

#include <algorithm>
#include <iterator>

#include "base/fault_point.h"
#include "cluster/common/unsafe_options.h"
#include "txn/entry_packs.h"

namespace quorate::cluster {
namespace {

// Two histories may use one term. Entries of the old one would fence every replica that gets them from here.
Result<bool> ContinuesCopy(const ReplicaSwitch& change, StorageId before, Lsn last,
                           const log::LogStore& logs) {
  std::optional<std::uint64_t> expected;
  QUORATE_TRY(logs.ForEachSize(before, change.state.position.lsn.Next(), last.Next(),
                               [&expected](std::size_t, std::string_view data) {
                                 expected = expected ? expected : txn::HistoryHashBeforeEntry(data);
                               }));
  return expected.value_or(change.history_hash) == change.history_hash;
}

// Returns the last entry that the new replica takes over from the old one. If the old log agrees with the checkpoint and
// continues after it, the group may count on those entries.
Result<Lsn> FindLastKept(const ReplicaSwitch& change, StorageId before,
                         const log::StoredReplica& old, const log::LogStore& logs) {
  const Position copied = change.state.position;
  const Error too_old(Code::kConflict, "the replica has newer entries than the copy");
  // A leader that is still behind a foreign replica has counted none of its answers. A later leader may have.
  if (change.old == OldReplica::kForeign && copied.lsn < change.old_applied) {
    const bool later_leader = QUORATE_TRY(logs.TermAt(before, old.last)) > copied.term;
    return later_leader ? too_old : Result<Lsn>(copied.lsn);
  }
  const bool damaged = change.old == OldReplica::kDamaged || change.old == OldReplica::kForeign;
  if (old.hard_state.commit > copied.lsn && !damaged) {
    return too_old;
  }
  if (change.old == OldReplica::kLost || old.last < copied.lsn) {
    return copied.lsn;
  }
  if (QUORATE_TRY(logs.TermAt(before, copied.lsn)) == copied.term) {
    const bool fits = !damaged || old.last == copied.lsn ||
                      QUORATE_TRY(ContinuesCopy(change, before, old.last, logs));
    return fits ? old.last : copied.lsn;
  }
  // Its entries from there on were never committed. Otherwise the two histories differ, and the old one is set aside.
  return old.hard_state.commit < copied.lsn || damaged ? Result<Lsn>(copied.lsn) : too_old;
}

Status CarryEntries(const ReplicaSwitch& change, StorageId before, Lsn last, log::LogStore& logs) {
  Lsn lsn = change.state.position.lsn;
  std::vector<objects::NamedPack> packs;
  QUORATE_TRY(
      logs.ForEachSize(before, lsn.Next(), last.Next(), [&](std::size_t, std::string_view data) {
        lsn = lsn.Next();
        std::ranges::copy(txn::SidePacksOfEntry(lsn, data), std::back_inserter(packs));
      }));
  if (!packs.empty()) {
    QUORATE_TRY(change.carry_packs(packs));
  }
  return logs.CopyEntries(before, change.storage_id, change.state.position.lsn.Next(), last.Next());
}

}  // namespace

Status SwitchReplica(const ReplicaSwitch& change, log::LogStore& logs, LocalRecords& records,
                     env::Random& random) {
  const Position copied = change.state.position;
  const StorageId before = records.StoredAs(change.partition);
  consensus::HardState hard{.term = copied.term, .vote = {}, .commit = copied.lsn};
  const Result<log::StoredReplica> old = logs.FindReplica(before);
  const bool damaged = change.old != OldReplica::kSound;
  if (!old && (damaged || old.error().code() != Code::kNotFound)) {
    return old.error();  // It may have voted, and must not vote again.
  }
  Lsn last = copied.lsn;
  if (old && before != change.storage_id && !QUORATE_INJECTED(injected_bugs, install_old_copies)) {
    last = QUORATE_TRY(FindLastKept(change, before, *old, logs));
    QUORATE_CHECK(last >= copied.lsn);
    hard.commit = std::clamp(old->hard_state.commit, copied.lsn, last);
    if (old->hard_state.term >= hard.term) {
      hard.term = old->hard_state.term;
      hard.vote = old->hard_state.vote;
    }
    // The group counts on the term and the commits that a sound replica has reported.
    QUORATE_CHECK(hard.term >= old->hard_state.term);
    QUORATE_CHECK(damaged || hard.commit >= old->hard_state.commit);
  }
  QUORATE_TRY(logs.Install(change.storage_id,
                           {.replica = change.replica, .incarnation = random.Next()}, hard, copied,
                           change.state.conf_state));
  if (last > copied.lsn) {
    QUORATE_TRY(CarryEntries(change, before, last, logs));
  }
  QUORATE_FAULT("cluster.copy_before_switch");
  if (before == change.storage_id) {
    return Ok();
  }
  QUORATE_TRY(records.Switch(change.partition, change.storage_id,
                             damaged ? LocalRecords::Old::kSetAside : LocalRecords::Old::kUnused));
  QUORATE_FAULT("cluster.copy_after_switch");
  return Ok();
}

}  // namespace quorate::cluster
