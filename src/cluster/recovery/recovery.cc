#include "cluster/recovery/recovery.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "cluster/common/may_have_replica.h"
#include "cluster/common/replica_ids.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/inventory_record.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/node_table.h"
#include "cluster/scrubbing/suspects_file.h"
#include "consensus/conf_state.h"
#include "env/device_error.h"
#include "log/forced_members.h"
#include "txn/entry_trial.h"
#include "txn/snapshot.h"
#include "txn/stored_replica.h"

namespace quorate::cluster {
namespace {

// Bounds for the number of a replica's newest transactions that all have a mark. The repositories
// share kMarksOfAll, which bounds a summary.
constexpr std::size_t kMarksMin = 16;
constexpr std::size_t kMarksMax = 4096;
constexpr std::size_t kMarksOfAll = 32768;

// A replica's log, and how much of it the state has.
struct CheckedLog {
  log::StoredLog stored;
  Lsn applied;
  bool members_change = false;  // By an entry that is not applied yet.
  // The state cannot apply the entry after `stored.last`. The log continues, but with another history.
  bool mixed = false;
  std::vector<txn::LoggedTransaction> unapplied{};  // Up to `stored.last`.
};

// Reads what a start would need of the log, with the same checks.
Result<CheckedLog> CheckLog(PartitionId partition, StorageId storage_id, const kv::Store& store,
                            const log::LogStore& logs) {
  const txn::Snapshot state = QUORATE_TRY(txn::Snapshot::Take(storage_id, store));
  const Lsn durable =
      partition == kMetaPartition ? state.lsn() : QUORATE_TRY(state.ObjectsDurable());
  const log::Member member = QUORATE_TRY(logs.FindMember(storage_id));
  CheckedLog checked{.stored = {}, .applied = state.lsn()};
  txn::EntryTrial trial(storage_id, store, state.position());
  const auto visit = [&](const consensus::Entry& entry) {
    checked.members_change |=
        entry.type != consensus::EntryType::kNormal && entry.lsn > member.conf_state_lsn;
    checked.mixed = !trial.Fits(entry);
    if (!checked.mixed && entry.lsn > state.lsn() && entry.type == consensus::EntryType::kNormal &&
        !entry.data.empty()) {
      // Like txn::EntryTrial, this leaves an entry that cannot be decoded to the start.
      if (auto read = txn::ReadLoggedTransaction(entry.lsn, entry.data)) {
        checked.unapplied.push_back(*std::move(read));
      }
    }
    return Ok();
  };
  checked.stored =
      QUORATE_TRY(logs.Load(storage_id, {.applied = state.position(), .durable = durable}, visit));
  QUORATE_TRY(logs.CheckContinues(storage_id, checked.stored, state.position()));
  if (checked.mixed) {
    checked.stored.last = trial.last().lsn;
    checked.stored.last_term = trial.last().term;
  }
  return checked;
}

Result<ReplicaHistory> ReadHistory(StorageId storage_id, const CheckedLog& log, std::size_t marks,
                                   const kv::Store& store) {
  HistoryReader reader;
  QUORATE_TRY(reader.AddApplied(QUORATE_TRY(txn::Snapshot::Take(storage_id, store))));
  for (const txn::LoggedTransaction& transaction : log.unapplied) {
    reader.Add(transaction.id, transaction.record);
  }
  const Lsn committed = std::min(log.stored.hard_state.commit, log.stored.last);
  return std::move(reader).Finish(std::max(committed, log.applied), marks);
}

ReplicaSummary SummarizeReplica(PartitionId partition, StorageId storage_id, std::size_t marks,
                                const LocalRecords& records, const kv::Store& store,
                                const log::LogStore& logs) {
  ReplicaSummary summary{
      .partition = partition, .replica = {}, .last = {}, .voters = {}, .damage = {}};
  const auto read = [&]() -> Status {
    const CheckedLog log = QUORATE_TRY(CheckLog(partition, storage_id, store, logs));
    const auto members = QUORATE_TRY(consensus::ConfState::Decode(log.stored.conf_state));
    summary.replica = log.stored.identity.replica;
    summary.last = {.lsn = log.stored.last, .term = log.stored.last_term};
    summary.applied = log.applied;
    summary.fenced = QUORATE_TRY(records.IsFenced(storage_id, log.applied)) || log.mixed;
    summary.set_aside = storage_id != records.StoredAs(partition) || log.mixed;
    if (!log.members_change && !members.joint()) {
      summary.voters = members.voters;
    }
    // A replica with unreadable records may still be the only one.
    const Result<ReplicaHistory> history = ReadHistory(storage_id, log, marks, store);
    summary.fenced |= !history;
    summary.history = history ? *history : ReplicaHistory();
    return Ok();
  };
  if (const Status done = read(); !done) {
    summary.damage = done.error().message();
  }
  return summary;
}

// The keys of repositories and of the next partition.
using CatalogKeys = std::map<std::string, std::string>;

Status ListRepositories(const CatalogKeys& keys, NodeSummary& summary) {
  for (const auto& [key, value] : keys) {
    if (key == kNextPartitionKey && value.size() == 8) {
      summary.next_partition = PartitionId{ReadBigEndian64(value)};
    }
    if (!key.starts_with(kRepositoryKeyPrefix)) {
      continue;
    }
    const CatalogRecord record = QUORATE_TRY(CatalogRecord::Decode(value));
    const std::string name = key.substr(kRepositoryKeyPrefix.size());
    // These are deleted after the recovery, so the plan must not promise them.
    const bool ends =
        record.is_unfinished_fork() || record.state == CatalogRecord::State::kDeleting;
    (ends ? summary.unfinished : summary.repositories)
        .push_back({.partition = record.partition,
                    .name = name,
                    .identity = DigestOfIdentity(record.identity, name)});
  }
  return Ok();
}

// The catalog as it will be if this replica is chosen. Returns the identities by partition, also of what the end of the log
// deletes.
Result<std::map<PartitionId, std::uint64_t>> ReadMeta(StorageId storage_id, const kv::Store& store,
                                                      const log::LogStore& logs,
                                                      NodeSummary& summary) {
  const txn::Snapshot meta = QUORATE_TRY(txn::Snapshot::Take(storage_id, store));
  CatalogKeys keys;
  for (const std::string_view prefix : {kRepositoryKeyPrefix, kNextPartitionKey}) {
    QUORATE_TRY(meta.ForEachKey(prefix, [&keys](std::string_view key, std::string_view value) {
      keys.emplace(key, value);
      return true;
    }));
  }
  NodeSummary applied;
  QUORATE_TRY(ListRepositories(keys, applied));
  const CheckedLog log = QUORATE_TRY(CheckLog(kMetaPartition, storage_id, store, logs));
  for (const txn::LoggedTransaction& transaction : log.unapplied) {
    for (const txn::KeyUpdate& update : transaction.keys) {
      if (update.value) {
        keys.insert_or_assign(update.key, *update.value);
      } else {
        keys.erase(update.key);
      }
    }
  }
  QUORATE_TRY(ListRepositories(keys, summary));
  for (const auto& [node, record] : QUORATE_TRY(ReadNodes(meta))) {
    if (record.state != NodeRecord::State::kRemoved) {
      summary.nodes.push_back({.node = node,
                               .incarnation = record.incarnation,
                               .address = record.peer_address,
                               .read_replica = record.is_read_replica()});
    }
  }
  std::map<PartitionId, std::uint64_t> identities;
  for (const auto* list :
       {&applied.repositories, &applied.unfinished, &summary.repositories, &summary.unfinished}) {
    for (const ListedRepository& repository : *list) {
      identities.emplace(repository.partition, repository.identity);
    }
  }
  return identities;
}

// The newest replica of `partition` that was set aside. What an earlier recovery did not choose may be another repository.
std::optional<StorageId> FindFormer(PartitionId partition, const LocalRecords& records,
                                    const log::LogStore& logs) {
  std::optional<StorageId> newest;
  for (const StorageId storage_id : records.SetAside()) {  // Ascending.
    if (PartitionOf(storage_id) == partition && !records.FindUnchosen(storage_id) &&
        MayHaveReplica(logs, storage_id)) {
      newest = storage_id;
    }
  }
  return newest;
}

// The data of `partition` on this node: its replica, or else a former one.
StorageId StorageIdOf(PartitionId partition, const LocalRecords& records,
                      const log::LogStore& logs) {
  const StorageId in_use = records.StoredAs(partition);
  return MayHaveReplica(logs, in_use) ? in_use
                                      : FindFormer(partition, records, logs).value_or(in_use);
}

// Earlier replicas of the partition go with it: the group with which they would be compared has another history.
void PutUnchosen(const RecoveryPlan::SetAside& aside, const LocalRecords& records,
                 const log::LogStore& logs, kv::WriteBatch& batch) {
  LocalRecords::PutUnchosen(StorageIdOf(aside.partition, records, logs), aside.repository, batch);
  for (const StorageId storage_id : records.SetAside()) {
    if (PartitionOf(storage_id) == aside.partition && !records.FindUnchosen(storage_id)) {
      LocalRecords::PutUnchosen(storage_id, aside.repository, batch);
    }
  }
  LocalRecords::PutStorageId(aside.partition, records.StorageIdOfNextCopy(aside.partition), batch);
}

bool HasTransaction(StorageId storage_id, HistoryMark mark, const kv::Store& store,
                    const log::LogStore& logs) {
  const Result<CheckedLog> log = CheckLog(PartitionOf(storage_id), storage_id, store, logs);
  const Result<ReplicaHistory> history =
      log ? ReadHistory(storage_id, *log, kMarksMax, store) : log.error();
  return history && Contains(*history, {.marks = {mark}}, mark.lsn) == Containment::kYes;
}

// A running node may have finished a copy of another history since its summary, and have set the chosen replica aside. The
// next start removes that copy, whose source has the same data.
StorageId StorageIdOfChosen(const RecoveryPlan::Group& group, const LocalRecords& records,
                            const kv::Store& store, const log::LogStore& logs) {
  const StorageId newest = StorageIdOf(group.partition, records, logs);
  const std::optional<StorageId> former = FindFormer(group.partition, records, logs);
  return former && *former != newest && !HasTransaction(newest, group.newest, store, logs) &&
                 HasTransaction(*former, group.newest, store, logs)
             ? *former
             : newest;
}

Status PutOnlyMember(const RecoveryPlan::Group& group, const LocalRecords& records,
                     const kv::Store& store, const log::LogStore& logs, kv::WriteBatch& batch) {
  const PartitionId partition = group.partition;
  const StorageId storage_id = StorageIdOfChosen(group, records, store, logs);
  if (storage_id != records.StoredAs(partition)) {
    LocalRecords::PutBack(partition, storage_id, batch);
  }
  CheckedLog log = QUORATE_TRY(CheckLog(partition, storage_id, store, logs));
  // The id of a replica says on which node it lives, and this node may have been another one.
  const NodeId self = records.identity()->node;
  if (ReplicaId& replica = log.stored.identity.replica; NodeOf(replica) != self) {
    replica = NewReplicaId(self, log.stored.last.Next());
  }
  consensus::ConfState alone;
  alone.voters = {log.stored.identity.replica};
  QUORATE_CHECK(NodeOf(alone.voters.front()) == self && PartitionOf(storage_id) == partition);
  log::ForceMembers(storage_id, log.stored, log.applied, alone.Encode(), batch);
  // Deleting is safe: this replica can never apply them, and the plan has announced where its log ends.
  if (log.mixed) {
    log::ForceEnd(storage_id, log.stored.last, batch);
  }
  return Ok();
}

Status PutGroup(const RecoveryPlan::Group& group, const LocalRecords& records,
                const kv::Store& store, const log::LogStore& logs, kv::WriteBatch& batch) {
  const bool is_chosen = group.from == records.identity()->node;
  const bool is_promised = group.partition == kMetaPartition || !group.repository.empty();
  if (is_chosen && is_promised) {
    LocalRecords::PutPlanned(
        group.partition,
        {.identity = group.identity, .lsn = group.newest.lsn, .hash = group.newest.hash}, batch);
  }
  if (group.untouched || group.from == NodeId{}) {
    return Ok();
  }
  if (is_chosen) {
    return PutOnlyMember(group, records, store, logs, batch);
  }
  // The old data may be needed if the chosen replica turns out to be damaged.
  if (const StorageId storage_id = StorageIdOf(group.partition, records, logs);
      group.partition != kMetaPartition && MayHaveReplica(logs, storage_id)) {
    LocalRecords::PutSetAside(storage_id, batch);
  }
  LocalRecords::PutStorageId(group.partition, records.StorageIdOfNextCopy(group.partition), batch);
  return Ok();
}

}  // namespace

std::uint64_t DigestOfIdentity(const RepositoryIdentity& identity, std::string_view name) {
  return identity.random != 0 ? identity.random
                              : ReadBigEndian64(Sha256(identity.NameInSegments(name)).view()) | 1;
}

Result<NodeSummary> Summarize(kv::Store& store, const log::LogStore& logs) {
  LocalRecords records(store);
  QUORATE_TRY(records.Load());
  if (!records.identity()) {
    return Error(Code::kInvalidArgument, "the data directory has never been part of a cluster");
  }
  NodeSummary summary{.cluster = records.identity()->cluster,
                      .node = records.identity()->node,
                      .incarnation = records.identity()->incarnation,
                      .replicas = {},
                      .nodes = {},
                      .repositories = {},
                      .detailed = true,
                      .compared = true};
  std::set<PartitionId> partitions;
  for (const StorageId storage_id : QUORATE_TRY(logs.StorageIds())) {
    const PartitionId partition = PartitionOf(storage_id);
    if (StorageIdOf(partition, records, logs) == storage_id) {  // Not a copy that was cut off.
      partitions.insert(partition);
    }
  }
  for (const PartitionId partition : partitions) {
    const std::size_t marks =
        partition == kMetaPartition
            ? kMarksMax
            : std::clamp(kMarksOfAll / partitions.size(), kMarksMin, kMarksMax);
    summary.replicas.push_back(SummarizeReplica(partition, StorageIdOf(partition, records, logs),
                                                marks, records, store, logs));
  }
  if (!partitions.contains(kMetaPartition) || !summary.replicas.front().damage.empty()) {
    return summary;
  }
  const auto identities =
      ReadMeta(StorageIdOf(kMetaPartition, records, logs), store, logs, summary);
  if (!identities) {
    summary.replicas.front().damage = identities.error().message();
    return summary;
  }
  const auto is_in_use = [&](PartitionId partition) {
    return StorageIdOf(partition, records, logs) == records.StoredAs(partition);
  };
  for (ReplicaSummary& replica : summary.replicas) {
    // A catalog that was copied after a rejoin says nothing of the replicas from before.
    if (const auto found = identities->find(replica.partition);
        found != identities->end() &&
        (is_in_use(replica.partition) || !is_in_use(kMetaPartition))) {
      replica.identity = found->second;
    }
  }
  return summary;
}

Status NoteDamagedReplicas(kv::Store& store, const log::LogStore& logs, env::FileSystem& files,
                           const std::string& data, NodeSummary& summary) {
  LocalRecords records(store);
  QUORATE_TRY(records.Load());
  // A survivor whose file is unreadable may still have the only copy.
  const Result<DamageVerdicts> loaded = LoadSuspects(data, files);
  if (env::IsShortage(loaded)) {
    return loaded.error();
  }
  const DamageVerdicts suspects = loaded ? *loaded : DamageVerdicts();
  summary.knows_damage = true;
  for (ReplicaSummary& replica : summary.replicas) {
    const StorageId storage_id = StorageIdOf(replica.partition, records, logs);
    const auto differs = [&]() -> Result<bool> {
      const Result<txn::Snapshot> state = txn::Snapshot::Take(storage_id, store);
      if (!state) {
        return false;
      }
      const Result<bool> compared =
          InventoryRecord::Compare(*state, files, DataDirectory::PartitionIn(data, storage_id));
      return env::IsShortage(compared) ? compared : Result<bool>(!compared.has_value());
    };
    // On a node that runs, a repack may end during the first comparison.
    if (!replica.fenced && QUORATE_TRY(differs())) {
      replica.fenced = QUORATE_TRY(differs());
    }
    // A lost LFS file is no reason to lose pushes: the other replicas hand theirs over before they are deleted.
    if (const auto suspect = suspects.find(storage_id);
        suspect != suspects.end() && !replica.fenced) {
      replica.fenced = replica.serves_damaged = suspect->second.needs_copy();
      replica.suspected = !replica.fenced;
    }
  }
  return Ok();
}

Status Recover(const RecoveryPlan& plan, const std::string& cluster, kv::Store& store,
               const log::LogStore& logs) {
  // A plan with a summary that is not `compared` was decided without a choice, and all survivors must follow it.
  QUORATE_TRY(plan.uncompared.empty() ? plan.CheckDecided() : Ok());
  LocalRecords records(store);
  QUORATE_TRY(records.Load());
  NodeIdentity identity = records.identity().value();
  identity.cluster = cluster;
  RecoveryRest rest{.abandoned = plan.abandoned, .addresses = {}};
  for (const ListedNode& survivor : plan.survivors) {
    if (survivor.node != identity.node) {
      rest.addresses.push_back(survivor.address);
    }
  }
  kv::WriteBatch batch;
  LocalRecords::PutRecovery(identity, rest, batch);
  LocalRecords::PutFirstStart(
      plan.groups.front().from == identity.node ? plan.next_partition : PartitionId{}, batch);
  for (const RecoveryPlan::SetAside& aside : plan.set_aside) {
    if (std::ranges::count(aside.nodes, identity.node) > 0) {
      PutUnchosen(aside, records, logs, batch);
    }
  }
  for (const RecoveryPlan::Group& group : plan.groups) {
    QUORATE_TRY(PutGroup(group, records, store, logs, batch));
  }
  return store.Write(std::move(batch), {.sync = true});
}

}  // namespace quorate::cluster
