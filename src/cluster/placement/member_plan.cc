#include "cluster/placement/member_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <limits>
#include <tuple>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/placement/learner_rounds.h"

namespace quorate::cluster {
namespace {

// Spreads the partitions over the nodes: each node has its own place in the order of each partition.
std::uint64_t Rank(NodeId node, std::uint64_t salt) {
  std::uint64_t mixed =
      (node.value + 1) * 0x9e3779b97f4a7c15ULL ^ (salt + 1) * 0xbf58476d1ce4e5b9ULL;
  mixed ^= mixed >> 31U;
  mixed *= 0x94d049bb133111ebULL;
  return mixed ^ (mixed >> 29U);
}

std::uint64_t SaltOf(const GroupState& group) {
  return (group.family == PartitionId{} ? group.partition : group.family).value;
}

// A node with twice the weight comes first twice as often: the ranks become waiting times of random events.
void SortByRank(std::vector<NodeId>& nodes, std::uint64_t salt, const Weights& weights = {}) {
  std::ranges::sort(nodes, {}, [salt, &weights](NodeId node) {
    const std::uint64_t rank = Rank(node, salt);
    const auto weight = weights.find(node);
    const double chance = std::ldexp(static_cast<double>(rank >> 11U), -53);  // Below 1.
    const double share = weight == weights.end() ? 1 : weight->second;
    const double wait =
        share > 0 ? -std::log1p(-chance) / share : std::numeric_limits<double>::infinity();
    return std::tuple(wait, rank, node);
  });
}

// A node that is not listed has no zone.
std::string ZoneOf(const Zones& zones, NodeId node) {
  const auto found = zones.find(node);
  return found == zones.end() ? std::string() : found->second;
}

std::ptrdiff_t CountInZoneOf(NodeId node, const std::vector<NodeId>& members, const Zones& zones) {
  return std::ranges::count(members, ZoneOf(zones, node),
                            [&zones](NodeId member) { return ZoneOf(zones, member); });
}

// The first of `nodes` that is in a zone with the fewest `members`.
std::optional<NodeId> ChooseByZone(const std::vector<NodeId>& nodes,
                                   const std::vector<NodeId>& members, const Zones& zones) {
  const auto found = std::ranges::min_element(
      nodes, {}, [&](NodeId node) { return CountInZoneOf(node, members, zones); });
  return found == nodes.end() ? std::nullopt : std::optional(*found);
}

bool Has(const std::vector<NodeId>& nodes, ReplicaId replica) {
  return std::ranges::contains(nodes, NodeOf(replica));
}

// The engine continues probing a member whose copy has the last entry, until there is another one.
bool HasTheLog(const consensus::PeerProgress& peer, Lsn last) {
  const bool follows = peer.state == consensus::ProgressState::kReplicate &&
                       peer.matched.value + kEntriesBehindMax >= last.value;
  return peer.recent_active && (follows || peer.matched == last);
}

// To this group a drained node is either as good as any or leaves. A group prefers those that it has.
NodesForReplicas SortOutDrained(const GroupState& group, NodesForReplicas nodes) {
  std::vector<NodeId> drained = std::exchange(nodes.drained, {});
  const std::size_t kept = group.partition == kMetaPartition
                               ? drained.size()
                               : nodes.replicas - std::min(nodes.replicas, nodes.usable.size());
  const auto is_member = [&group](NodeId node) {
    return std::ranges::count(group.members.voters, node, NodeOf) > 0 ||
           std::ranges::count(group.members.learners, node, NodeOf) > 0;
  };
  SortByRank(drained, group.partition.value);
  std::stable_partition(drained.begin(), drained.end(), is_member);
  for (std::size_t i = 0; i < drained.size(); ++i) {
    (i < kept ? nodes.usable : nodes.leaving).push_back(drained[i]);
  }
  return nodes;
}

bool IsActive(const GroupState& group, ReplicaId replica) {
  const auto peer = std::ranges::find(group.progress, replica, &consensus::PeerProgress::id);
  return replica == group.leader || (peer != group.progress.end() && peer->recent_active);
}

// Whether `count` of these nodes can vote so that no zone has most of the votes.
bool CanSpread(const NodesForReplicas& nodes, std::size_t count) {
  std::map<std::string, std::size_t> votes;
  const auto may_vote = [&](NodeId node) {
    return ++votes[ZoneOf(nodes.zones, node)] <= count / 2;
  };
  return static_cast<std::size_t>(std::ranges::count_if(nodes.usable, may_vote)) >= count;
}

// Three votes that survive the loss of a zone are better than five that do not, unless the repositories have five.
std::size_t MetaVotersFor(const NodesForReplicas& nodes) {
  const std::size_t most = VotersFor(nodes.usable.size(), kReplicasMax);
  const bool fewer_are_safer =
      most > nodes.replicas && !CanSpread(nodes, most) && CanSpread(nodes, nodes.replicas);
  return fewer_are_safer ? nodes.replicas : most;
}

struct View {
  NodesForReplicas nodes;
  bool waits = false;  // A move, for members that are away.
};

// While a replica moves, its group sees only the nodes that it is to have.
View ViewOf(const GroupState& group, const NodesForReplicas& nodes) {
  View view{.nodes = SortOutDrained(group, nodes)};
  const std::vector<ReplicaId>& voters = group.members.voters;
  const auto is_usable = [&view](ReplicaId replica) { return Has(view.nodes.usable, replica); };
  const auto is_unwanted = [&view](ReplicaId replica) {
    return Has(view.nodes.gone, replica) || Has(view.nodes.leaving, replica);
  };
  const auto votes = [&voters](NodeId node) { return std::ranges::contains(voters, node, NodeOf); };
  const auto is_other = [&group](ReplicaId voter) { return NodeOf(voter) != group.move->from; };
  if (!group.move || group.partition == kMetaPartition || voters.size() < nodes.replicas ||
      voters.size() > nodes.replicas + 1 ||
      std::ranges::any_of(voters,
                          [&](ReplicaId voter) { return is_other(voter) && is_unwanted(voter); }) ||
      std::ranges::count(view.nodes.usable, group.move->to) == 0 || !votes(group.move->from) ||
      group.move->from == group.move->to || nodes.namesakes.contains(group.move->to) ||
      (votes(group.move->to) && voters.size() == nodes.replicas)) {
    return view;
  }
  // A full voter may be silent, but only while the others are a majority without it (lagging_replicas.h).
  view.waits = !std::ranges::all_of(voters, [&](ReplicaId voter) {
    return !is_other(voter) || Has(nodes.full, voter) ||
           (is_usable(voter) && IsActive(group, voter));
  });
  if (view.waits) {
    return view;
  }
  view.nodes = {.usable = {group.move->to},
                .leaving = {group.move->from},
                .gone = {},
                .replicas = nodes.replicas};
  for (const NodeId node : NodesOf(voters)) {
    if (node != group.move->from && node != group.move->to) {
      view.nodes.usable.push_back(node);
    }
  }
  for (const NodeId node : NodesOf(group.members.learners)) {
    if (node != group.move->to) {
      view.nodes.leaving.push_back(node);  // Of a move that was given up.
    }
  }
  return view;
}

// The nodes on which a repository can have members. A full node keeps its vote. Five voters can also repair themselves while
// one of them is away.
std::size_t CountPlaces(const GroupState& group, const NodesForReplicas& nodes) {
  const std::vector<ReplicaId>& voters = group.members.voters;
  const auto stays_elsewhere = [&](ReplicaId voter) {
    const bool is_away =
        !Has(nodes.usable, voter) && !Has(nodes.leaving, voter) && !Has(nodes.gone, voter);
    return is_away && (voters.size() >= kReplicasMax || Has(nodes.full, voter));
  };
  return nodes.usable.size() +
         static_cast<std::size_t>(std::ranges::count_if(voters, stays_elsewhere));
}

class Planner {
 public:
  Planner(const GroupState& group, const NodesForReplicas& nodes, const Weights& weights)
      : Planner(group, ViewOf(group, nodes), weights) {}

