#include "cluster/placement/balance_plan.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <tuple>
#include <utility>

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
constexpr std::uint64_t kSmallBytes = 1 << 20;

// Only relief may use this part of a node's room. Otherwise balance would fill a node that relief has just freed.
constexpr std::uint64_t kMarginPart = 10;

// A node gets no further large replica while so much is on its way to it, or this part of its free space. Its
// repairs wait in the same line.
constexpr std::uint64_t kArrivingBytesMax = 512 << 20;
constexpr std::uint64_t kArrivingPart = 10;

// Small replicas count with the most that they can have. With less, a node that gives them away would seem to grow, and
// would get them back.
std::uint64_t BytesAtMost(const NodeLoads::Sum& load) {
  return load.bytes + load.small * kSmallBytes;
}

// Weighs the loads of the nodes against each other, by the sums at its construction.
class Scales {
 public:
  using Sum = NodeLoads::Sum;

  Scales(const NodeLoads& loads, const std::vector<BalancedNode>& nodes) {
    double replicas = 0;
    double bytes = 0;
    for (const BalancedNode& node : nodes) {
      const Sum sum = loads.Of(node.node);
      rooms_.emplace(node.node, NodeSpace{.held = BytesAtMost(sum), .spare = node.spare});
      replicas += static_cast<double>(sum.replicas);
      bytes += static_cast<double>(sum.bytes);
    }
    const auto count = static_cast<double>(std::max<std::size_t>(1, nodes.size()));
    unit_ = std::max(static_cast<double>(kSmallBytes), bytes / std::max(1.0, replicas));
    mean_data_ = bytes / unit_ / count;
    plenty_ = PlentyOfSpace(rooms_);
    for (const BalancedNode& node : nodes) {
      mean_size_ += SizeOf(node.node) / count;
    }
  }

  // The node's part of replicas and data, 1 on average. A move does not raise that of its source: what a node gives away
  // becomes spare.
  double ShareOf(NodeId node) const {
    return std::max(kShareMin, SizeOf(node) / std::max(1.0, mean_size_));
  }

  // Divided by their shares, the sum over all nodes is lowest when each has its share.
  double Weigh(const Sum& load) const {
    const auto replicas = static_cast<double>(load.replicas);
    const double data = static_cast<double>(load.bytes) / unit_;
    return replicas * replicas + data * data;
  }

  double GainNeeded(const Sum& copied) const {
    const auto replicas = static_cast<double>(copied.replicas);
    const double data = static_cast<double>(copied.bytes) / unit_;
    return kGainMin * replicas * replicas + data * std::max(data, 2 * kDifferenceLeft * mean_data_);
  }

 private:
  double SizeOf(NodeId node) const {
    const NodeSpace& space = rooms_.at(node);
    return static_cast<double>(std::min(plenty_, space.held + space.spare.value_or(plenty_)));
  }

  NodeSpaceMap rooms_;
  std::uint64_t plenty_ = 0;
  double unit_ = 1;  // The bytes of an average replica, so that data and numbers count equally.
  double mean_data_ = 0;  // Of a node, in these units.
  double mean_size_ = 0;  // Of a node's disks.
};

class ReplicaPlanner {
 public:
  ReplicaPlanner(GroupTable& table, const BalanceRound& round)
      : table_(table), loads_(table.loads()), round_(round), scales_(loads_, round.nodes) {
    for (const BalancedNode& node : round.nodes) {
      const auto first = std::ranges::find(round.nodes, node.zone, &BalancedNode::zone);
      nodes_.emplace(node.node,
                     Place{.node = &node,
                           .zone = first - round.nodes.begin(),
                           .share = scales_.ShareOf(node.node),
                           .margin = (BytesAtMost(loads_.Of(node.node)) + node.spare.value_or(0)) /
                                     kMarginPart,
                           .load = loads_.Of(node.node)});
    }
  }
  ~ReplicaPlanner() {
    for (; !tried_.empty(); tried_.pop_back()) {
      const Tried& last = tried_.back();
      if (last.added) {
        loads_.Remove(*last.group, last.node);
      } else {
        loads_.Add(*last.group, last.node);
      }
    }
  }

  ReplicaPlanner(const ReplicaPlanner&) = delete;
  ReplicaPlanner& operator=(const ReplicaPlanner&) = delete;

