// Recovery lets the survivors continue after a cluster has lost most of its nodes for good.
//
//   1. Summarize()      reads what a stopped survivor has
//   2. PlanRecovery()   chooses a log for each group, given the summaries of all survivors
//   3. Recover()        carries out one survivor's part of the plan, in one synced write
//   4. recovery_result.h   the next start finishes that, and the running node compares the result with the plan
//
// The survivors become a cluster of their own, with a new id, so nodes that were given up are foreign to
// them. A repository stays as it is if a majority of its voters will continue with the chosen log. Of the other groups
// and of the catalog, the chosen replica becomes the only member. The rest are copied again after the start.
//
// Survivors from snapshots may have two histories of a group (history.h), and two repositories in one partition.
// Only an operator chooses between histories. Data that the chosen replicas lack stays until an operator discards it.
//
// All nodes are stopped. Everything here blocks on the disk.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/repository_identity.h"
#include "cluster/recovery/history.h"
#include "env/file_system.h"
#include "kv/store.h"
#include "log/log_store.h"

namespace quorate::cluster {

// One replica on a survivor.
struct ReplicaSummary {
  PartitionId partition;
  ReplicaId replica;
  // The end of the replica's log.
  Position last;
  // The voters of its group. The list is empty while they are being changed.
  std::vector<ReplicaId> voters;
  // The reason why the replica is unusable, or empty if it is usable.
  std::string damage;
  // The next three members are valid with NodeSummary::detailed.
  Lsn applied{};
  // True if the log can be read, but the replica did not serve or its objects are damaged.
  bool fenced = false;
  // True if the replica may lack entries that it has acknowledged: it is an old copy, or its log
  // turns into another history after `last`.
  bool set_aside = false;
  // The next two members are valid with NodeSummary::compared.

  // The identity of the repository according to the node's catalog, or 0 if it is unknown.
  std::uint64_t identity = 0;
  // The history up to `last`.
  ReplicaHistory history{};
  // The next two members are valid with NodeSummary::knows_damage.

  // True if the replica is `fenced` only because of known damage. It serves what it can.
  bool serves_damaged = false;
  // True if the replica awaits a check.
  bool suspected = false;

  friend bool operator==(const ReplicaSummary&, const ReplicaSummary&) = default;
};

// A node of the cluster, as a survivor's copy of the catalog has it.
struct ListedNode {
  NodeId node;
  std::uint64_t incarnation = 0;
  // The address at which other nodes reach this one.
  std::string address;
  bool read_replica = false;

  friend bool operator==(const ListedNode&, const ListedNode&) = default;
};

// Returns a value that distinguishes repositories which have had the same partition in different
// histories. It is never 0.
std::uint64_t DigestOfIdentity(const RepositoryIdentity& identity, std::string_view name);

struct ListedRepository {
  PartitionId partition;
  std::string name;
  // DigestOfIdentity() of the repository. It is valid with NodeSummary::compared.
  std::uint64_t identity = 0;

  friend bool operator==(const ListedRepository&, const ListedRepository&) = default;
};

// A summary of one survivor's data.
struct NodeSummary {
  // The cluster id, which has 16 bytes.
  std::string cluster;
  NodeId node;
  std::uint64_t incarnation = 0;
  // Sorted by partition.
  std::vector<ReplicaSummary> replicas;
  // The nodes and repositories in the survivor's catalog. Both lists are empty if that copy is
  // damaged. Removed nodes are omitted.
  std::vector<ListedNode> nodes;
  std::vector<ListedRepository> repositories;
  // A summary in the file `recovery` may lack `detailed`, `compared` or `knows_damage`. All survivors must make the same
  // plan, so the planner uses each of them only if all summaries have it.
  bool detailed = false;
  // True if the summary has the histories of its replicas, and its `repositories` are those at the
  // end of the log.
  bool compared = false;
  // The unfinished forks and deletions.
  std::vector<ListedRepository> unfinished{};
  // The survivor's catalog has assigned neither this id nor later ones.
  PartitionId next_partition{};
  // If a summary lacks this member, the plan takes all known damage for a fence.
  bool knows_damage = false;

