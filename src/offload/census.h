// A census finds the copies that repositories name, by reading the replicas of all nodes. It opens no sleeping replica that has
// applied its whole log. Calls block.
#pragma once

#include <functional>
#include <stop_token>
#include <vector>

#include "base/result.h"
#include "cluster/node.h"
#include "env/clock.h"
#include "offload/calls.h"

namespace quorate::offload {

// Answers Question::partitions for this node.
std::vector<ReplicaFiles> ReadReplicas(cluster::Node& node, const env::Clock& clock,
                                       const Question& question);

// `is_newest` is true for the replica of the partition that has applied most.
using VisitReplica =
    std::function<void(PartitionId partition, const ReplicaFiles& replica, bool is_newest)>;

// Returns the files that any node holds. Fails with kUnavailable if a node does not answer.
Result<LfsIds> FindHolds(const cluster::Node& node);

// Visits every name that was committed before the call and still exists at its end, perhaps several times. Fails with
// kUnavailable unless every node answers, and a majority of each repository's replicas bears witness.
// `question` selects the files.
Status TakeCensus(const cluster::Node& node, Question question, const VisitReplica& visit,
                  const std::stop_token& cancelled);

// Visits what the nodes in reach have applied, and needs no majority. Returns the number of repositories without any answer.
Result<std::size_t> Survey(const cluster::Node& node, Question question, const VisitReplica& visit);

// Returns whether a node may have set aside a replica of a repository other than `ignored`. No census reads such a replica,
// and an operator may still export it.
bool HasReplicasSetAside(const cluster::Node& node, PartitionId ignored = kMetaPartition);

}  // namespace quorate::offload
