// ReplicaRepair replaces damaged replicas of this node by copies from other nodes.
//
// A replica is damaged when it stopped serving because its data cannot be read or does not fit together.
// The others of its group go on without it, and this node asks them how they are:
//
//   one of them leads, and none is damaged ──► copy its state, and set the damaged data aside
//   another one is damaged at the same entry ──► replace nothing: the entry may be the cause
//   another one is damaged elsewhere ──► the lower replica goes first
//
// The damaged data is deleted when all replicas of the group serve again. One replica at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/group_survey.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class ReplicaRepair {
 public:
  // All outlive it.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    LocalRecords& records;
    const PartitionRegistry& registry;
    Catalog& catalog;
    Repositories& repositories;
    ReplicaProvisioner& keeper;
    const GroupSurvey& survey;
    peer::Links& links;
  };

  explicit ReplicaRepair(Deps deps) : deps_(deps) {}

  ReplicaRepair(const ReplicaRepair&) = delete;
  ReplicaRepair& operator=(const ReplicaRepair&) = delete;

  // Looks for damaged replicas, and for data that was set aside. To be called now and then, one call at
  // a time. Blocks on other nodes.
  Status Poll();

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  Result<std::string> Describe(const std::string& request);
  struct Member {
    ReplicaId replica;
    std::optional<internal::DescribeReplicaResponse> answer;  // Nothing: it cannot be asked now.
  };

  Result<std::vector<Member>> AskOthers(PartitionId partition, PartitionId number);
  // Opens the replica if it sleeps, for the next time.
  std::optional<internal::DescribeReplicaResponse> Ask(NodeId node, PartitionId partition) const;
  Result<bool> Repair(const std::string& name, PartitionId partition);
  Result<bool> IsWhole(PartitionId partition, const log::Member& set_aside);
  bool IsWholeElsewhere(PartitionId partition, std::size_t voters);
  void DropSetAside();
  Result<Lsn> AppliedAt(PartitionId partition) const;
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  // Used by Poll().
  std::set<PartitionId> reported_;  // Those that need a person.
  std::optional<Groups> groups_;    // Asked for once in each round, if at all.
};

}  // namespace quorate::cluster
