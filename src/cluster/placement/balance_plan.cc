#include "cluster/placement/balance_plan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

#include "cluster/liveness/node_capacity.h"

namespace quorate::cluster {
namespace {

using Counts = std::map<NodeId, int>;

// By how many leaderships two nodes must differ before one moves. With 1, the same one could go to and fro.
constexpr int kDifferenceMin = 2;

// What a replica must gain before it moves. One without data goes to a node that has two fewer, which gains
// 2. With data, the two nodes must differ by one and a half times its size at least, and by its size and this
// part of what a node has on average.
constexpr double kGainMin = 1;
constexpr double kDifferenceLeft = 0.1;

// Nodes without space cannot be divided by.
constexpr double kShareMin = 0.001;

// Replicas below this size count as empty. Relief must not pass them from one full node to the next.
constexpr std::uint64_t kReliefMargin = 1 << 20;

// Of one node, or of one replica.
struct Load {
  double replicas = 0;
  double data = 0;  // In replicas of average size, so that data and numbers count equally.

  friend Load operator+(const Load& a, const Load& b) {
    return {.replicas = a.replicas + b.replicas, .data = a.data + b.data};
  }
  friend Load operator-(const Load& a, const Load& b) {
    return {.replicas = a.replicas - b.replicas, .data = a.data - b.data};
  }
};

// Of all nodes, as they are.
class Loads {
 public:
  Loads(const Groups& groups, const std::vector<BalancedNode>& nodes) {
    NodeSpaceMap rooms;
    for (const BalancedNode& node : nodes) {
      rooms.emplace(node.node, NodeSpace{.held = 0, .spare = node.spare});
      loads_.emplace(node.node, Load{});
    }
    double replicas = 0;
    double bytes = 0;
    const auto for_each = [&](auto&& use) {
      for (const auto& [partition, group] : groups) {
        for (const std::vector<NodeId>* members : {&group.voters, &group.learners}) {
          for (const NodeId node : *members) {
            if (partition != kMetaPartition && loads_.contains(node)) {
              use(node, group);
            }
          }
        }
      }
    };
    for_each([&](NodeId node, const SurveyedGroup& group) {
      rooms.at(node).held += group.bytes;
      bytes += static_cast<double>(group.bytes);
      ++replicas;
    });
    mean_bytes_ = bytes > 0 ? bytes / replicas : 1;
    mean_replicas_ = replicas / static_cast<double>(std::max<std::size_t>(1, nodes.size()));
    for_each([&](NodeId node, const SurveyedGroup& group) {
      loads_.at(node) = loads_.at(node) + Of(group);
    });
    SetShares(rooms);
  }

  Load Of(const SurveyedGroup& group) const {
    return {.replicas = 1, .data = static_cast<double>(group.bytes) / mean_bytes_};
  }

  // The sum over all nodes is lowest when each has its share.
  double Cost(NodeId node, const Load& load) const {
    return (load.replicas * load.replicas + load.data * load.data) / shares_.at(node);
  }
  double Cost() const {
    double sum = 0;
    for (const auto& [node, load] : loads_) {
      sum += Cost(node, load);
    }
    return sum;
  }

  // By how much that falls when a replica moves. `begun`: it counts already on both nodes.
  double Gain(const Load& replica, NodeId from, NodeId to, bool begun) const {
    const Load& source = loads_.at(from);
    const Load target = begun ? loads_.at(to) - replica : loads_.at(to);
    return Cost(from, source) - Cost(from, source - replica) + Cost(to, target) -
           Cost(to, target + replica);
  }
  double GainNeeded(const Load& replica) const {
    return kGainMin + replica.data * std::max(replica.data, 2 * kDifferenceLeft * mean_replicas_);
  }

 private:
  // Each node's part of replicas and data, 1 on average. It is the same before and after a move: what a
  // node gives away becomes spare.
  void SetShares(const NodeSpaceMap& rooms) {
    const std::uint64_t plenty = PlentyOfSpace(rooms);
    double sum = 0;
    for (const auto& [node, space] : rooms) {
      const std::uint64_t size = space.spare ? std::min(plenty, space.held + *space.spare) : plenty;
      shares_[node] = static_cast<double>(size);
      sum += static_cast<double>(size);
    }
    for (auto& [node, share] : shares_) {
      share = std::max(kShareMin, share * static_cast<double>(rooms.size()) / std::max(1.0, sum));
    }
  }

  std::map<NodeId, Load> loads_;
  std::map<NodeId, double> shares_;
  double mean_bytes_ = 1;     // Of a replica.
  double mean_replicas_ = 0;  // Of a node.
};

class ReplicaPlanner {
 public:
  ReplicaPlanner(const Groups& groups, const std::vector<BalancedNode>& nodes, std::size_t replicas)
      : groups_(groups), loads_(groups, nodes), replicas_(replicas) {
    for (const BalancedNode& node : nodes) {
      nodes_.emplace(node.node, &node);
    }
  }