  BalancePlan Run() {
    // Their learners go first, so that the files of a family count as arriving.
    for (const ReplicaMove& move : round_.moving) {
      if (const SurveyedGroup& group = table_.groups().at(move.partition);
          group.HasMember(move.move.to)) {
        Try(group, move.move.to, /*adds=*/false);
      }
    }
    for (const ReplicaMove& move : round_.moving) {
      Assume(table_.groups().at(move.partition), move.move);
    }
    ContinueBegun();
    std::vector<std::pair<Gain, Bundle>> wanted;
    for (Bundle& bundle : ListBundles()) {
      if (const std::optional<Choice> choice = Choose(bundle)) {
        wanted.emplace_back(choice->gain, std::move(bundle));
      }
    }
    std::ranges::stable_sort(wanted, std::greater<>(), &std::pair<Gain, Bundle>::first);
    for (const auto& [gain, bundle] : wanted) {
      // The earlier moves have changed the loads.
      const bool is_free = std::ranges::all_of(bundle, [this](auto* one) { return MayMove(*one); });
      if (const std::optional<Choice> choice = is_free ? Choose(bundle) : std::nullopt) {
        TakeUnlessBusy(bundle, *choice);
      }
    }
    return std::move(plan_);
  }

 private:
  // Groups with the same voters, whose replicas would move together.
  using Bundle = std::vector<const SurveyedGroup*>;

  // A node, as it will be after all moves so far.
  struct Place {
    const BalancedNode* node;
    std::ptrdiff_t zone = 0;
    double share = 1;
    std::uint64_t margin = 0;
    NodeLoads::Sum load{};
    std::size_t moves = 0;
    std::uint64_t arriving = 0;  // Bytes.
    std::uint64_t leaving = 0;
    std::uint64_t reserved = 0;  // What arrives, with the most that small replicas can have.
  };
  // Compared field by field.
  struct Gain {
    bool relieves = false;
    int zones = 0;
    bool frees_data = false;  // Only for relief.
    double balance = 0;       // Beyond what is needed.
    bool follower = false;    // The replica that goes does not lead.

    friend auto operator<=>(const Gain&, const Gain&) = default;
  };
  struct Choice {
    MemberMove move;
    Gain gain;
    std::uint64_t cost = 0;
  };
  struct Source {
    const Place* place;
    std::uint64_t freed = 0;
    double gain = 0;
  };
  struct Tried {
    const SurveyedGroup* group;
    NodeId node;
    bool added = false;
  };

  bool MayMove(const SurveyedGroup& group) const {
    const auto runs = [this](NodeId node) { return nodes_.contains(node); };
    return group.voters.size() == round_.replicas && !taken_.contains(group.partition) &&
           !round_.staying.contains(group.partition) && std::ranges::all_of(group.voters, runs) &&
           std::ranges::all_of(group.learners, runs) && CountFull(group.learners) == 0;
  }

