// Recovery lets the survivors of a cluster continue that has lost most of its nodes for good.
//
//   1. Summarize()      reads what a stopped survivor has
//   2. PlanRecovery()   chooses the longest log of each group, given the summaries of all survivors
//   3. Recover()        carries out one survivor's part of the plan, in one synced write
//
// The survivors become a cluster of their own, with a new id, so nodes that were given up are foreign to
// them. A repository whose group has a majority among them stays as it is. Of the other groups and of the
// catalog, the chosen replica becomes the only member. The rest are set aside, and copied again after the start.
//
// All nodes are stopped. Everything here blocks on the disk.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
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
  bool fenced = false;  // Its log can be read, but it did not serve.
  // It may lack what it has promised: it is an old copy, or `last` is where its log turns into another history.
  bool set_aside = false;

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

struct ListedRepository {
  PartitionId partition;
  std::string name;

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
  // False from earlier releases. All survivors must make the same plan, so they then make it as those do.
  bool detailed = false;

  friend bool operator==(const NodeSummary&, const NodeSummary&) = default;
};

struct RecoveryPlan {
  struct Group {
    PartitionId partition;
    std::string repository;  // Empty for the catalog, and where the catalog does not list it yet.
    NodeId from;             // Its replica is kept; 0: no survivor has one that can be used.
    Position last;
    // A majority of the group has survived, so nothing that was acknowledged is lost.
    bool complete = false;
    // Most of its voters are intact, so the recovery changes nothing of it.
    bool untouched = false;
    // They are not, and some replica on a survivor is damaged or fenced.
    bool impaired = false;
  };
  std::vector<ListedNode> survivors;
  std::vector<NodeId> abandoned;
  std::vector<Group>
      groups;  // The catalog first, then in the order of names; those without a name last.
};

// kCorruption: not even the node's own records can be read. kInvalidArgument: it never was part of a
// cluster.
Result<NodeSummary> Summarize(kv::Store& store, const log::LogStore& logs);
// Marks the replicas as fenced that have lost files in the data directory `data`, so that a plan prefers others.
Status NoteLostFiles(kv::Store& store, const log::LogStore& logs, env::FileSystem& files,
                     const std::string& data, NodeSummary& summary);

// The same for the same summaries, in whatever order. kInvalidArgument: they do not fit together, or
// one is missing without which nothing can be done; the message says what to do.
Result<RecoveryPlan> PlanRecovery(const std::vector<NodeSummary>& survivors);

// Makes this survivor a node of the new `cluster` (16 bytes). After a crash everything is as before, or
// the recovery is complete.
Status Recover(const RecoveryPlan& plan, const std::string& cluster, kv::Store& store,
               const log::LogStore& logs);

}  // namespace quorate::cluster
