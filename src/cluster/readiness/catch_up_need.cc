#include "cluster/readiness/catch_up_need.h"

#include <algorithm>
#include <vector>

namespace quorate::cluster {
namespace {

std::size_t CountAmong(const std::vector<NodeId>& members, const std::set<NodeId>& nodes) {
  return static_cast<std::size_t>(
      std::ranges::count_if(members, [&nodes](NodeId member) { return nodes.contains(member); }));
}

// With too few nodes for all voters, the spare node of an even number keeps a copy.
CatchUpNeed FindNeedOfSpare(const SurveyedGroup& group, const StartedNode& node, std::size_t voters,
                            std::size_t places) {
  if (voters >= std::min(places, node.replicas)) {
    return CatchUpNeed::kNone;
  }
  if (group.HasMember(node.self)) {
    return CatchUpNeed::kEntries;
  }
  const bool has_copy = std::ranges::any_of(group.learners, [&node](NodeId learner) {
    return !node.replaces.contains(learner) && !node.read_replicas.contains(learner);
  });
  return has_copy ? CatchUpNeed::kNone : CatchUpNeed::kMembers;
}

}  // namespace

CatchUpNeed FindCatchUpNeed(const SurveyedGroup& group, const StartedNode& node) {
  const std::size_t lost = CountAmong(group.voters, node.replaces);
  const std::size_t voters = group.voters.size() - lost;
  const bool only_reads = node.read_replicas.contains(node.self);
  if (CountAmong(group.voters, node.alive) <= group.voters.size() / 2) {
    const bool may_recover = voters > group.voters.size() / 2;
    return node.is_new && !only_reads && lost > 0 && may_recover ? CatchUpNeed::kMembers
                                                                 : CatchUpNeed::kNone;
  }
  if (std::ranges::count(group.voters, node.self) > 0) {
    // An even number shows a change under way, during which the lost voter still counts.
    return lost > 0 && group.voters.size() % 2 == 0 ? CatchUpNeed::kMembers : CatchUpNeed::kEntries;
  }
  if (only_reads) {
    return group.HasMember(node.self) ? CatchUpNeed::kEntries : CatchUpNeed::kNone;
  }
  const std::size_t places = node.places + CountAmong(group.voters, node.full);
  if (!node.is_new && lost == 0) {
    const bool is_second_of_two = places == 2 && voters == 1 && group.HasMember(node.self);
    return is_second_of_two ? CatchUpNeed::kEntries : CatchUpNeed::kNone;
  }
  return voters < VotersFor(places, node.replicas) ? CatchUpNeed::kMembers
                                                   : FindNeedOfSpare(group, node, voters, places);
}

}  // namespace quorate::cluster