  friend bool operator==(const NodeSummary&, const NodeSummary&) = default;
};

// An operator's choice that the history on `node` continues.
struct HistoryChoice {
  // If empty, the choice applies to the catalog and to every repository of which `node` has a
  // history.
  std::string repository{};
  NodeId node{};

  // Parses "NODE" or "REPOSITORY=NODE". Fails with kInvalidArgument for any other text.
  static Result<HistoryChoice> Parse(std::string_view text);
  std::string ToString() const;
};

struct RecoveryPlan {
  struct History {
    std::vector<NodeId> nodes{};
    Position last{};
    // The time and the actor of the history's newest transaction.
    std::int64_t changed_unix_micros = 0;
    std::string changed_by{};
    // For a history of the catalog, this lists the repositories that another history lacks.
    std::vector<std::string> repositories{};
  };
  struct Group {
    PartitionId partition;
    std::string repository;  // Empty for the catalog, and for an unfinished fork or deletion.
    // The node whose replica is kept, or 0 if no survivor has a usable one.
    NodeId from;
    Position last;
    // True if a majority of the group has survived, so that no acknowledged change is lost.
    bool complete = false;
    // True if most voters are intact and one of them has the chosen log. The recovery then leaves
    // the group unchanged.
    bool untouched = false;
    // True if no majority of the voters is intact, and some replica on a survivor is damaged or
    // fenced.
    bool impaired = false;
    // The repository and the newest transaction that the group must serve afterwards.
    std::uint64_t identity = 0;
    HistoryMark newest{};
    // `damaged` lists the survivors with a damaged or fenced replica of a repository. If there are
    // any, `intact` lists the survivors with an intact one.
    std::vector<NodeId> damaged{};
    std::vector<NodeId> intact{};
    std::optional<History>
        passed_over{};  // The damaged replicas with changes that the chosen one lacks.
  };
  // A group with several histories, each of which has changes that the others lack.
  struct Fork {
    PartitionId partition;
    std::string repository;
    std::vector<History> histories{};
    std::optional<std::size_t> chosen{};
  };
  // Replicas with data that the new cluster lacks. They stay until an operator discards them.
  struct SetAside {
    PartitionId partition;
    // The name of the repository as these nodes know it. It may be empty.
    std::string repository;
    std::vector<NodeId> nodes;
  };

  // Returns the first fork without a choice, or null. While there is one, only `forks` and
  // `uncompared` are meaningful.
  const Fork* FindOpenFork() const;
  // Fails with kInvalidArgument if a fork has no choice. The message explains how to choose.
  Status CheckDecided() const;

  std::vector<ListedNode> survivors;
  std::vector<NodeId> abandoned;
  // The catalog comes first, then the repositories by name, and then the groups without a name.
  std::vector<Group> groups;
  // Sorted like `groups`.
  std::vector<Fork> forks;
  std::vector<SetAside> set_aside;
  PartitionId next_partition{};  // No survivor has used this id, or later ones.
  // The survivors whose summaries are not `compared`. If there are any, the plan goes by terms and LSNs.
  std::vector<NodeId> uncompared;
};

// Returns a name of the partition for messages. `repository` may be empty.
std::string NameOfPartition(PartitionId partition, const std::string& repository);

// Reads the summary of this node. Fails with kCorruption if not even the node's own records can be
// read, and with kInvalidArgument if the node was never part of a cluster.
Result<NodeSummary> Summarize(kv::Store& store, const log::LogStore& logs);
// Marks the replicas as fenced that have lost files or known damage in the data directory `data`, so that a plan prefers
// others.
Status NoteDamagedReplicas(kv::Store& store, const log::LogStore& logs, env::FileSystem& files,
                           const std::string& data, NodeSummary& summary);

// Returns the same plan for the same summaries, in any order. Fails with kInvalidArgument if the
// summaries do not fit together or an essential one is missing. The message then names the remedy.
//
// If several choices apply to a group, one that names the repository wins, and otherwise the first.
Result<RecoveryPlan> PlanRecovery(const std::vector<NodeSummary>& survivors,
                                  const std::vector<HistoryChoice>& choices = {});

// Makes this survivor a node of the new `cluster` (16 bytes). After a crash everything is as before, or
// the recovery is complete.
Status Recover(const RecoveryPlan& plan, const std::string& cluster, kv::Store& store,
               const log::LogStore& logs);

}  // namespace quorate::cluster
