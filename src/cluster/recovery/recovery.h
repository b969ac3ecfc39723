// Recovery lets the survivors of a cluster continue that has lost most of its nodes for good.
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
// Only a person chooses between histories. Data that the chosen replicas lack stays until a person discards it.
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
  Position last;                  // Of its log.
  std::vector<ReplicaId> voters;  // Of its group; empty while they are being changed.
  std::string damage;             // Why it cannot be used; empty if it can.
  // With NodeSummary::detailed:
  Lsn applied{};
  bool fenced = false;  // Its log can be read, but it did not serve, or its objects are damaged.
  // It may lack what it has promised: it is an old copy, or `last` is where its log turns into another history.
  bool set_aside = false;
  // With NodeSummary::compared:
  std::uint64_t identity = 0;  // Of its repository, as its node's catalog has it. 0: unknown.
  ReplicaHistory history{};    // Up to `last`.
  // With NodeSummary::knows_damage:
  bool serves_damaged = false;  // Only known damage makes it `fenced`. It serves what it can.
  bool suspected = false;       // It awaits a check.

  friend bool operator==(const ReplicaSummary&, const ReplicaSummary&) = default;
};

// A node of the cluster, as a survivor's copy of the catalog has it.
struct ListedNode {
  NodeId node;
  std::uint64_t incarnation = 0;
  std::string address;  // For other nodes.
  bool read_replica = false;

  friend bool operator==(const ListedNode&, const ListedNode&) = default;
};

// Tells the repositories apart that have had one partition in different histories. Never 0.
std::uint64_t DigestOfIdentity(const RepositoryIdentity& identity, std::string_view name);

struct ListedRepository {
  PartitionId partition;
  std::string name;
  std::uint64_t identity = 0;  // With NodeSummary::compared: DigestOfIdentity().

  friend bool operator==(const ListedRepository&, const ListedRepository&) = default;
};

// What a survivor has.
struct NodeSummary {
  std::string cluster;  // 16 bytes.
  NodeId node;
  std::uint64_t incarnation = 0;
  std::vector<ReplicaSummary> replicas;  // In the order of partitions.
  // Both empty if its copy of the catalog is damaged. Without nodes that were removed.
  std::vector<ListedNode> nodes;
  std::vector<ListedRepository> repositories;
  // A summary in the file `recovery` may lack `detailed`, `compared` or `knows_damage`. All survivors must make the same
  // plan, so the planner uses each of them only if all summaries have it.
  bool detailed = false;
  // The summary has the histories of its replicas, and its `repositories` are those at the end of the log.
  bool compared = false;
  std::vector<ListedRepository> unfinished{};  // Forks and deletions.
  PartitionId next_partition{};  // Its catalog has not assigned this id, or later ones.
  // If a summary lacks this member, the plan takes all known damage for a fence.
  bool knows_damage = false;

  friend bool operator==(const NodeSummary&, const NodeSummary&) = default;
};

// A person's choice: the history that `node` has continues.
struct HistoryChoice {
  std::string repository{};  // Empty: of the catalog and of all repositories, as far as it has one.
  NodeId node{};

  // "NODE" or "REPOSITORY=NODE". kInvalidArgument.
  static Result<HistoryChoice> Parse(std::string_view text);
  std::string ToString() const;
};

struct RecoveryPlan {
  struct History {
    std::vector<NodeId> nodes{};
    Position last{};
    std::int64_t changed_unix_micros = 0;  // Of its newest transaction.
    std::string changed_by{};
    std::vector<std::string> repositories{};  // Of a catalog: those that another history lacks.
  };
  struct Group {
    PartitionId partition;
    std::string repository;  // Empty for the catalog, and for an unfinished fork or deletion.
    NodeId from;             // Its replica is kept; 0: no survivor has one that can be used.
    Position last;
    // A majority of the group has survived, so nothing that was acknowledged is lost.
    bool complete = false;
    // Most of its voters are intact, and one has the chosen log. So the recovery changes nothing of it.
    bool untouched = false;
    // Most of its voters are not intact, and some replica on a survivor is damaged or fenced.
    bool impaired = false;
    // What the group must serve afterwards.
    std::uint64_t identity = 0;
    HistoryMark newest{};
    // Of a repository: the survivors with a damaged or fenced replica. If there are any, also those with an intact one.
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
  // Replicas with data that the new cluster lacks. They stay until a person discards them.
  struct SetAside {
    PartitionId partition;
    std::string repository;  // As these nodes know it; perhaps empty.
    std::vector<NodeId> nodes;
  };

  // The first one without a choice. While there is one, only `forks` and `uncompared` mean anything.
  const Fork* FindOpenFork() const;
  // kInvalidArgument: there is such a fork. The message says how to choose.
  Status CheckDecided() const;

  std::vector<ListedNode> survivors;
  std::vector<NodeId> abandoned;
  std::vector<Group>
      groups;  // The catalog first, then in the order of names; those without a name last.
  std::vector<Fork> forks;  // In the same order.
  std::vector<SetAside> set_aside;
  PartitionId next_partition{};  // No survivor has used this id, or later ones.
  // The survivors whose summaries are not `compared`. If there are any, the plan goes by terms and LSNs.
  std::vector<NodeId> uncompared;
};

// For people. `repository` may be empty.
std::string NameOfPartition(PartitionId partition, const std::string& repository);

// kCorruption: not even the node's own records can be read. kInvalidArgument: it never was part of a
// cluster.
Result<NodeSummary> Summarize(kv::Store& store, const log::LogStore& logs);
// Marks the replicas as fenced that have lost files or known damage in the data directory `data`, so that a plan prefers
// others.
Status NoteDamagedReplicas(kv::Store& store, const log::LogStore& logs, env::FileSystem& files,
                           const std::string& data, NodeSummary& summary);

// The same for the same summaries, in whatever order. kInvalidArgument: they do not fit together, or
// one is missing without which nothing can be done; the message says what to do.
// Of several choices that apply to a group, one with its name counts, and otherwise the first.
Result<RecoveryPlan> PlanRecovery(const std::vector<NodeSummary>& survivors,
                                  const std::vector<HistoryChoice>& choices = {});

// Makes this survivor a node of the new `cluster` (16 bytes). After a crash everything is as before, or
// the recovery is complete.
Status Recover(const RecoveryPlan& plan, const std::string& cluster, kv::Store& store,
               const log::LogStore& logs);

}  // namespace quorate::cluster
