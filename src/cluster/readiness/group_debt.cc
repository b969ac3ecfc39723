#include "cluster/readiness/group_debt.h"

#include <algorithm>
#include <vector>

namespace quorate::cluster {
namespace {

std::size_t CountAmong(const std::vector<NodeId>& members, const std::set<NodeId>& nodes) {
  return static_cast<std::size_t>(
      std::ranges::count_if(members, [&nodes](NodeId member) { return nodes.contains(member); }));
}

// With too few nodes for all voters, the spare node of an even number keeps a copy.
Debt FindDebtOfSpare(const SurveyedGroup& group, const Debtor& node, std::size_t voters,
                     std::size_t places) {
  if (voters >= std::min(places, node.replicas)) {
    return Debt::kNone;
  }
  if (group.HasMember(node.self)) {
    return Debt::kEntries;
  }
  const bool has_copy = std::ranges::any_of(group.learners, [&node](NodeId learner) {
    return !node.replaces.contains(learner) && !node.read_replicas.contains(learner);
  });
  return has_copy ? Debt::kNone : Debt::kMembers;
}

}  // namespace

Debt FindDebt(const SurveyedGroup& group, const Debtor& node) {
  const std::size_t lost = CountAmong(group.voters, node.replaces);
  const std::size_t voters = group.voters.size() - lost;
  const bool only_reads = node.read_replicas.contains(node.self);
  if (CountAmong(group.voters, node.alive) <= group.voters.size() / 2) {
    const bool may_recover = voters > group.voters.size() / 2;
    return node.is_new && !only_reads && lost > 0 && may_recover ? Debt::kMembers : Debt::kNone;
  }
  if (std::ranges::count(group.voters, node.self) > 0) {
    // An even number shows a change under way, during which the lost voter still counts.
    return lost > 0 && group.voters.size() % 2 == 0 ? Debt::kMembers : Debt::kEntries;
  }
  if (only_reads) {
    return group.HasMember(node.self) ? Debt::kEntries : Debt::kNone;
  }
  const std::size_t places = node.places + CountAmong(group.voters, node.full);
  if (!node.is_new && lost == 0) {
    const bool is_second_of_two = places == 2 && voters == 1 && group.HasMember(node.self);
    return is_second_of_two ? Debt::kEntries : Debt::kNone;
  }
  return voters < VotersFor(places, node.replicas) ? Debt::kMembers
                                                   : FindDebtOfSpare(group, node, voters, places);
}

}  // namespace quorate::cluster