  Planner(const GroupState& group, View view, const Weights& weights)
      : group_(group),
        weights_(weights),
        nodes_(std::move(view.nodes)),
        waits_(view.waits),
        meta_(group.partition == kMetaPartition),
        voters_(meta_ ? MetaVotersFor(nodes_)
                      : VotersFor(CountPlaces(group, nodes_), nodes_.replicas)),
        members_(meta_ ? nodes_.usable.size()
                       : std::min(CountPlaces(group, nodes_), nodes_.replicas)) {
    for (const ReplicaId voter : group.members.voters) {
      (IsUnwanted(voter) ? unwanted_voters_ : good_voters_).push_back(voter);
    }
    for (const ReplicaId learner : group.members.learners) {
      (IsUnwanted(learner) ? unwanted_learners_ : good_learners_).push_back(learner);
    }
  }

  MemberPlan Run() const {
    if (group_.members.joint()) {
      return {.waits_for =
                  "a change of its members needs a majority of both the old and the new voters"};
    }
    if (waits_) {
      return {.waits_for = "an ordered move goes first, and waits for a voter that is down"};
    }
    if (NeedsGoneVoter()) {
      return {.waits_for =
                  "a change of its members needs a majority, and too many voters are down"};
    }
    // A node deletes a removed replica when it returns, and that may be the only other copy.
    const auto needless = std::ranges::find_if(unwanted_learners_, [this](ReplicaId learner) {
      return !MayReturn(learner) || good_voters_.size() >= nodes_.replicas;
    });
    if (needless != unwanted_learners_.end()) {
      return Change({{consensus::ConfChangeKind::kRemove, *needless}});
    }
    // Several groups may have chosen the same room.
    const auto stuck = std::ranges::find_if(good_learners_, [this](ReplicaId learner) {
      return Has(group_.without_room, learner) && !MayVote(learner);
    });
    if (stuck != good_learners_.end() && FreeNode()) {
      return Change({{consensus::ConfChangeKind::kRemove, *stuck}});
    }
    // The catalog is on every node, however many of its members are away.
    if (const std::optional<NodeId> free = FreeNode();
        free && (meta_ || members_ > GoodMembers() || LacksSuccessor())) {
      return Change(
          {{consensus::ConfChangeKind::kAddLearner, NewReplicaId(*free, group_.last.Next())}});
    }
    if (Has(nodes_.leaving, group_.leader) && good_voters_.empty() && good_learners_.empty()) {
      return WaitForRoom();
    }
    if (const std::optional<ReplicaId> sole = FindSoleVoter()) {
      return LeaveVoteTo(*sole);
    }
    const bool leaves = std::ranges::any_of(
        unwanted_voters_, [this](ReplicaId voter) { return Has(nodes_.leaving, voter); });
    if (!leaves && KeepsGoneVoters()) {
      return ReplaceOneGoneVoter();
    }
    if (good_voters_.size() < voters_) {
      return Promote();
    }
    const std::optional<MemberPlan> vote = MoveAbsentVote();
    if (vote && (vote->change || unwanted_voters_.empty())) {
      return *vote;
    }
    if (leaves) {
      if (nodes_.others && WouldLoseVotes()) {
        return {.waits_for =
                    "it would lose votes while another node is down or its disk is almost full. "
                    "Start that node, free space on it, or add a node"};
      }
      return !meta_ && voters_ > 1 && good_voters_.size() > voters_
                 ? ShedVotes(voters_, consensus::ConfChangeKind::kAddLearner)
                 : DropUnwanted(DemoteSurplus());
    }
    // With an even number left, as many may fail as with the one that is gone.
    if (!unwanted_voters_.empty() && good_voters_.size() % 2 == 1) {
      return DropUnwanted({});
    }
    // Full nodes do not delay this, because it may be the only way to free their disks.
    const bool all_run = !nodes_.others || (!nodes_.full.empty() && !nodes_.silent);
    if (!meta_ && all_run && good_voters_.size() >= nodes_.replicas &&
        GoodMembers() > nodes_.replicas) {
      return DropSurplus();
    }
    // The balancer spreads the groups that have no learner for good.
    const bool keeps_learners = meta_ || IsShortOfFive();
    if (const std::optional<MemberPlan> safer = keeps_learners ? SpreadVotes() : std::nullopt) {
      return *safer;
    }
    // Until the others are back. A group that sleeps would stay as it is.
    const bool lacks_voters = nodes_.silent && good_voters_.size() < nodes_.replicas;
    const bool has_surplus = nodes_.others && !meta_ && GoodMembers() > nodes_.replicas;
    return {.change = std::nullopt,
            .complete = GoodMembers() >= members_ && !lacks_voters && !has_surplus};
  }

