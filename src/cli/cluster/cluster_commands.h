// The commands `quorate cluster ...` that call the admin API of a running server.
//
// Each prints its result on standard output, or returns the error.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

// Returns when the nodes that waited have joined. A cluster that exists is not an error.
Status ClusterInit(ApiClient& client);
Status ClusterFinalize(ApiClient& client);
Status ClusterTransferLeader(ApiClient& client, std::uint64_t partition, std::uint64_t node);

// Returns when the node is out of the cluster, which takes as long as its replicas need to move.
Status ClusterRemoveNode(ApiClient& client, std::uint64_t node);
Status ClusterKeepNode(ApiClient& client, std::uint64_t node);
// What the removal of a node waits for, by the answer to GET /api/v1/cluster.
std::string DescribeRemoval(const Json& status, std::uint64_t node);
// The reasons in the answer to GET /api/v1/cluster/nodes/ID, as lines.
std::vector<std::string> DescribeWaits(const Json& load);

// Returns when the node leads nothing, and its replicas are elsewhere if there is space for them.
Status ClusterDrain(ApiClient& client, std::uint64_t node);
Status ClusterEndDrain(ApiClient& client, std::uint64_t node);
Status ClusterDiscard(ApiClient& client, std::uint64_t node);
// Returns when other nodes have the replicas.
Status ClusterReplace(ApiClient& client, std::uint64_t node);
struct OrderedReplica {
  std::uint64_t partition;
  std::uint64_t from;
  std::uint64_t to;
};

// Whether an ordered move has ended, by the answer to GET /api/v1/cluster. An error: it does not continue now.
Result<bool> HasMoved(const Json& status, const OrderedReplica& order);
// Returns when the replica of a partition on `from` is on `to`, or an error if that will not happen.
Status ClusterMoveReplica(ApiClient& client, std::uint64_t partition, std::uint64_t from,
                          std::uint64_t to);

}  // namespace quorate::cli
