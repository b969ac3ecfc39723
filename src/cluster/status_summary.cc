#include "cluster/status_summary.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/cluster_status.h"

namespace quorate::cluster {
namespace {

// All that a verdict may depend on.
auto TraitsOf(const PartitionDescription& partition) {
  std::vector<std::tuple<NodeId, bool, bool, bool>> replicas;
  replicas.reserve(partition.replicas.size());
  for (const ReplicaDescription& replica : partition.replicas) {
    replicas.emplace_back(replica.node, replica.votes, replica.behind > 0U,
                          replica.behind > kBehindNormally);
  }
  return std::tuple(std::move(replicas), partition.leader, partition.fenced, partition.available,
                    partition.majority, partition.replicas_missing, partition.sleeps);
}

std::set<PartitionId> ListNeverMerged(const ClusterDescription& cluster) {
  std::set<PartitionId> partitions = {kMetaPartition};
  for (const NodeDescription& node : cluster.nodes) {
    partitions.insert(node.fenced.begin(), node.fenced.end());
    if (node.findings) {
      partitions.insert(node.findings->damaged.begin(), node.findings->damaged.end());
    }
  }
  const auto is_copied = [](const ReplicaDescription& one) { return one.copy.has_value(); };
  for (const PartitionDescription& partition : cluster.partitions) {
    if (partition.move || std::ranges::any_of(partition.replicas, is_copied)) {
      partitions.insert(partition.id);
    }
  }
  return partitions;
}

}  // namespace

unsigned KindOfTrouble(const PartitionDescription& partition) {
  const auto lags = [](const ReplicaDescription& one) {
    return one.votes && one.behind > kBehindNormally;
  };
  unsigned kind = 0;
  for (const bool trouble :
       {!partition.available, partition.leader == NodeId{}, partition.replicas_missing > 0,
        partition.fenced, std::ranges::any_of(partition.replicas, lags)}) {
    kind = 2 * kind + (trouble ? 1U : 0U);
  }
  return kind;
}

void MergeAlike(std::size_t listed, ClusterDescription& cluster) {
  const std::set<PartitionId> never_merged = ListNeverMerged(cluster);
  std::map<unsigned, std::size_t> seen_by_kind;
  std::map<decltype(TraitsOf({})), std::size_t> indexes;
  std::vector<PartitionDescription> merged;
  for (PartitionDescription& partition : cluster.partitions) {
    if (++seen_by_kind[KindOfTrouble(partition)] > listed && !never_merged.contains(partition.id)) {
      const auto [first, is_first] = indexes.try_emplace(TraitsOf(partition), merged.size());
      if (!is_first) {
        merged[first->second].count += partition.count;
        continue;
      }
    }
    merged.push_back(std::move(partition));
  }
  cluster.partitions = std::move(merged);
}

}  // namespace quorate::cluster
