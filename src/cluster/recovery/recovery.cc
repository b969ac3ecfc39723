#include "cluster/recovery/recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "cluster/common/may_have_replica.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/inventory_record.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/node_table.h"
#include "consensus/conf_state.h"
#include "log/forced_members.h"
#include "txn/entry_trial.h"
#include "txn/snapshot.h"

namespace quorate::cluster {
namespace {

// A replica's log, and how much of it the state has.
struct CheckedLog {
  log::StoredLog stored;
  Lsn applied;
  bool members_change = false;  // By an entry that is not applied yet.
  // The state cannot apply the entry after `stored.last`. The log continues, but with another history.
  bool mixed = false;
};

// Reads what a start would need of the log, with the same checks.
Result<CheckedLog> CheckLog(PartitionId partition, PartitionId number, const kv::Store& store,
                            const log::LogStore& logs) {
  const txn::Snapshot state = QUORATE_TRY(txn::Snapshot::Take(number, store));
  const Lsn durable =
      partition == kMetaPartition ? state.lsn() : QUORATE_TRY(state.ObjectsDurable());
  const log::Member member = QUORATE_TRY(logs.FindMember(number));
  CheckedLog checked{.stored = {}, .applied = state.lsn()};
  txn::EntryTrial trial(number, store, state.position());
  const auto visit = [&](const consensus::Entry& entry) {
    checked.members_change |=
        entry.type != consensus::EntryType::kNormal && entry.lsn > member.conf_state_lsn;
    checked.mixed = !trial.Fits(entry);
    return Ok();
  };
  checked.stored =
      QUORATE_TRY(logs.Load(number, {.applied = state.position(), .durable = durable}, visit));
  QUORATE_TRY(logs.CheckContinues(number, checked.stored, state.position()));
  if (checked.mixed) {
    checked.stored.last = trial.last().lsn;
    checked.stored.last_term = trial.last().term;
  }
  return checked;
}

ReplicaSummary SummarizeReplica(PartitionId partition, PartitionId number,
                                const LocalRecords& records, const kv::Store& store,
                                const log::LogStore& logs) {
  ReplicaSummary summary{
      .partition = partition, .replica = {}, .last = {}, .voters = {}, .damage = {}};
  const auto read = [&]() -> Status {
    const CheckedLog log = QUORATE_TRY(CheckLog(partition, number, store, logs));
    const auto members = QUORATE_TRY(consensus::ConfState::Decode(log.stored.conf_state));
    summary.replica = log.stored.identity.replica;
    summary.last = {.lsn = log.stored.last, .term = log.stored.last_term};
    summary.applied = log.applied;
    summary.fenced = QUORATE_TRY(records.IsFenced(number, log.applied)) || log.mixed;
    summary.set_aside = number != records.StoredAs(partition) || log.mixed;
    if (!log.members_change && !members.joint()) {
      summary.voters = members.voters;
    }
    return Ok();
  };
  if (const Status done = read(); !done) {
    summary.damage = done.error().message();
  }
  return summary;
}

Status ReadMeta(PartitionId number, const kv::Store& store, NodeSummary& summary) {
  const txn::Snapshot meta = QUORATE_TRY(txn::Snapshot::Take(number, store));
  for (const auto& [name, record] : QUORATE_TRY(ReadCatalog(meta))) {
    // Such a fork is deleted after the recovery, unless the end of the log finishes it. So the plan must not promise it.
    if (!record.is_unfinished_fork()) {
      summary.repositories.push_back({.partition = record.partition, .name = name});
    }
  }
  for (const auto& [node, record] : QUORATE_TRY(ReadNodes(meta))) {
    if (record.state != NodeRecord::State::kRemoved) {
      summary.nodes.push_back({.node = node,
                               .incarnation = record.incarnation,
                               .address = record.peer_address,
                               .read_replica = record.is_read_replica()});
    }
  }
  return Ok();
}

Error CannotPlan(std::string why) {
  return Error(Code::kInvalidArgument, std::move(why));
}

Status CheckFit(const std::vector<NodeSummary>& survivors) {
  if (survivors.empty()) {
    return CannotPlan("no survivor is given");
  }
  std::set<NodeId> seen;
  for (const NodeSummary& survivor : survivors) {
    if (survivor.cluster != survivors.front().cluster) {
      return CannotPlan(fmt::format("nodes {} and {} belong to different clusters",
                                    survivors.front().node.value, survivor.node.value));
    }
    if (!seen.insert(survivor.node).second) {
      return CannotPlan(fmt::format("node {} is given twice", survivor.node.value));
    }
  }
  return Ok();
}

struct Candidate {
  NodeId node;
  ReplicaSummary replica;
  bool read_replica = false;