 private:
  using Steps = std::vector<consensus::ConfChange::Single>;

  bool IsUnwanted(ReplicaId replica) const {
    return Has(nodes_.gone, replica) || Has(nodes_.leaving, replica);
  }
  bool MayReturn(ReplicaId replica) const {
    return Has(nodes_.gone, replica) && Has(nodes_.may_return, replica);
  }
  bool IsShortOfFive() const { return voters_ >= kDefaultReplicas && voters_ < nodes_.replicas; }
  std::size_t GoodMembers() const { return good_voters_.size() + good_learners_.size(); }

  static MemberPlan Change(Steps steps) {
    return {.change = consensus::ConfChange{.changes = std::move(steps), .context = {}}};
  }

  MemberPlan WaitForRoom() const {
    if (!nodes_.namesakes.empty()) {
      return {.waits_for =
                  "no other node can take its replica. Finish the takeover that `quorate cluster "
                  "status` names, add a node, or free space on one"};
    }
    return {.waits_for =
                "no other node has room for its replica. Add a node, or free space on one"};
  }

  MemberPlan WaitForLog(const std::vector<ReplicaId>& members) const {
    const auto late = std::ranges::find_if(
        members, [this](ReplicaId one) { return one != group_.leader && !MayVote(one); });
    if (late == members.end()) {
      return {};
    }
    if (Has(group_.without_room, *late)) {
      return WaitForRoom();
    }
    return {.waits_for =
                fmt::format("the replica on node {} {}", NodeOf(*late).value,
                            Has(nodes_.usable, *late)
                                ? "waits for its copy, or is catching up"
                                : "is behind, and that node is down or its disk is almost full")};
  }

