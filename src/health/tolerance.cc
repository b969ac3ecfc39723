#include "health/tolerance.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <vector>

#include "health/status_json.h"

namespace quorate::health {
namespace {

// A sync that hangs counts with its age.
constexpr std::uint64_t kWorkingSyncMicrosMax = 3'000'000;

using NodeSet = std::set<std::uint64_t>;
using NodeLinks = std::map<std::uint64_t, NodeSet>;

struct Quorum {
  NodeSet voters{};
  NodeSet sound{};
  std::uint64_t majority = 0;

  friend auto operator<=>(const Quorum&, const Quorum&) = default;
};
// Each with its first partition. Thousands of partitions share a few.
using Quorums = std::map<Quorum, const Json*>;

// By node: those that it reaches and that reach it, itself included. Only nodes that take pushes.
NodeLinks FindLinks(const Json& status) {
  NodeSet usable;
  for (const Json& node : MemberOf(status, "nodes")) {
    if (Answers(node) && HindranceOf(node).empty() &&
        NumberOf(node, "sync_micros") <= kWorkingSyncMicrosMax) {
      usable.insert(NumberOf(node, "id"));
    }
  }
  NodeLinks links;
  for (const std::uint64_t node : usable) {
    links.emplace(node, usable);
  }
  for (const Json& node : MemberOf(status, "nodes")) {
    for (const Json& other : MemberOf(node, "unreachable")) {
      links[NumberOf(node, "id")].erase(other.get<std::uint64_t>());
      links[other.get<std::uint64_t>()].erase(NumberOf(node, "id"));
    }
  }
  return links;
}

Quorums FindQuorums(const Json& status) {
  const auto broken = FindBroken(status);
  Quorums quorums;
  for (const Json& partition : MemberOf(status, "partitions")) {
    Quorum quorum{.majority = MajorityOf(partition)};
    for (const Json& replica : MemberOf(partition, "replicas")) {
      if (!replica.value("votes", false)) {
        continue;
      }
      const std::uint64_t node = NumberOf(replica, "node");
      quorum.voters.insert(node);
      if (broken.contains(node) && !broken.at(node).contains(NumberOf(partition, "id")) &&
          !Lags(replica)) {
        quorum.sound.insert(node);
      }
    }
    quorums.emplace(std::move(quorum), &partition);
  }
  return quorums;
}

bool Survives(const Quorum& quorum, const NodeLinks& links, const NodeSet& failed) {
  return std::ranges::any_of(quorum.sound, [&](std::uint64_t leader) {
    const auto is_reached = [&](std::uint64_t voter) {
      return !failed.contains(voter) && links.at(leader).contains(voter);
    };
    return !failed.contains(leader) && links.contains(leader) &&
           static_cast<std::uint64_t>(std::ranges::count_if(quorum.sound, is_reached)) >=
               quorum.majority;
  });
}

// The fewest failures, `failed` included, that stop the partition.
std::size_t CountFatalFailures(const Quorum& quorum, const NodeLinks& links,
                               const NodeSet& failed) {
  if (!Survives(quorum, links, failed)) {
    return failed.size();
  }
  std::size_t fewest = quorum.sound.size();
  for (auto next = quorum.sound.upper_bound(failed.empty() ? 0 : *failed.rbegin());
       next != quorum.sound.end(); ++next) {
    NodeSet more = failed;
    more.insert(*next);
    fewest = std::min(fewest, CountFatalFailures(quorum, links, more));
  }
  return fewest;
}

std::string DescribeZones(const Json& status, const Quorums& quorums, const NodeLinks& links) {
  std::map<std::string, NodeSet> zones;
  for (const Json& node : MemberOf(status, "nodes")) {
    if (!node.value("read_replica", false)) {
      zones[node.value("zone", "")].insert(NumberOf(node, "id"));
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

Status CheckMayStop(const Json& status, std::uint64_t node) {
  const Json& nodes = MemberOf(status, "nodes");
  if (std::none_of(nodes.begin(), nodes.end(),
                   [node](const Json& one) { return NumberOf(one, "id") == node; })) {
    return Error(Code::kNotFound, fmt::format("there is no node {}", node));
  }
  const NodeLinks links = FindLinks(status);
  for (const auto& [quorum, partition] : FindQuorums(status)) {
    if (quorum.voters.contains(node) && !Survives(quorum, links, {node})) {
      return Error(Code::kUnavailable,
                   fmt::format("node {} may not be stopped now: {} would have no majority",
                               LabelOfNode(status, node), NameOf(*partition)));
    }
  }
  return Ok();
}

std::string DescribeTolerance(const Json& status) {
  const Quorums quorums = FindQuorums(status);
  const NodeLinks links = FindLinks(status);
  std::size_t fatal = std::numeric_limits<std::size_t>::max();
  const Json* weakest = nullptr;
  for (const auto& [quorum, partition] : quorums) {
    if (const std::size_t count = CountFatalFailures(quorum, links, {}); count < fatal) {
      fatal = count;
      weakest = partition;
    }
  }
  if (weakest == nullptr) {
    return "The status lists no partition.";
  }
  if (fatal == 0) {
    return fmt::format("Too few voters of {} are usable now.", NameOf(*weakest));
  }
  if (fatal == 1) {
    return fmt::format("The failure of one node can now stop {}.", NameOf(*weakest));
  }
  return fmt::format("Every partition now survives the failure of any {}{}.",
                     fatal == 2 ? "one node" : fmt::format("{} nodes", fatal - 1),
                     DescribeZones(status, quorums, links));
}

}  // namespace quorate::health
