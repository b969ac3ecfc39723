// ReplicaRelease lets the requests that hold a replica end before its group removes it. From the leader's first question on,
// the node passes new requests to other nodes. So no push fails because a replica moves.
//
// The leader's side belongs to the thread of Placement::PlaceMembers(). A new leader asks again.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/placement/node_roles.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "consensus/conf_state.h"
#include "env/clock.h"
#include "env/wait.h"
#include "peer/links.h"

namespace quorate::cluster {

// The replicas of a node that does not answer count as held for this long.
inline constexpr std::chrono::seconds kSilentUseMax(30);

class ReplicaRelease {
 public:
  // The referenced objects must outlive the ReplicaRelease.
  struct Deps {
    const env::Clock& clock;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    const Repositories& repositories;
    const NodeRoles& roles;
    LaggingReplicas& lagging;
    peer::Links& links;
  };

  explicit ReplicaRelease(const Deps& deps) : deps_(deps) {}

  void Register(RpcServer& rpc);

  // Runs on the leader. Returns Ok if the replicas that `change` removes may go now. Otherwise the
  // error message states what they wait for. The silence of a node that is `gone`, or whose process
  // has ended, delays nothing. Blocks.
  Status CheckMayChange(PartitionId partition, const consensus::ConfChange& change,
                        const std::vector<NodeId>& gone);

 private:
  struct Question {
    std::chrono::nanoseconds sent{0};
    env::Future<Result<std::string>> answer;
  };
  struct AskedNode {
    std::map<PartitionId, Question> questions;  // The questions that have no answer yet.
    std::chrono::nanoseconds last_answer = std::chrono::nanoseconds::min();
    std::optional<std::chrono::nanoseconds> silent_since;
    std::chrono::nanoseconds last_miss{0};
  };

  Status CheckReleased(PartitionId partition, NodeId node, bool is_gone);
  // Returns whether the replica is in use, or `nullopt` if the node has not answered.
  std::optional<bool> Ask(PartitionId partition, NodeId node);
  // Returns for how long the node has not answered.
  std::chrono::nanoseconds NoteSilence(NodeId node);
  bool IsInUse(PartitionId partition);

  const Deps deps_;
  std::map<NodeId, AskedNode> asked_;
};

}  // namespace quorate::cluster