  // The node has the name of another id, which is no member of this group.
  bool TakesOverElsewhere(NodeId node) const {
    const auto formers = nodes_.namesakes.find(node);
    const auto is_former = [&formers](ReplicaId member) { return Has(formers->second, member); };
    return !meta_ && formers != nodes_.namesakes.end() &&
           std::ranges::none_of(group_.members.voters, is_former) &&
           std::ranges::none_of(group_.members.learners, is_former);
  }

  // A replica that may be given up again is better than none, but not better than one on a node that leaves.
  void LeaveOutTakeovers(std::vector<NodeId>& free) const {
    const auto is_busy = [this](NodeId node) { return TakesOverElsewhere(node); };
    const auto leaves = [this](ReplicaId voter) { return Has(nodes_.leaving, voter); };
    const auto leaving = static_cast<std::size_t>(std::ranges::count_if(unwanted_voters_, leaves));
    if (GoodMembers() + leaving >= members_ || !std::ranges::all_of(free, is_busy)) {
      std::erase_if(free, is_busy);
    }
  }

  std::optional<NodeId> FreeNode() const {
    std::vector<NodeId> free = nodes_.usable;
    std::erase_if(free, [this](NodeId node) {
      const auto weight = weights_.find(node);
      const bool fits = meta_ || weight == weights_.end() || weight->second > 0;
      return !fits || std::ranges::count(group_.without_room, node) > 0 ||
             std::ranges::count(good_voters_, node, NodeOf) > 0 ||
             std::ranges::count(good_learners_, node, NodeOf) > 0;
    });
    LeaveOutTakeovers(free);
    SortByRank(free, SaltOf(group_), weights_);
    std::vector<NodeId> members = NodesOf(good_voters_);
    for (const ReplicaId learner : good_learners_) {
      members.push_back(NodeOf(learner));
    }
    return ChooseByZone(free, members, nodes_.zones);
  }

