// ClusterAdmin: what administrators do with a cluster through one of its nodes. It only refers to that
// node. Safe from any thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/descriptions.h"
#include "cluster/node.h"
#include "cluster/recovery/recovery.h"
#include "cluster/recovery/recovery_report.h"

namespace quorate::cluster {

class ClusterServices;

class ClusterAdmin {
 public:
  explicit ClusterAdmin(const Node& node) : impl_(node.impl_.get()) {}

  // The partitions and nodes, with what the other nodes report. Blocks for two seconds at most if
  // one of them does not answer.
  Result<ClusterDescription> DescribeCluster() const;
  // In the order of ids, the meta partition first. Blocks.
  Result<std::vector<PartitionDescription>> DescribePartitions() const;
  // Asks no other node, and leaves out the faults that others report of themselves. The summary has the partitions with
  // a replica here, and counts sleeping ones by their members. Blocks.
  ClusterDescription SummarizeLocally() const;
  // Like DescribeCluster(), but beyond the first `listed` partitions with the same condition, those that
  // are alike share a description.
  Result<ClusterDescription> SummarizeCluster(std::size_t listed) const;
  // At most `count` partitions of DescribeCluster(). REQUIRES: count > 0.
  Result<PartitionPage> DescribePartitionsAfter(PartitionId after, std::size_t count) const;
  // Asks another node. `done` runs on any thread, within seconds. Nothing: the node does not answer.
  void DescribeProcess(NodeId node, Callback<std::optional<ProcessDescription>> done) const;
  // How the program around this node tests itself. `probe` may block for a few seconds, and is used until Node::Stop().
  // All nodes get the same random `salt`, for the digests of their secrets.
  void SetProbe(ProbeTopic topic, std::function<std::string(const std::string& salt)> probe);
  // The answers of all nodes, or why they gave none. Blocks for ten seconds at most.
  std::map<NodeId, Result<std::string>> ProbeAll(ProbeTopic topic) const;
  // The same for some nodes, whose probes get `question` in place of the salt.
  std::map<NodeId, Result<std::string>> Probe(ProbeTopic topic, const std::vector<NodeId>& nodes,
                                              const std::string& question) const;

  // Makes the replica on `to` the leader of a partition, and has the balancer leave it there (ChosenLeaders).
  // Ok: the leader has begun to hand over. Blocks.
  //   kNotFound          there is no such partition
  //   kInvalidArgument   the node has no voting replica of it
  Status TransferLeadership(PartitionId partition, NodeId to);
  // Removes a node from the cluster: at once if it cannot be reached, otherwise once other nodes have
  // its replicas. Its id is never used again. Blocks.
  //   kNotFound          there is no such node
  //   kInvalidArgument   no other node would be left
  //   kConflict          a group that has a member there has no majority, or the node runs while one that is needed
  //                      does not; the message names it
  Status RemoveNode(NodeId node);
  // Takes back the removal of a node that still leaves. kConflict: it does not, or it is too late. Blocks.
  Status KeepNode(NodeId node);
  // Leaderships and replicas leave a node that runs, and it remains a member. Replicas stay if too few
  // other nodes run. Errors as above. Blocks.
  Status DrainNode(NodeId node);
  // It may have leaderships and replicas again. kConflict: it is not drained. Blocks.
  Status EndDrain(NodeId node);
  // Other nodes get the replicas of a node that cannot be reached, at once. It is a member without
  // replicas if it comes back. Errors as above, and kConflict: it runs, or no other node is free. Blocks.
  Status ReplaceNode(NodeId node);
  // Has one replica move from a node to another one that has none. Ok: it will begin within seconds. Errors as above,
  // and kConflict: it cannot move now; the message says why. Blocks.
  Status MoveReplica(PartitionId partition, NodeId from, NodeId to);
  // Every repository gets so many voters. Ok: the groups will follow. Blocks.
  //   kInvalidArgument   the number is neither 3 nor 5
  //   kConflict          too few nodes can vote
  //   kUnavailable       the catalog has no majority
  Status SetReplicas(std::size_t replicas);
  // Lets a node delete the former replicas that it keeps for a person. Returns their number. Blocks.
  Result<std::size_t> DiscardKept(NodeId node);
  // kNotFound: there is no such node. Asks all other nodes. Blocks.
  Result<NodeLoad> DescribeLoad(NodeId node) const;
  // Whether the data would fit without a node, or with so many replicas. 0 stands for no change. Errors as those of
  // RemoveNode() and SetReplicas(). Asks all other nodes. Blocks.
  Result<RoomForecast> ForecastRoom(NodeId without, std::size_t replicas) const;

  // For a cluster that has lost its majority for good: LiveRecovery::Ask() and Begin(). Block.
  Result<std::vector<std::string>> AskForRecovery();
  Result<std::string> BeginRecovery(std::vector<NodeId> survivors,
                                    const std::vector<HistoryChoice>& choices = {});
  // The reports of all members, or why they gave none. Blocks for some seconds.
  std::map<NodeId, Result<RecoveryReport>> DescribeRecovery() const;

  // Raises the cluster version to the newest one of this release, if it is lower. Blocks.
  //   kUnavailable   a node runs an earlier release or does not answer; the message names it
  Result<FinalizeReport> Finalize();

 private:
  Result<ClusterServices*> FindServices() const;

  Node::Impl* impl_;
};

}  // namespace quorate::cluster
