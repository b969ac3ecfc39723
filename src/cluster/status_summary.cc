#include "cluster/status_summary.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/cluster_status.h"

namespace quorate::cluster {
namespace {

constexpr PartitionCheck kPartitionChecks[] = {
    // `partition_no_majority`: Most voters of some partitions are not reachable, so nothing is accepted there.
    {"partition_no_majority", Severity::kError, "no majority",
     "Start the nodes that are away, or repair the network.",
     [](const PartitionDescription& one) { return !one.available; }},
    // `partition_no_leader`: Some partitions have a majority, but no leader.
    {"partition_no_leader", Severity::kError, "no leader",
     "Wait for the election. If it does not end, read the logs of the voters.",
     [](const PartitionDescription& one) { return one.leader == NodeId{}; }},
    // `partition_short_of_replicas`: Some partitions have fewer reachable voters than they should have.
    {"partition_short_of_replicas", Severity::kError, "too few replicas",
     "Start any node that is away, or add one. The cluster then restores the replicas by itself.",
     [](const PartitionDescription& one) { return one.replicas_missing > 0; }},
    {"replica_fenced", Severity::kError, "a fenced replica",
     "Read the reason in the log of the node that was asked.",
     [](const PartitionDescription& one) { return one.fenced; }},
    // `replica_behind`: A voter lacks more than 100 entries, or is being copied.
    {"replica_behind", Severity::kError, "a replica that is behind",
     "Wait until it has caught up. If it does not, check the disk and the network of its node.",
     [](const PartitionDescription& one) {
       return std::ranges::any_of(
           one.replicas, [](const auto& replica) { return replica.votes && Lags(replica); });
     }},
};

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
    partitions.merge(ListBroken(node));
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

const PartitionCheck* FindFailedCheck(const PartitionDescription& partition) {
  const unsigned kind = KindOfCondition(partition);
  return kind < std::size(kPartitionChecks) ? &kPartitionChecks[kind] : nullptr;
}

unsigned KindOfCondition(const PartitionDescription& partition) {
  const auto fails = [&partition](const PartitionCheck& check) { return check.fails(partition); };
  return static_cast<unsigned>(std::ranges::find_if(kPartitionChecks, fails) -
                               std::begin(kPartitionChecks));
}

bool Lags(const ReplicaDescription& replica) {
  return replica.copy || replica.behind > kBehindNormally;
}

std::set<PartitionId> ListBroken(const NodeDescription& node) {
  std::set<PartitionId> broken(node.fenced.begin(), node.fenced.end());
  if (node.findings) {
    broken.insert(node.findings->damaged.begin(), node.findings->damaged.end());
  }
  return broken;
}

void MergeAlike(std::size_t listed, ClusterDescription& cluster) {
  const std::set<PartitionId> never_merged = ListNeverMerged(cluster);
  std::map<unsigned, std::size_t> seen_by_kind;
  std::map<decltype(TraitsOf({})), std::size_t> indexes;
  std::vector<PartitionDescription> merged;
  for (PartitionDescription& partition : cluster.partitions) {
    if (++seen_by_kind[KindOfCondition(partition)] > listed &&
        !never_merged.contains(partition.id)) {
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