  bool MayVote(ReplicaId learner) const {
    const auto peer = std::ranges::find(group_.progress, learner, &consensus::PeerProgress::id);
    return peer != group_.progress.end() &&
           (HasTheLog(*peer, group_.last) ||
            (peer->recent_active && std::ranges::count(group_.keep_up, learner) > 0));
  }

  // All at once: with an even number of voters in between, one lost node could stop the group.
  MemberPlan Promote() const {
    // A group gets three voters first, which must not wait for the copies of two more.
    const bool lacks_three = !meta_ && good_voters_.size() < kDefaultReplicas &&
                             group_.members.voters.size() <= kDefaultReplicas;
    const std::size_t missing =
        (lacks_three ? std::min(voters_, kDefaultReplicas) : voters_) - good_voters_.size();
    Steps steps;
    for (const ReplicaId learner : good_learners_) {
      if (steps.size() < missing && MayVote(learner)) {
        steps.push_back({consensus::ConfChangeKind::kAddVoter, learner});
      }
    }
    if (steps.size() < missing) {
      return good_learners_.size() < missing ? WaitForRoom() : WaitForLog(good_learners_);
    }
    const bool needs_successor =
        Has(nodes_.leaving, group_.leader) && !ChooseNextLeader(group_, group_.may_lead);
    return needs_successor ? PromoteSuccessors(std::move(steps)) : DropUnwanted(std::move(steps));
  }

  // In a small cluster, a learner that is away must not keep a node that runs from taking the vote of one that leaves.
  bool LacksSuccessor() const {
    const auto runs = [this](ReplicaId learner) { return Has(nodes_.usable, learner); };
    const auto leaves = [this](ReplicaId voter) { return Has(nodes_.leaving, voter); };
    return nodes_.usable.size() < nodes_.replicas &&
           std::ranges::any_of(unwanted_voters_, leaves) &&
           std::ssize(good_voters_) + std::ranges::count_if(good_learners_, runs) <
               static_cast<std::ptrdiff_t>(voters_);
  }

  // Whether the group would have fewer votes without the nodes that leave, although others may be back soon.
  bool WouldLoseVotes() const { return good_voters_.size() > voters_ || IsShortOfFive(); }

  // A change stays in the log until a majority has it. This one would take effect just when a voter that it drops is back.
  bool NeedsGoneVoter() const {
    const std::vector<ReplicaId>& voters = group_.members.voters;
    const auto is_gone = [this](ReplicaId voter) { return Has(nodes_.gone, voter); };
    return 2 * std::ranges::count_if(voters, is_gone) >= std::ssize(voters) && MayAnyReturn();
  }

  bool MayAnyReturn() const {
    return std::ranges::any_of(unwanted_voters_,
                               [this](ReplicaId voter) { return MayReturn(voter); });
  }

  // Three of five could drop the other two. But writes would then be on two disks, and a zone that returns would have to
  // copy everything.
  bool KeepsGoneVoters() const {
    return group_.members.voters.size() == nodes_.replicas && unwanted_voters_.size() > 1 &&
           good_voters_.size() > unwanted_voters_.size() && MayAnyReturn();
  }

