// ClusterAdmin runs the commands of administrators on a cluster through one of its nodes. It holds
// only a pointer to that node, which must outlive it. Safe from any thread.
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

  // Describes the partitions and nodes, including what the other nodes report. Blocks for two
  // seconds at most if one of them does not answer.
  Result<ClusterDescription> DescribeCluster() const;
  // Describes the partitions in the order of their ids, the meta partition first. Blocks.
  Result<std::vector<PartitionDescription>> DescribePartitions() const;
  // Summarizes the cluster without asking another node, and so leaves out the faults that others
  // report of themselves. The summary has the partitions with a replica here, and counts sleeping
  // ones by their members. Blocks.
  ClusterDescription SummarizeLocally() const;
  // Works like DescribeCluster(), but describes only the first `listed` partitions with each health
  // condition singly. Further partitions that are alike share one description.
  Result<ClusterDescription> SummarizeCluster(std::size_t listed) const;
  // Returns the next `count` partitions of DescribeCluster(), or fewer at the end. REQUIRES: count
  // > 0.
  Result<PartitionPage> DescribePartitionsAfter(PartitionId after, std::size_t count) const;
  // Asks another node to describe its process. `done` runs on any thread, within seconds, and gets
  // nullopt if the node does not answer.
  void DescribeProcess(NodeId node, Callback<std::optional<ProcessDescription>> done) const;
  // Registers the function with which the server program tests itself on `topic`. `probe` may block
  // for a few seconds, and is used until Node::Stop(). All nodes get the same random `salt`, for
  // the digests of their secrets.
  void SetProbe(ProbeTopic topic, std::function<std::string(const std::string& salt)> probe);
  // Runs the probe on all nodes, and returns the answer or the error of each. Blocks for ten
  // seconds at most.
  std::map<NodeId, Result<std::string>> ProbeAll(ProbeTopic topic) const;
  // Works like ProbeAll(), but asks only `nodes`, whose probes get `question` in place of the salt.
  std::map<NodeId, Result<std::string>> Probe(ProbeTopic topic, const std::vector<NodeId>& nodes,
                                              const std::string& question) const;

  // Makes the replica on `to` the leader of a partition, and has the balancer leave it there
  // (ChosenLeaders). Returns Ok once the leader has begun to hand over. Blocks.
  //   kNotFound         there is no such partition
  //   kInvalidArgument  the node has no voting replica of it
  Status TransferLeadership(PartitionId partition, NodeId to);
  // Removes a node from the cluster: at once if it cannot be reached, otherwise once other nodes have
  // its replicas. Its id is never used again. Blocks.
  //   kNotFound          there is no such node
  //   kInvalidArgument   no other node would be left
  //   kConflict          a group that has a member there has no majority, or the node runs while one that is needed
  //                      does not; the message names it
  Status RemoveNode(NodeId node);
  // Cancels the removal of a node that is still leaving. Fails with kConflict if the node is not
  // leaving, or if it is too late. Blocks.
  Status KeepNode(NodeId node);
  // Moves the leaderships and replicas off a running node, which remains a member. The replicas
  // stay if too few other nodes run. Fails like RemoveNode(). Blocks.
  Status DrainNode(NodeId node);
  // Lets a drained node have leaderships and replicas again. Fails with kConflict if the node is
  // not drained. Blocks.
  Status EndDrain(NodeId node);
  // Has other nodes take over the replicas of an unreachable node at once. If that node comes back,
  // it is a member without replicas. Fails like RemoveNode(), and with kConflict if the node runs
  // or no other node is free. Blocks.
  Status ReplaceNode(NodeId node);
  // Orders one replica to move to a node that has no replica of the partition. After Ok, the move
  // begins within seconds. Fails like RemoveNode(), and with kConflict and the reason if the
  // replica cannot move now. Blocks.
  Status MoveReplica(PartitionId partition, NodeId from, NodeId to);
  // Sets the number of voters of every repository. After Ok, the groups change their members in the
  // background. Blocks.
  //   kInvalidArgument  the number is neither 3 nor 5
  //   kConflict         too few nodes can vote
  //   kUnavailable      the catalog has no majority
  Status SetReplicas(std::size_t replicas);
  // Lets a node delete the former replicas that it keeps for an administrator to inspect. Returns
  // their number. Blocks.
  Result<std::size_t> DiscardKept(NodeId node);
  // Asks all other nodes, and describes the load of `node`. Fails with kNotFound if there is no
  // such node. Blocks.
  Result<NodeLoad> DescribeLoad(NodeId node) const;
  // Estimates whether the data would fit without the node `without`, or with `replicas` replicas.
  // In either argument, 0 stands for no change. Fails like RemoveNode() and SetReplicas(). Asks all
  // other nodes. Blocks.
  Result<RoomForecast> ForecastRoom(NodeId without, std::size_t replicas) const;

  // These two functions recover a cluster that has permanently lost its majority. They call
  // LiveRecovery::Ask() and LiveRecovery::Begin(), and block.
  Result<std::vector<std::string>> AskForRecovery();
  Result<std::string> BeginRecovery(std::vector<NodeId> survivors,
                                    const std::vector<HistoryChoice>& choices = {});
  // Returns the recovery report or the error of each member. Blocks for some seconds.
  std::map<NodeId, Result<RecoveryReport>> DescribeRecovery() const;

  // Raises the cluster version to the newest one of this release, if it is lower. Blocks.
  //   kUnavailable   a node runs an earlier release or does not answer; the message names it
  Result<FinalizeReport> Finalize();

 private:
  Result<ClusterServices*> FindServices() const;
  std::vector<NodeId> ListOthers() const;

  Node::Impl* impl_;
};

}  // namespace quorate::cluster
