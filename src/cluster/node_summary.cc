// The status at a cost that depends on the open and the irregular groups (group_census.h), and not on all of them.
#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "cluster/cluster_admin.h"
#include "cluster/internal/node_impl.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/status_summary.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

std::set<PartitionId> ListRunningGroups(const PartitionRegistry& registry) {
  std::set<PartitionId> groups = {kMetaPartition};
  for (const std::shared_ptr<Partition>& open : registry.List()) {
    groups.insert(open->id());
  }
  return groups;
}

void AddReportedGroups(const NodeReport& report, std::set<PartitionId>& groups) {
  for (const GroupReport& group : report.groups) {
    groups.insert(group.partition);
  }
  for (const TransferDescription& copy : report.copies) {
    groups.insert(copy.partition);
  }
  groups.insert(report.fenced.begin(), report.fenced.end());
  if (report.findings) {
    groups.insert(report.findings->damaged.begin(), report.findings->damaged.end());
  }
}

// Returns GroupCensus::Query::others_at. Nodes without a report have no part in the status.
std::optional<Lsn> AddIrregularGroups(internal::Answers& answers, const NodeReports& reports,
                                      Lsn position, std::set<PartitionId>& groups) {
  for (auto& [node, answer] : answers) {
    if (!reports.contains(node)) {
      continue;
    }
    const auto irregular = internal::ParseResponse<proto::IrregularGroups>(answer.get());
    if (!irregular) {
      return std::nullopt;
    }
    for (const std::uint64_t partition : irregular->partitions()) {
      groups.insert(PartitionId{partition});
    }
    position = std::min(position, Lsn{irregular->catalog()});
  }
  return position;
}

}  // namespace

// As DescribeClosed() does it on the members. If none of them answers, the members are unknown.
PartitionDescription Node::Impl::DescribeSleeping(const GroupCensus::Members& members,
                                                  const NodeReports& reports) const {
  const bool is_here = members.Contains(id());
  PartitionDescription description{
      .id = {}, .fenced = !is_here && !meta_->has_others(), .sleeps = true};
  const auto is_member = [&members](const auto& report) { return members.Contains(report.first); };
  if (!members.voters.empty() && (is_here || std::ranges::any_of(reports, is_member))) {
    description.leader = members.voters.front();
    description.voters = members.voters;
    description.learners = members.learners;
  }
  return description;
}

std::vector<PartitionDescription> Node::Impl::DescribeDivided(GroupCensus::Query query,
                                                              const NodeReports& reports) const {
  query.single.merge(ListRunningGroups(registry_));
  const GroupCensus::Division division = census_->Divide(std::move(query));
  std::vector<PartitionDescription> partitions =
      DescribeEach({division.single.begin(), division.single.end()});
  for (const GroupCensus::Counted& counted : division.counted) {
    PartitionDescription& alike =
        partitions.emplace_back(DescribeSleeping(counted.members, reports));
    alike.id = counted.first;
    alike.repositories = {catalog_->FindName(counted.first).value_or("")};
    alike.count = counted.count;
  }
  std::ranges::sort(partitions, {}, &PartitionDescription::id);
  return partitions;
}

ClusterDescription Node::Impl::SummarizeLocally() const {
  ClusterDescription cluster = BeginDescription();
  const std::vector<PartitionId> damaged = repositories_->ListDamaged();
  cluster.partitions =
      DescribeDivided({.single = {damaged.begin(), damaged.end()}, .only_here = true}, {});
  std::erase_if(cluster.partitions,
                [](const PartitionDescription& one) { return one.voters.empty(); });
  AddReports({{id(), Report()}}, cluster);
  for (NodeDescription& node : cluster.nodes) {
    if (node.id != id()) {
      node.problems = {};
      node.handicaps = {};
      node.links = {};
      node.unanswered = {};
    }
  }
  return cluster;
}

Result<ClusterDescription> Node::Impl::SummarizeCluster(std::size_t listed) const {
  ClusterDescription cluster = BeginDescription();
  GroupCensus::Query query{.listed = listed};
  const std::vector<NodeId> peers = ListLivePeers();
  const Lsn position = catalog_->position();
  internal::Answers irregular;
  if (others_ != nullptr) {
    proto::IrregularGroups request;
    request.set_catalog(position.value);
    irregular = internal::CallAll(*others_->links(), peers, internal::kListIrregularGroups,
                                  request.SerializeAsString(), kStatusTimeout);
    for (const auto& [partition, order] : others_->services().orders().List()) {
      query.single.insert(partition);
    }
  }
  NodeReports reports = GatherReports(peers);
  for (const auto& [node, report] : reports) {
    AddReportedGroups(report, query.single);
  }
  query.others_at = AddIrregularGroups(irregular, reports, position, query.single);
  query.kind_of = [&](const GroupCensus::Members& members) {
    PartitionDescription description = DescribeSleeping(members, reports);
    AddReplicas(cluster, description);
    return KindOfCondition(description);
  };
  cluster.partitions = DescribeDivided(std::move(query), reports);
  QUORATE_TRY(FinishDescription(reports, cluster));
  MergeAlike(listed, cluster);
  return cluster;
}

Result<std::string> Node::Impl::AnswerIrregularGroups(Lsn position) const {
  proto::IrregularGroups answer;
  answer.set_catalog(catalog_->position().value);
  std::set<PartitionId> groups = ListRunningGroups(registry_);
  std::optional<std::set<PartitionId>> irregular = census_->ListIrregular(position);
  if (!irregular) {
    return Error(Code::kUnavailable, "the irregular groups cannot be listed now");
  }
  groups.merge(*irregular);
  internal::AddIds(groups, answer.mutable_partitions());
  return answer.SerializeAsString();
}

Result<ClusterDescription> ClusterAdmin::SummarizeCluster(std::size_t listed) const {
  return impl_->SummarizeCluster(listed);
}

ClusterDescription ClusterAdmin::SummarizeLocally() const {
  return impl_->SummarizeLocally();
}

}  // namespace quorate::cluster