  // One at a time, because too few nodes may be free for all. A removed one goes first.
  MemberPlan ReplaceOneGoneVoter() const {
    if (good_learners_.empty() || !MayVote(good_learners_.front())) {
      return {.complete = good_learners_.empty() && GoodMembers() >= members_};
    }
    const auto may_return = [this](ReplicaId voter) { return MayReturn(voter); };
    return Change(
        {{consensus::ConfChangeKind::kAddVoter, good_learners_.front()},
         {consensus::ConfChangeKind::kRemove, std::ranges::min(unwanted_voters_, {}, may_return)}});
  }

  // The leader leaves, and only a learner can take over. One learner waits for the leader's vote, unless it is the only one.
  MemberPlan PromoteSuccessors(Steps promotions) const {
    const auto may_lead = [this](ReplicaId replica) { return Has(group_.may_lead, replica); };
    if (may_lead(group_.leader) &&
        std::ranges::none_of(promotions, may_lead, &consensus::ConfChange::Single::replica)) {
      return {.waits_for = "no other member is fit to lead, so a successor would hand it back"};
    }
    if (promotions.size() == 1) {
      return Change(std::move(promotions));
    }
    promotions.pop_back();
    return DropUnwantedFollowers(std::move(promotions));
  }

  // One vote at a time goes from an absent member to one that runs and has the log.
  std::optional<MemberPlan> MoveAbsentVote() const {
    const auto is_absent = [this](ReplicaId replica) { return Has(nodes_.absent, replica); };
    const auto voter = std::ranges::find_if(good_voters_, is_absent);
    if (voter == good_voters_.end() || std::ranges::all_of(good_learners_, is_absent)) {
      return std::nullopt;
    }
    for (const ReplicaId learner : good_learners_) {
      if (!is_absent(learner) && MayVote(learner)) {
        return Change({{consensus::ConfChangeKind::kAddVoter, learner},
                       {consensus::ConfChangeKind::kAddLearner, *voter}});
      }
    }
    return MemberPlan();  // It is not complete until then.
  }

  // The member that should be the only voter, and is not. A voter on another node may belong to a larger cluster than
  // this node knows of.
  std::optional<ReplicaId> FindSoleVoter() const {
    const auto is_usable = [this](ReplicaId voter) { return Has(nodes_.usable, voter); };
    if (meta_ || voters_ != 1 || !nodes_.leaving.empty() ||
        !std::ranges::all_of(good_voters_, is_usable) ||
        (nodes_.others && !unwanted_voters_.empty())) {
      return std::nullopt;
    }
    for (const std::vector<ReplicaId>* members : {&good_voters_, &good_learners_}) {
      const auto sole = std::ranges::find(*members, nodes_.sole_voter, NodeOf);
      if (sole != members->end() && is_usable(*sole) &&
          group_.members.voters != std::vector{*sole}) {
        return *sole;
      }
    }
    return std::nullopt;
  }

  // It votes, then it leads, and then the others lose their votes.
  MemberPlan LeaveVoteTo(ReplicaId sole) const {
    if (!group_.members.IsVoter(sole)) {
      return MayVote(sole) ? Change({{consensus::ConfChangeKind::kAddVoter, sole}}) : MemberPlan();
    }
    return sole == group_.leader ? DropUnwanted(DemoteSurplus()) : MemberPlan{.hand_over = true};
  }

  // The votes on retiring nodes, then those that one zone has too many, then the lack of one in a leader zone.
  // Lower is better.
  std::pair<std::size_t, std::size_t> RiskOf(const std::vector<ReplicaId>& voters) const {
    std::size_t retiring = 0;
    std::size_t most = voters.size() / 2;
    std::map<std::string, std::size_t> votes;
    for (const ReplicaId voter : voters) {
      retiring += Has(nodes_.retiring, voter) ? 1 : 0;
      most = std::max(most, ++votes[ZoneOf(nodes_.zones, NodeOf(voter))]);
    }
    const auto leads = [this](ReplicaId voter) { return Has(nodes_.in_leader_zones, voter); };
    return {retiring,
            2 * (most - voters.size() / 2) + (std::ranges::any_of(voters, leads) ? 0 : 1)};
  }

