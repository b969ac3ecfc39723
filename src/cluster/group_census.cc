#include "cluster/group_census.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/common/replica_ids.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kGroupsRereadPerSecond = 20;  // On average.
constexpr std::size_t kIrregularGroupsSentMax = 100'000;

GroupCensus::Members ToCensusMembers(const std::vector<ReplicaId>& voters,
                                     const std::vector<ReplicaId>& learners) {
  GroupCensus::Members members{.voters = NodesOf(voters), .learners = NodesOf(learners)};
  std::ranges::sort(members.voters);
  std::ranges::sort(members.learners);
  return members;
}

}  // namespace

bool GroupCensus::Members::Contains(NodeId node) const {
  return std::ranges::binary_search(voters, node) || std::ranges::binary_search(learners, node);
}

void GroupCensus::Poll() {
  deps_.scanner.RepeatPass(subscription_,
                           std::chrono::seconds(deps_.catalog.size() / kGroupsRereadPerSecond));
  deps_.scanner.Continue(subscription_);
}

std::map<NodeId, std::size_t> GroupCensus::CountVoters() {
  const MutexLock lock(mutex_);
  return voters_;
}

void GroupCensus::Examine(const ScannedReplica& replica) {
  const PartitionId partition = replica.partition;
  const MutexLock lock(mutex_);
  irregular_.erase(partition);
  if (const auto before = regular_.extract(partition)) {
    for (const NodeId node : before.mapped()->first.voters) {
      --voters_.at(node);
    }
    before.mapped()->second.erase(partition);
    if (before.mapped()->second.empty()) {
      by_members_.erase(before.mapped());
    }
  }
  if (!replica.is_ready()) {
    return;
  }
  if (const Members expected = FindExpected(*replica.record); IsRegular(replica, expected)) {
    const auto alike = by_members_.try_emplace(expected).first;
    alike->second.insert(partition);
    regular_.emplace(partition, alike);
    for (const NodeId node : expected.voters) {
      ++voters_[node];
    }
  } else {
    irregular_.insert(partition);
  }
}

GroupCensus::Members GroupCensus::FindExpected(const CatalogRecord& record) const {
  if (const auto descriptor =
          deps_.descriptors == nullptr ? std::nullopt : deps_.descriptors->Find(record.partition)) {
    return ToCensusMembers(descriptor->voters, descriptor->learners);
  }
  return record.first_members.empty() ? Members{.voters = {NodeId{1}}}
                                      : ToCensusMembers(record.first_members, {});
}

bool GroupCensus::IsRegular(const ScannedReplica& replica, const Members& expected) const {
  if (!replica.is_here()) {
    return !expected.Contains(deps_.self);
  }
  const Result<consensus::ConfState>& conf = replica.members;
  return conf && conf->voters_outgoing.empty() && expected.Contains(deps_.self) &&
         ToCensusMembers(conf->voters, conf->learners) == expected && replica.snapshot;
}

std::optional<std::set<PartitionId>> GroupCensus::ListIrregular(Lsn position) {
  const bool is_complete = deps_.scanner.CatchUp(subscription_);
  const MutexLock lock(mutex_);
  if (!is_complete || irregular_.size() > kIrregularGroupsSentMax) {
    return std::nullopt;
  }
  std::optional<std::set<PartitionId>> groups = deps_.catalog.ListChangedAfter(position);
  if (groups) {
    groups->insert(irregular_.begin(), irregular_.end());
  }
  return groups;
}

void GroupCensus::AddUncounted(Query& query) const {
  query.single.insert(irregular_.begin(), irregular_.end());
  // A node whose catalog is older has compared these groups with other members.
  if (auto changed =
          query.others_at ? deps_.catalog.ListChangedAfter(*query.others_at) : std::nullopt) {
    query.single.merge(*changed);
    return;
  }
  for (const auto& [members, groups] : by_members_) {
    if (!query.only_here && !members.Contains(deps_.self)) {
      query.single.insert(groups.begin(), groups.end());
    }
  }
}

void GroupCensus::AddFirstOfEachKind(Query& query) const {
  std::map<unsigned, std::set<PartitionId>> first_by_kind;
  for (const auto& [members, groups] : by_members_) {
    std::set<PartitionId>& first = first_by_kind[query.kind_of(members)];
    for (const PartitionId group : groups) {
      if (query.single.contains(group)) {
        continue;  // It may be of another kind.
      }
      first.insert(group);
      if (first.size() > query.listed && first.extract(std::prev(first.end())).value() == group) {
        break;
      }
    }
  }
  for (auto& [kind, first] : first_by_kind) {
    query.single.merge(first);
  }
}

GroupCensus::Division GroupCensus::Divide(Query query) {
  while (!deps_.scanner.CatchUp(subscription_)) {  // It takes several steps only after a start.
  }
  const MutexLock lock(mutex_);
  AddUncounted(query);
  AddFirstOfEachKind(query);
  Division division{.single = std::move(query.single)};
  std::map<Members, std::size_t> singles;
  for (const PartitionId group : division.single) {
    if (const auto found = regular_.find(group); found != regular_.end()) {
      ++singles[found->second->first];
    }
  }
  const auto is_single = [&division](PartitionId group) { return division.single.contains(group); };
  for (const auto& [members, groups] : by_members_) {
    const auto apart = singles.find(members);
    const std::size_t count = groups.size() - (apart == singles.end() ? 0 : apart->second);
    if (count > 0 && (!query.only_here || members.Contains(deps_.self))) {
      division.counted.push_back({.members = members,
                                  .first = *std::ranges::find_if_not(groups, is_single),
                                  .count = count});
    }
  }
  return division;
}

}  // namespace quorate::cluster
