#include "health/tolerance.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "cluster/status_summary.h"
#include "health/checks.h"

namespace quorate::health {
namespace {

// A sync that hangs counts with its age.
constexpr std::chrono::seconds kWorkingSyncMax(3);

using cluster::ClusterDescription;
using NodeSet = std::set<NodeId>;
using NodeLinks = std::map<NodeId, NodeSet>;

struct Quorum {
  NodeSet voters{};
  NodeSet sound{};
  std::size_t majority = 0;

  friend auto operator<=>(const Quorum&, const Quorum&) = default;
};
// Each quorum maps to its first partition. Thousands of partitions share a few.
using Quorums = std::map<Quorum, const cluster::PartitionDescription*>;

// Maps each node that takes pushes to those with a link in both directions, and to itself.
NodeLinks FindLinks(const ClusterDescription& cluster) {
  NodeSet usable;
  for (const cluster::NodeDescription& node : cluster.nodes) {
    if (node.alive && node.unanswered.empty() && !(node.process && node.process->stopping) &&
        node.spare_bytes != 0U && node.sync_time <= kWorkingSyncMax) {
      usable.insert(node.id);
    }
  }
  NodeLinks links;
  for (const NodeId node : usable) {
    links.emplace(node, usable);
  }
  for (const cluster::NodeDescription& node : cluster.nodes) {
    for (const NodeId other : node.unreachable.value_or(std::vector<NodeId>())) {
      links[node.id].erase(other);
      links[other].erase(node.id);
    }
  }
  return links;
}

Quorums FindQuorums(const ClusterDescription& cluster) {
  std::map<NodeId, std::set<PartitionId>> broken;
  for (const cluster::NodeDescription& node : cluster.nodes) {
    broken.emplace(node.id, ListBroken(node));
  }
  Quorums quorums;
  for (const cluster::PartitionDescription& partition : cluster.partitions) {
    Quorum quorum{.majority = partition.majority};
    for (const cluster::ReplicaDescription& replica : partition.replicas) {
      if (!replica.votes) {
        continue;
      }
      quorum.voters.insert(replica.node);
      if (!broken[replica.node].contains(partition.id) && !Lags(replica)) {
        quorum.sound.insert(replica.node);
      }
    }
    quorums.emplace(std::move(quorum), &partition);
  }
  return quorums;
}

bool Survives(const Quorum& quorum, const NodeLinks& links, const NodeSet& failed) {
  return std::ranges::any_of(quorum.sound, [&](NodeId leader) {
    const auto is_reached = [&](NodeId voter) {
      return !failed.contains(voter) && links.at(leader).contains(voter);
    };
    return !failed.contains(leader) && links.contains(leader) &&
           std::cmp_greater_equal(std::ranges::count_if(quorum.sound, is_reached), quorum.majority);
  });
}

// Returns the fewest failures, `failed` included, that stop the partition.
std::size_t CountFatalFailures(const Quorum& quorum, const NodeLinks& links,
                               const NodeSet& failed) {
  if (!Survives(quorum, links, failed)) {
    return failed.size();
  }
  std::size_t fewest = quorum.sound.size();
  for (auto next = quorum.sound.upper_bound(failed.empty() ? NodeId() : *failed.rbegin());
       next != quorum.sound.end(); ++next) {
    NodeSet more = failed;
    more.insert(*next);
    fewest = std::min(fewest, CountFatalFailures(quorum, links, more));
  }
  return fewest;
}

std::string DescribeZones(const ClusterDescription& cluster, const Quorums& quorums,
                          const NodeLinks& links) {
  std::map<std::string, NodeSet> zones;
  for (const cluster::NodeDescription& node : cluster.nodes) {
    if (!node.read_replica) {
      zones[node.zone].insert(node.id);
    }
  }
  if (zones.size() < 2) {
    return "";
  }
  std::vector<std::string> needed;
  for (const auto& zone : zones) {
    const auto survives = [&](const auto& one) { return Survives(one.first, links, zone.second); };
    if (!std::ranges::all_of(quorums, survives)) {
      needed.push_back(zone.first.empty() ? "the nodes without a zone" : "zone " + zone.first);
    }
  }
  return needed.empty() ? ", or of any one zone"
                        : fmt::format(", but not of {}", fmt::join(needed, " or "));
}

}  // namespace

Tolerance JudgeTolerance(const ClusterDescription& cluster) {
  const Quorums quorums = FindQuorums(cluster);
  const NodeLinks links = FindLinks(cluster);
  Tolerance tolerance{.sentence = "The status lists no partition."};
  std::size_t fatal = std::numeric_limits<std::size_t>::max();
  for (const auto& [quorum, partition] : quorums) {
    for (const NodeId voter : quorum.voters) {
      if (!Survives(quorum, links, {voter})) {
        tolerance.needed_by.emplace(voter, NameOf(*partition));
      }
    }
    if (const std::size_t count = CountFatalFailures(quorum, links, {}); count < fatal) {
      fatal = count;
      tolerance.sentence =
          fatal == 0   ? fmt::format("Too few voters of {} are usable now.", NameOf(*partition))
          : fatal == 1 ? fmt::format("The failure of one node can now stop {}.", NameOf(*partition))
                       : fmt::format("Every partition now survives the failure of any {}{}.",
                                     fatal == 2 ? "one node" : fmt::format("{} nodes", fatal - 1),
                                     DescribeZones(cluster, quorums, links));
    }
  }
  return tolerance;
}

}  // namespace quorate::health