  std::size_t CountFull(const std::vector<NodeId>& nodes) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        nodes, [this](NodeId node) { return nodes_.at(node).node->is_full; }));
  }

  // Returns by how many bytes the node's load changes.
  std::uint64_t Try(const SurveyedGroup& group, NodeId node, bool adds) {
    const std::uint64_t before = loads_.Of(node).bytes;
    if (adds) {
      loads_.Add(group, node);
    } else {
      loads_.Remove(group, node);
    }
    tried_.push_back({.group = &group, .node = node, .added = adds});
    const NodeLoads::Sum after = loads_.Of(node);
    if (const auto place = nodes_.find(node); place != nodes_.end()) {
      place->second.load = after;
    }
    return adds ? after.bytes - before : before - after.bytes;
  }

  // The source may be a node that does not run.
  void Assume(const SurveyedGroup& group, const MemberMove& move) {
    taken_.insert(group.partition);
    Place& to = nodes_.at(move.to);
    const std::uint64_t cost = Try(group, move.to, /*adds=*/true);
    ++to.moves;
    to.arriving += cost;
    to.reserved += group.bytes > 0 ? cost : kSmallBytes;
    const std::uint64_t freed = Try(group, move.from, /*adds=*/false);
    if (const auto from = nodes_.find(move.from); from != nodes_.end()) {
      ++from->second.moves;
      from->second.leaving += freed;
    }
  }

  void Take(const Bundle& bundle, const MemberMove& move) {
    for (const SurveyedGroup* group : bundle) {
      Assume(*group, move);
      plan_.moves.push_back({.partition = group->partition, .move = move});
    }
  }

  // A busy node is not passed over for the next best, from which the replica would have to move again.
  void TakeUnlessBusy(const Bundle& bundle, const Choice& choice) {
    const Place& to = nodes_.at(choice.move.to);
    const std::uint64_t arriving_max =
        std::min(kArrivingBytesMax, to.node->spare.value_or(~std::uint64_t{0}) / kArrivingPart);
    // On a tight disk many small replicas are like a large one: the source frees their space late, and would give too many.
    const bool is_tight = arriving_max < round_.moves_max * kSmallBytes;
    const bool is_large = choice.cost >= kSmallBytes;
    const bool balances_tight = is_tight && !choice.gain.relieves;
    if (std::max(to.moves, nodes_.at(choice.move.from).moves) >= round_.moves_max ||
        (is_large && to.arriving > arriving_max) ||
        (balances_tight && to.reserved > arriving_max) ||
        (!round_.knows_space && (is_large || is_tight || choice.gain.relieves))) {
      plan_.has_more = true;
    } else {
      Take(bundle, choice.move);
    }
  }

  // Such a move ends unless it makes things worse: its data is copied already.
  void ContinueBegun() {
    for (const Bundle& bundle : ListBegun()) {
      const SurveyedGroup& first = *bundle.front();
      const NodeId to = first.learners.front();
      Cargo cargo;
      for (const SurveyedGroup* group : bundle) {
        Try(*group, to, /*adds=*/false);
        cargo.Add(*group);
      }
      std::optional<Choice> best;
      Consider(first, cargo, ListSources(first, cargo), nodes_.at(to), best);
      if (best) {
        Take(bundle, best->move);
        continue;
      }
      for (const SurveyedGroup* group : bundle) {
        Try(*group, to, /*adds=*/true);
      }
    }
  }

  // A new leader of the catalog does not know the sources of these moves. It must choose one for a whole family, because
  // the shared files stay on each node that keeps a member.
  std::vector<Bundle> ListBegun() const {
    std::vector<Bundle> bundles;
    std::map<std::tuple<PartitionId, std::vector<NodeId>, NodeId>, std::size_t> of_families;
    for (const PartitionId id : round_.candidates) {
      const SurveyedGroup* const group = table_.Find(id);
      if (group == nullptr || group->learners.empty() || !MayMove(*group)) {
        continue;
      }
      std::size_t index = bundles.size();
      if (group->shared > 0 && group->too_large_for == NodeId{}) {
        index =
            of_families.try_emplace({group->family, group->voters, group->learners.front()}, index)
                .first->second;
      }
      (index == bundles.size() ? bundles.emplace_back() : bundles[index]).push_back(group);
    }
    return bundles;
  }

  std::vector<Bundle> ListBundles() const {
    std::vector<Bundle> bundles;
    std::set<PartitionId> families;
    for (const PartitionId id : round_.candidates) {
      const SurveyedGroup* const group = table_.Find(id);
      if (group == nullptr || !group->learners.empty() || !MayMove(*group)) {
        continue;
      }
      bundles.push_back({group});
      if (round_.knows_space && group->shared > 0 && families.insert(group->family).second) {
        AddBundlesOf(group->family, bundles);
      }
    }
    return bundles;
  }

  // Half of them is for a family that outweighs all else on its nodes.
  void AddBundlesOf(PartitionId family, std::vector<Bundle>& bundles) const {
    std::map<std::vector<NodeId>, Bundle> by_voters;
    for (const PartitionId id : table_.family(family)) {
      if (const SurveyedGroup& group = table_.groups().at(id);
          group.learners.empty() && group.too_large_for == NodeId{} && MayMove(group)) {
        by_voters[group.voters].push_back(&group);
      }
    }
    for (const auto& [voters, all] : by_voters) {
      for (const std::ptrdiff_t count : {std::ssize(all), std::ssize(all) / 2}) {
        if (count > 1) {
          bundles.emplace_back(all.begin(), all.begin() + count);
        }
      }
    }
  }

  std::optional<Choice> Choose(const Bundle& bundle) const {
    Cargo cargo;
    for (const SurveyedGroup* group : bundle) {
      cargo.Add(*group);
    }
    const SurveyedGroup& first = *bundle.front();
    const std::vector<Source> sources = ListSources(first, cargo);
    std::optional<Choice> best;
    for (const auto& [node, to] : nodes_) {
      if (!first.HasMember(node) && !to.node->is_full) {
        Consider(first, cargo, sources, to, best);
      }
    }
    return best;
  }

  std::vector<Source> ListSources(const SurveyedGroup& group, const Cargo& cargo) const {
    std::vector<Source> sources;
    sources.reserve(group.voters.size());
    for (const NodeId voter : group.voters) {
      const Place& from = nodes_.at(voter);
      const std::uint64_t freed = loads_.Frees(cargo, voter);
      const NodeLoads::Sum after{from.load.replicas - cargo.replicas(), from.load.bytes - freed};
      sources.push_back({.place = &from,
                         .freed = freed,
                         .gain = (scales_.Weigh(from.load) - scales_.Weigh(after)) / from.share});
    }
    return sources;
  }

  // Each pair of voters in one zone costs more than a voter in a leader zone is worth.
  static int ScoreZones(std::span<const Source> voters, const Place* without, const Place& with) {
    int pairs = 0;
    bool leads = with.node->in_leader_zone;
    for (const Source& voter : voters) {
      if (voter.place != without) {
        pairs += voter.place->zone == with.zone ? 1 : 0;
        leads = leads || voter.place->node->in_leader_zone;
      }
    }
    return (leads ? 1 : 0) - 2 * pairs;
  }

  void Consider(const SurveyedGroup& group, const Cargo& cargo, std::span<const Source> voters,
                const Place& to, std::optional<Choice>& best) const {
    const bool begun = !group.learners.empty();
    const auto full =
        std::ranges::count_if(voters, [](auto& one) { return one.place->node->is_full; });
    const std::uint64_t cost = loads_.Costs(cargo, to.node->node);
    const std::uint64_t room =
        to.reserved + (full > 0 ? cost + kSmallBytes : std::max(cost, kSmallBytes) + to.margin);
    if (group.too_large_for == to.node->node || to.node->takes_over ||
        (!begun && room >= to.node->spare.value_or(~std::uint64_t{0}))) {
      return;
    }
    const NodeLoads::Sum after{to.load.replicas + cargo.replicas(), to.load.bytes + cost};
    const double loss = (scales_.Weigh(after) - scales_.Weigh(to.load)) / to.share +
                        (begun ? 0 : scales_.GainNeeded({cargo.replicas(), cost}));
    for (const Source& source : voters) {
      const Place& from = *source.place;
      const bool relieves = from.node->is_full;
      // The group needs its replicas that have space. One large replica may be enough for a full node, and the other
      // full nodes need the same room.
      if (relieves ? !begun && from.leaving >= kSmallBytes : full > 0) {
        continue;
      }
      const Gain gain{.relieves = relieves,
                      .zones = ScoreZones(voters, &from, to) - ScoreZones(voters, &from, from),
                      .frees_data = relieves && source.freed >= kSmallBytes,
                      .balance = source.gain - loss,
                      .follower = group.leader != from.node->node};
      const bool better = relieves ? gain.zones >= 0 || full > std::ssize(voters) / 2
                                   : gain.zones > 0 || (gain.zones == 0 && gain.balance > 0);
      if (better && (!best || gain > best->gain)) {
        best = Choice{
            .move = {.from = from.node->node, .to = to.node->node}, .gain = gain, .cost = cost};
      }
    }
  }

  const GroupTable& table_;
  NodeLoads& loads_;
  const BalanceRound& round_;
  const Scales scales_;
  std::map<NodeId, Place> nodes_;  // Those that run.
  std::vector<Tried> tried_;       // The changes of loads_.
  std::set<PartitionId> taken_;    // The groups that move.
  BalancePlan plan_;
};

}  // namespace

double Imbalance(const Groups& groups, const std::vector<BalancedNode>& nodes) {
  const NodeLoads loads(groups);
  const Scales scales(loads, nodes);
  double sum = 0;
  for (const BalancedNode& node : nodes) {
    sum += scales.Weigh(loads.Of(node.node)) / scales.ShareOf(node.node);
  }
  return sum;
}

BalancePlan PlanReplicaMoves(GroupTable& table, const BalanceRound& round) {
  return round.nodes.size() > round.replicas ? ReplicaPlanner(table, round).Run() : BalancePlan();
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