  // Each exchange of a vote lowers the risk, so they end. Nothing: none does.
  std::optional<MemberPlan> SpreadVotes() const {
    if (good_voters_.size() > voters_ && nodes_.usable.size() >= kReplicasMax && !nodes_.others &&
        nodes_.absent.empty()) {
      return Change(DemoteSurplus());
    }
    std::optional<MemberPlan> plan;
    auto lowest = RiskOf(good_voters_);
    for (const ReplicaId voter : VotersToLose()) {
      for (const ReplicaId learner : good_learners_) {
        std::vector<ReplicaId> after = good_voters_;
        std::ranges::replace(after, voter, learner);
        if (!Has(nodes_.usable, learner) || RiskOf(after) >= lowest) {
          continue;
        }
        // A voter that is away protects no zone. Until it is back or replaced, those that have proved to run keep their votes.
        const auto runs = [this](ReplicaId one) { return Has(nodes_.usable, one); };
        if (RiskOf(after).first == RiskOf(good_voters_).first &&
            !std::ranges::all_of(after, runs)) {
          continue;
        }
        if (MayVote(learner)) {
          lowest = RiskOf(after);
          plan = Change({{consensus::ConfChangeKind::kAddVoter, learner},
                         {consensus::ConfChangeKind::kAddLearner, FindAwayInPlaceOf(voter)}});
        } else if (!plan) {
          plan = MemberPlan();  // It is not complete until the learner has the log.
        }
      }
    }
    return plan;
  }

  // A retiring node that runs is worth more than one that is away, so that one loses its vote first.
  ReplicaId FindAwayInPlaceOf(ReplicaId voter) const {
    const auto runs = [this](ReplicaId one) { return Has(nodes_.usable, one); };
    const std::vector<ReplicaId> voters = VotersToLose();
    const auto away = std::ranges::find_if_not(voters, runs);
    return runs(voter) && away != voters.end() ? *away : voter;
  }

  // What a move that was given up, or a lower number of replicas, has left.
  MemberPlan DropSurplus() const {
    if (!good_learners_.empty()) {
      return Change({{consensus::ConfChangeKind::kRemove, good_learners_.front()}});
    }
    return ShedVotes(nodes_.replicas, consensus::ConfChangeKind::kRemove);
  }

  // Removes or demotes all voters but `count`, once those have the log.
  MemberPlan ShedVotes(std::size_t count, consensus::ConfChangeKind kind) const {
    Steps steps;
    std::vector<ReplicaId> staying = good_voters_;
    while (staying.size() > count) {
      steps.push_back({kind, ChooseSurplus(staying)});
      std::erase(staying, steps.back().replica);
    }
    const auto is_current = [this](ReplicaId voter) {
      return voter == group_.leader || MayVote(voter);
    };
    return std::ranges::all_of(staying, is_current) ? DropUnwanted(std::move(steps))
                                                    : WaitForLog(staying);
  }

  // A follower in the zone with most voters, if possible one that is full or lags. One that is both would never catch
  // up, so it goes whatever its zone. So does a node whose takeover can be undone. The rank spreads the relief over the nodes.
  ReplicaId ChooseSurplus(const std::vector<ReplicaId>& voters) const {
    const std::vector<NodeId> members = NodesOf(voters);
    return std::ranges::max(voters, {}, [&](ReplicaId voter) {
      const bool is_full = Has(nodes_.full, voter);
      return std::tuple(voter != group_.leader, is_full && !MayVote(voter),
                        nodes_.namesakes.contains(NodeOf(voter)),
                        CountInZoneOf(NodeOf(voter), members, nodes_.zones), is_full,
                        !MayVote(voter), Rank(NodeOf(voter), SaltOf(group_)));
    });
  }

