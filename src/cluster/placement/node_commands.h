// NodeCommands validates the commands of administrators about nodes and replicas, and records them
// in the catalog. The leaders of the groups then carry them out (placement.h). cluster_admin.h
// lists the errors. Safe from any thread; every call blocks.
#pragma once

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/descriptions.h"
#include "cluster/liveness/node_capacity.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/node_table.h"
#include "cluster/partition/group_survey.h"
#include "cluster/placement/manual_moves.h"
#include "cluster/placement/node_roles.h"

namespace quorate::cluster {

class NodeCommands {
 public:
  // The referenced objects must outlive the NodeCommands.
  struct Deps {
    const NodeEnv& env;
    const Catalog& catalog;
    NodeTable& nodes;
    txn::TransactionManager& meta;
    const NodeRoles& roles;
    const GroupSurvey& survey;
    NodeCapacity& capacity;
    ManualMoves& orders;
  };
  explicit NodeCommands(const Deps& deps) : deps_(deps) {}

  Status RemoveNode(NodeId node);
  Status KeepNode(NodeId node);
  Status Drain(NodeId node);
  Status EndDrain(NodeId node);
  Status Replace(NodeId node);
  Status SetReplicas(std::size_t replicas);
  Status OrderMove(PartitionId partition, const MemberMove& move);
  Result<NodeLoad> DescribeLoad(NodeId node) const;
  Result<RoomForecast> ForecastRoom(NodeId without, std::size_t replicas) const;

 private:
  Result<NodeRecord> FindNode(NodeId node) const;
  Result<NodeRecord> FindFullNode(NodeId node) const;
  Status CheckNoOtherIsAway(NodeId leaving) const;
  Status CheckEnoughCanVote(std::size_t replicas) const;
  bool CanReplaceSome(NodeId node) const;
  std::string AdviseMoreNodes() const;
  Status CheckMove(const SurveyedGroup& group, const MemberMove& move) const;
  Status CheckTarget(PartitionId partition, std::uint64_t bytes, NodeId to) const;

  const Deps deps_;
};

}  // namespace quorate::cluster
