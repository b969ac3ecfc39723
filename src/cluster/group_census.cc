#include "cluster/group_census.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "consensus/conf_state.h"
#include "txn/snapshot.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kGroupsExaminedAtOnce = 10'000;
constexpr std::size_t kGroupsRereadAtOnce = 20;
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
  const MutexLock lock(mutex_);
  const auto next = deps_.catalog.ListPartitionsAfter(reread_up_to_, kGroupsRereadAtOnce);
  reread_up_to_ = next.size() < kGroupsRereadAtOnce ? PartitionId{} : next.back();
  due_.insert(next.begin(), next.end());
  Advance();
}

std::map<NodeId, std::size_t> GroupCensus::CountVoters() {
  const MutexLock lock(mutex_);
  return voters_;
}

bool GroupCensus::Advance() {
  ReadJournals();
  for (std::size_t i = 0; i < kGroupsExaminedAtOnce && !due_.empty(); ++i) {
    Examine(due_.extract(due_.begin()).value());
  }
  return due_.empty();
}

void GroupCensus::ReadJournals() {
  auto records =
      deps_.catalog.ListChangedAfter(std::exchange(catalog_seen_, deps_.catalog.position()));
  auto replicas = deps_.replica_changes.ListAfter(
      std::exchange(replicas_seen_, deps_.replica_changes.newest()));
  if (records && replicas) {
    due_.merge(*records);
    due_.merge(*replicas);
    return;
  }
  // This is the first call, or a journal has overflowed.
  regular_.clear();
  by_members_.clear();
  voters_.clear();
  irregular_.clear();
  const auto all = deps_.catalog.ListPartitionsAfter({}, std::numeric_limits<std::size_t>::max());
  due_.insert(all.begin(), all.end());
}

void GroupCensus::Examine(PartitionId partition) {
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
  const std::optional<CatalogRecord> record = deps_.catalog.Find(partition);
  if (!record || record->state != CatalogRecord::State::kReady) {
    return;
  }
  if (const Members expected = FindExpected(*record); IsRegular(partition, expected)) {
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

bool GroupCensus::IsRegular(PartitionId partition, const Members& expected) const {
  const StorageId storage_id = deps_.records.StoredAs(partition);
  const Result<log::Member> stored = deps_.logs.FindMember(storage_id);
  if (!stored) {
    return stored.error().code() == Code::kNotFound && !expected.Contains(self());
  }
  const Result<consensus::ConfState> conf = consensus::ConfState::Decode(stored->conf_state);
  return conf && conf->voters_outgoing.empty() && expected.Contains(self()) &&
         ToCensusMembers(conf->voters, conf->learners) == expected &&
         txn::Snapshot::Take(storage_id, deps_.store);
}

std::optional<std::set<PartitionId>> GroupCensus::ListIrregular(Lsn position) {
  const MutexLock lock(mutex_);
  if (!Advance() || irregular_.size() > kIrregularGroupsSentMax) {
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
    if (!query.only_here && !members.Contains(self())) {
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
  MutexLock lock(mutex_);
  while (!Advance()) {  // Only after a start. The calls of other nodes must not wait for all of it.
    lock.Unlock();
    lock.Lock();
  }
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
    if (count > 0 && (!query.only_here || members.Contains(self()))) {
      division.counted.push_back({.members = members,
                                  .first = *std::ranges::find_if_not(groups, is_single),
                                  .count = count});
    }
  }
  return division;
}

}  // namespace quorate::cluster