  std::optional<ReplicaMove> Run() {
    for (const auto& [partition, group] : groups_) {
      if (partition != kMetaPartition && MayMove(group) && !group.learners.empty()) {
        Consider(group, group.learners.front(), /*begun=*/true);
      }
    }
    for (const auto& [partition, group] : groups_) {
      if (best_ && best_gain_.begun) {
        break;  // One at a time.
      }
      if (partition == kMetaPartition || !MayMove(group) || !group.learners.empty()) {
        continue;
      }
      const std::uint64_t needed = group.bytes + (CountFull(group.voters) > 0 ? kReliefMargin : 0);
      for (const auto& [to, node] : nodes_) {
        if (!group.HasMember(to) && !node->is_full && (!node->spare || needed < *node->spare)) {
          Consider(group, to, /*begun=*/false);
        }
      }
    }
    return best_;
  }

 private:
  // Compared field by field.
  struct Gain {
    bool begun = false;
    bool relieves = false;
    int zones = 0;
    double balance = 0;     // Beyond what is needed.
    bool follower = false;  // The replica that goes does not lead.

    friend auto operator<=>(const Gain&, const Gain&) = default;
  };

  bool MayMove(const SurveyedGroup& group) const {
    const auto runs = [this](NodeId node) { return nodes_.contains(node); };
    return !group.stays && group.voters.size() == replicas_ &&
           std::ranges::all_of(group.voters, runs) && std::ranges::all_of(group.learners, runs) &&
           CountFull(group.learners) == 0;
  }

  std::size_t CountFull(const std::vector<NodeId>& nodes) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(nodes, [this](NodeId node) { return nodes_.at(node)->is_full; }));
  }

  // Each pair of voters in one zone costs more than a voter in a leader zone is worth.
  int ScoreZones(const std::vector<NodeId>& nodes) const {
    std::map<std::string_view, int> voters;
    int pairs = 0;
    for (const NodeId node : nodes) {
      pairs += voters[nodes_.at(node)->zone]++;
    }
    const auto leads = [this](NodeId node) { return nodes_.at(node)->in_leader_zone; };
    return (std::ranges::any_of(nodes, leads) ? 1 : 0) - 2 * pairs;
  }

  // A move that has begun ends unless it makes things worse: its data is copied already.
  void Consider(const SurveyedGroup& group, NodeId to, bool begun) {
    const Load replica = loads_.Of(group);
    const double needed = begun ? 0 : loads_.GainNeeded(replica);
    const std::size_t full = CountFull(group.voters);
    const bool refuses_pushes = full > group.voters.size() / 2;
    for (const NodeId from : group.voters) {
      const bool relieves = nodes_.at(from)->is_full;
      if (full > 0 && !relieves) {
        continue;  // The group needs its replicas that have space.
      }
      std::vector<NodeId> after = group.voters;
      std::ranges::replace(after, from, to);
      const Gain gain{.begun = begun,
                      .relieves = relieves,
                      .zones = ScoreZones(after) - ScoreZones(group.voters),
                      .balance = loads_.Gain(replica, from, to, begun) - needed,
                      .follower = group.leader != from};
      const bool better = relieves ? gain.zones >= 0 || refuses_pushes
                                   : gain.zones > 0 || (gain.zones == 0 && gain.balance > 0);
      if (better && (!best_ || gain > best_gain_)) {
        best_ = ReplicaMove{.partition = group.partition, .move = {.from = from, .to = to}};
        best_gain_ = gain;
      }
    }
  }

  const Groups& groups_;
  const Loads loads_;
  const std::size_t replicas_;
  std::map<NodeId, const BalancedNode*> nodes_;  // Those that run.
  std::optional<ReplicaMove> best_;
  Gain best_gain_;
};

}  // namespace

double Imbalance(const Groups& groups, const std::vector<BalancedNode>& nodes) {
  return Loads(groups, nodes).Cost();
}

std::optional<ReplicaMove> PlanReplicaMove(const Groups& groups,
                                           const std::vector<BalancedNode>& nodes,
                                           std::size_t replicas) {
  return ReplicaPlanner(groups, nodes, replicas).Run();
}

std::optional<LeaderMove> PlanLeaderMove(const Groups& groups,
                                         const std::vector<BalancedNode>& nodes) {
  Counts leads;
  for (const BalancedNode& node : nodes) {
    if (node.may_lead) {
      leads.emplace(node.node, 0);
    }
  }
  for (const auto& [partition, group] : groups) {
    if (const auto found = leads.find(group.leader); found != leads.end()) {
      ++found->second;
    }
  }
  std::optional<LeaderMove> best;
  int best_difference = kDifferenceMin - 1;
  for (const auto& [partition, group] : groups) {
    const auto from = leads.find(group.leader);
    if (from == leads.end()) {
      continue;  // It sleeps, or its leader hands over anyway.
    }
    if (group.leader_stays) {
      continue;
    }
    if (partition != kMetaPartition && !group.learners.empty()) {
      continue;  // A replica moves. If that one led, it would have to hand over again.
    }
    for (const NodeId voter : group.voters) {
      const auto to = leads.find(voter);
      if (to != leads.end() && from->second - to->second > best_difference) {
        best = LeaderMove{.partition = partition, .from = group.leader, .to = voter};
        best_difference = from->second - to->second;
      }
    }
  }
  return best;
}

}  // namespace quorate::cluster