  // Those that are away first, and never the leader.
  std::vector<ReplicaId> VotersToLose() const {
    std::vector<ReplicaId> voters = good_voters_;
    std::erase(voters, group_.leader);
    std::stable_partition(voters.begin(), voters.end(),
                          [this](ReplicaId voter) { return !IsActive(group_, voter); });
    return voters;
  }

  Steps DemoteSurplus() const {
    Steps steps;
    for (const ReplicaId voter : VotersToLose()) {
      if (good_voters_.size() - steps.size() > voters_) {
        steps.push_back({consensus::ConfChangeKind::kAddLearner, voter});
      }
    }
    return steps;
  }

  // Those that leave go in the same change in which others take their votes.
  MemberPlan DropUnwanted(Steps steps) const {
    if (Has(nodes_.leaving, group_.leader)) {
      return {.hand_over = true};  // A leader cannot remove itself. The next one makes the change.
    }
    return DropUnwantedFollowers(std::move(steps));
  }

  MemberPlan DropUnwantedFollowers(Steps steps) const {
    for (const ReplicaId voter : unwanted_voters_) {
      if (voter != group_.leader) {
        const bool keeps_copy = MayReturn(voter) && voters_ < nodes_.replicas;
        steps.push_back({keeps_copy ? consensus::ConfChangeKind::kAddLearner
                                    : consensus::ConfChangeKind::kRemove,
                         voter});
      }
    }
    return Change(std::move(steps));
  }

  const GroupState& group_;
  const Weights& weights_;
  const NodesForReplicas nodes_;
  const bool waits_;
  const bool meta_;
  const std::size_t voters_;
  const std::size_t members_;
  std::vector<ReplicaId> good_voters_;
  std::vector<ReplicaId> unwanted_voters_;
  std::vector<ReplicaId> good_learners_;
  std::vector<ReplicaId> unwanted_learners_;
};

}  // namespace

MemberPlan PlanMembers(const GroupState& group, const NodesForReplicas& nodes,
                       const Weights& weights) {
  return Planner(group, nodes, weights).Run();
}

std::optional<ReplicaId> ChooseNextLeader(const GroupState& group,
                                          const std::vector<NodeId>& may_lead, ReplicaId asked) {
  std::optional<ReplicaId> next;
  std::pair<bool, Lsn> best;
  for (const consensus::PeerProgress& peer : group.progress) {
    const bool fit = peer.id != group.leader && !peer.learner && Has(may_lead, peer.id) &&
                     HasTheLog(peer, group.last);
    const std::pair rank(peer.id != asked, peer.matched);
    if (fit && (!next || rank > best)) {
      next = peer.id;
      best = rank;
    }
  }
  return next;
}

NodeId DrawNode(std::vector<NodeId> nodes, std::uint64_t salt, const Weights& weights) {
  SortByRank(nodes, salt, weights);
  return nodes.front();
}

std::vector<ReplicaId> ChooseFirstMembers(std::size_t count, NodeId self,
                                          std::vector<NodeId> others, std::vector<NodeId> away,
                                          std::uint64_t salt, const Zones& zones,
                                          const Weights& weights,
                                          const std::vector<NodeId>& in_leader_zones) {
  std::vector<NodeId> nodes = {self};
  if (others.size() + away.size() + 1 >= count) {
    SortByRank(others, salt, weights);
    SortByRank(away, salt);
    if (const auto leader = std::ranges::find_first_of(others, in_leader_zones);
        leader != others.end() && std::ranges::count(in_leader_zones, self) == 0) {
      nodes.push_back(*leader);
      others.erase(leader);
    }
    while (nodes.size() < count) {
      std::vector<NodeId>& choice = others.empty() ? away : others;
      const NodeId next = *ChooseByZone(choice, nodes, zones);
      std::erase(choice, next);
      nodes.push_back(next);
    }
  }
  std::vector<ReplicaId> members;
  std::ranges::transform(nodes, std::back_inserter(members), FirstReplicaId);
  std::ranges::sort(members);
  return members;
}

}  // namespace quorate::cluster