  std::pair<Term, Lsn> length() const { return {replica.last.term, replica.last.lsn}; }
  // Higher is better.
  auto rank() const {
    return std::tuple(!replica.fenced, length(), !replica.set_aside, !read_replica,
                      replica.applied);
  }
};

// In the order of nodes. Without the details, unless all survivors have them.
std::vector<Candidate> ListCandidates(PartitionId partition,
                                      const std::vector<NodeSummary>& survivors, bool detailed) {
  std::vector<Candidate> candidates;
  for (const NodeSummary& survivor : survivors) {
    const auto found =
        std::ranges::lower_bound(survivor.replicas, partition, {}, &ReplicaSummary::partition);
    if (found == survivor.replicas.end() || found->partition != partition) {
      continue;
    }
    const auto own = std::ranges::find(survivor.nodes, survivor.node, &ListedNode::node);
    const bool reads = own != survivor.nodes.end() && own->read_replica;
    ReplicaSummary& replica =
        candidates
            .emplace_back(
                Candidate{.node = survivor.node, .replica = *found, .read_replica = reads})
            .replica;
    if (!detailed) {
      replica.applied = {};
      replica.fenced = replica.set_aside = false;
    }
  }
  return candidates;
}

// Of the usable replicas of a group an unfenced one with the longest log. Of equal ones that of a full node,
// then that which has applied most, and then that on the first node.
RecoveryPlan::Group Choose(PartitionId partition, const std::vector<NodeSummary>& survivors) {
  const bool detailed = std::ranges::all_of(survivors, &NodeSummary::detailed);
  std::vector<Candidate> usable = ListCandidates(partition, survivors, detailed);
  const bool damaged =
      std::erase_if(usable, [](const Candidate& one) { return !one.replica.damage.empty(); }) > 0;
  if (usable.empty()) {
    return {.partition = partition, .repository = {}, .from = {}, .last = {}};
  }
  const Candidate& chosen = *std::ranges::max_element(usable, {}, &Candidate::rank);
  const Candidate& longest = *std::ranges::max_element(usable, {}, &Candidate::length);
  const std::vector<ReplicaId>& voters = longest.replica.voters;
  std::size_t logs = 0;
  std::size_t intact = 0;
  for (const Candidate& one : usable) {
    const bool votes =
        !one.replica.set_aside && std::ranges::count(voters, one.replica.replica) > 0;
    logs += votes ? 1 : 0;
    intact += votes && !one.replica.fenced ? 1 : 0;
  }
  const bool serves = detailed && intact > voters.size() / 2;
  const bool untouched = serves && partition != kMetaPartition &&
                         !QUORATE_INJECTED(injected_bugs, recover_intact_groups);
  return {
      .partition = partition,
      .repository = {},
      .from = chosen.node,
      .last = chosen.replica.last,
      .complete = untouched || (logs > voters.size() / 2 && chosen.length() == longest.length()),
      .untouched = untouched,
      .impaired = detailed && !serves && !voters.empty() && (damaged || intact < logs)};
}

// The members of the new cluster. The chosen catalog must know each of them.
Status ListNodes(const std::vector<NodeSummary>& survivors, const NodeSummary& directory,
                 RecoveryPlan& plan) {
  for (const NodeSummary& survivor : survivors) {
    const auto listed = std::ranges::find(directory.nodes, survivor.node, &ListedNode::node);
    const bool known =
        listed != directory.nodes.end() && listed->incarnation == survivor.incarnation;
    if (!known && survivors.size() > 1) {
      return CannotPlan(fmt::format("node {} is no longer a member of the cluster. Omit it",
                                    survivor.node.value));
    }
    plan.survivors.push_back(known ? *listed
                                   : ListedNode{.node = survivor.node,
                                                .incarnation = survivor.incarnation,
                                                .address = {}});
  }
  for (const ListedNode& listed : directory.nodes) {
    if (std::ranges::find(survivors, listed.node, &NodeSummary::node) == survivors.end()) {
      plan.abandoned.push_back(listed.node);
    }
  }
  return Ok();
}

// The end of the catalog's log may create repositories that its state does not list yet. They have
// replicas.
void AddUnlisted(const std::vector<NodeSummary>& survivors, RecoveryPlan& plan) {
  std::set<PartitionId> planned;
  for (const RecoveryPlan::Group& group : plan.groups) {
    planned.insert(group.partition);
  }
  for (const NodeSummary& survivor : survivors) {
    for (const ReplicaSummary& replica : survivor.replicas) {
      if (planned.insert(replica.partition).second) {
        plan.groups.push_back(Choose(replica.partition, survivors));
      }
    }
  }
}

// The data of `partition` on this node: its replica, or the newest one that was set aside.
PartitionId NumberOf(PartitionId partition, const LocalRecords& records,
                     const log::LogStore& logs) {
  const PartitionId in_use = records.StoredAs(partition);
  if (MayHaveReplica(logs, in_use)) {
    return in_use;
  }
  PartitionId newest{};
  for (const PartitionId number : records.SetAside()) {
    if (LocalRecords::PartitionOf(number) == partition && MayHaveReplica(logs, number)) {
      newest = std::max(newest, number);
    }
  }
  return newest == PartitionId{} ? in_use : newest;
}

}  // namespace

Result<NodeSummary> Summarize(kv::Store& store, const log::LogStore& logs) {
  LocalRecords records(store);
  QUORATE_TRY(records.Load());
  if (!records.identity()) {
    return CannotPlan("the data directory has never been part of a cluster");
  }
  NodeSummary summary{.cluster = records.identity()->cluster,
                      .node = records.identity()->node,
                      .incarnation = records.identity()->incarnation,
                      .replicas = {},
                      .nodes = {},
                      .repositories = {},
                      .detailed = true};
  std::set<PartitionId> partitions;
  for (const PartitionId number : QUORATE_TRY(logs.Partitions())) {
    const PartitionId partition = LocalRecords::PartitionOf(number);
    if (NumberOf(partition, records, logs) == number) {  // Not a copy that was cut off.
      partitions.insert(partition);
    }
  }
  for (const PartitionId partition : partitions) {
    summary.replicas.push_back(
        SummarizeReplica(partition, NumberOf(partition, records, logs), records, store, logs));
  }
  if (partitions.contains(kMetaPartition) && summary.replicas.front().damage.empty()) {
    const Status read = ReadMeta(NumberOf(kMetaPartition, records, logs), store, summary);
    if (!read) {
      summary.replicas.front().damage = read.error().message();
    }
  }
  return summary;
}

Status NoteLostFiles(kv::Store& store, const log::LogStore& logs, env::FileSystem& files,
                     const std::string& data, NodeSummary& summary) {
  LocalRecords records(store);
  QUORATE_TRY(records.Load());
  for (ReplicaSummary& replica : summary.replicas) {
    const PartitionId number = NumberOf(replica.partition, records, logs);
    const auto differs = [&] {
      const Result<txn::Snapshot> state = txn::Snapshot::Take(number, store);
      return state &&
             !InventoryRecord::Compare(*state, files, DataDirectory::PartitionIn(data, number));
    };
    // On a node that runs, a repack may end during the first comparison.
    if (!replica.fenced && differs()) {
      replica.fenced = differs();
    }
  }
  return Ok();
}

Result<RecoveryPlan> PlanRecovery(const std::vector<NodeSummary>& given) {
  std::vector<NodeSummary> survivors = given;
  std::ranges::sort(survivors, {}, &NodeSummary::node);
  QUORATE_TRY(CheckFit(survivors));
  RecoveryPlan plan;
  plan.groups.push_back(Choose(kMetaPartition, survivors));
  const auto directory = std::ranges::find(survivors, plan.groups.front().from, &NodeSummary::node);
  if (directory == survivors.end()) {
    return CannotPlan("no survivor has a readable directory of repositories");
  }
  QUORATE_TRY(ListNodes(survivors, *directory, plan));
  for (const ListedRepository& repository : directory->repositories) {
    plan.groups.push_back(Choose(repository.partition, survivors));
    plan.groups.back().repository = repository.name;
  }
  AddUnlisted(survivors, plan);
  return plan;
}

Status Recover(const RecoveryPlan& plan, const std::string& cluster, kv::Store& store,
               const log::LogStore& logs) {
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
  for (const RecoveryPlan::Group& group : plan.groups) {
    if (group.untouched) {
      continue;
    }
    const PartitionId number = NumberOf(group.partition, records, logs);
    if (group.from == identity.node) {
      if (number != records.StoredAs(group.partition)) {
        LocalRecords::PutBack(group.partition, number, batch);
      }
      CheckedLog log = QUORATE_TRY(CheckLog(group.partition, number, store, logs));
      // The id of a replica says on which node it lives, and this node may have been another one.
      if (ReplicaId& replica = log.stored.identity.replica; NodeOf(replica) != identity.node) {
        replica = NewReplicaId(identity.node, log.stored.last.Next());
      }
      consensus::ConfState alone;
      alone.voters = {log.stored.identity.replica};
      log::ForceMembers(number, log.stored, log.applied, alone.Encode(), batch);
      // Deleting is safe: this replica can never apply them, and the plan has announced where its log ends.
      if (log.mixed) {
        log::ForceEnd(number, log.stored.last, batch);
      }
    } else if (group.from != NodeId{}) {
      // The old data may be needed if the chosen replica turns out to be damaged.
      if (group.partition != kMetaPartition && MayHaveReplica(logs, number)) {
        LocalRecords::PutSetAside(number, batch);
      }
      LocalRecords::PutNumber(group.partition, records.NumberOfNextCopy(group.partition), batch);
    }
  }
  return store.Write(std::move(batch), {.sync = true});
}

}  // namespace quorate::cluster
