#include "cluster/partition/group_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kGroupSurveyTimeout(10);

bool Has(const std::vector<NodeId>& nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

// "1, 2 and 3", or "none".
std::string ListOf(std::vector<NodeId> nodes) {
  std::ranges::sort(nodes);
  std::string text;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    text += i == 0 ? "" : (i + 1 == nodes.size() ? " and " : ", ");
    text += std::to_string(nodes[i].value);
  }
  return text.empty() ? "none" : text;
}

// Names no voters: after a recovery, the catalog knows only those with which a lost repository began.
Error NoReplicaAnswers(const std::string& name) {
  return {
      Code::kConflict,
      fmt::format("repository {0} has no majority: none of its replicas answers. Start the nodes "
                  "that are down. If it is lost for good, run `quorate repo delete {0} --force`: "
                  "replicas that are only cut off then accept pushes which are lost",
                  name)};
}

SurveyedGroup ReportOpen(Partition& partition) {
  const auto status = partition.transactions().status();
  const txn::TransactionManager::Members members = partition.transactions().members();
  const consensus::ConfState conf = partition.DescribeGroup().members;
  const bool runs = !conf.voters.empty();
  return {.partition = partition.id(),
          .voters = runs ? DecidingNodes(conf) : NodesOf(members.voters),
          .learners = NodesOf(runs ? conf.learners : members.learners),
          .leader = status.leading ? NodeOf(partition.replica()) : NodeId(),
          .known_at = status.applied};
}

}  // namespace

std::vector<NodeId> DecidingNodes(const consensus::ConfState& members) {
  std::vector<NodeId> nodes = NodesOf(members.voters);
  for (const NodeId node : NodesOf(members.voters_outgoing)) {
    if (!Has(nodes, node)) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

void MergeReports(std::vector<SurveyedGroup> reports, Groups& groups) {
  for (SurveyedGroup& report : reports) {
    SurveyedGroup& known = groups[report.partition];
    const NodeId leader = report.leader.value != 0 ? report.leader : known.leader;
    if (known.voters.empty() || report.known_at > known.known_at) {
      known = std::move(report);
    }
    known.leader = leader;
  }
}

Status CheckCanLose(const SurveyedGroup& report, const std::string& group, NodeId node,
                    const std::vector<NodeId>& alive) {
  std::vector<NodeId> live = report.voters;
  std::erase_if(live, [&alive](NodeId voter) { return !Has(alive, voter); });
  if (!report.HasMember(node) || live.size() > report.voters.size() / 2) {
    return Ok();
  }
  return Error(Code::kConflict,
               fmt::format("{} has no majority: of its voters {}, {} can be reached. Without node "
                           "{} it may never have one again",
                           group, ListOf(report.voters), ListOf(live), node.value));
}

std::vector<SurveyedGroup> GroupSurvey::ListHere() const {
  std::vector<PartitionId> partitions = {kMetaPartition};
  for (const auto& [name, record] : deps_.catalog.List()) {
    partitions.push_back(record.partition);
  }
  std::vector<SurveyedGroup> reports;
  for (const PartitionId id : partitions) {
    if (const std::shared_ptr<Partition> open = deps_.registry.Find(id)) {
      reports.push_back(ReportOpen(*open));
      continue;
    }
    const Result<log::Member> stored = deps_.stores.logs->FindMember(deps_.records.StoredAs(id));
    const auto members = stored ? consensus::ConfState::Decode(stored->conf_state)
                                : Result<consensus::ConfState>(stored.error());
    if (members) {
      reports.push_back({.partition = id,
                         .voters = DecidingNodes(*members),
                         .learners = NodesOf(members->learners),
                         .known_at = stored->conf_state_lsn});
    }
  }
  return reports;
}

std::string GroupSurvey::Answer() const {
  return EncodeFields(ListHere());
}

Groups GroupSurvey::Ask() const {
  Groups groups;
  MergeReports(ListHere(), groups);
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (!peer.alive || peer.node == self()) {
      continue;
    }
    const Result<std::string> answer =
        internal::WaitForCall(deps_.links, peer.node, peer::Channel::kCalls, internal::kListGroups,
                              "", kGroupSurveyTimeout);
    auto reports = answer ? DecodeFields<std::vector<SurveyedGroup>>(*answer) : std::nullopt;
    if (reports) {
      MergeReports(*std::move(reports), groups);
    }
  }
  return groups;
}

void GroupSurvey::AddSizes(Groups& groups) const {
  const auto add = [&groups](const LocalRecords::Sizes& sizes) {
    for (const auto& [partition, bytes] : sizes) {
      if (const auto group = groups.find(partition); group != groups.end()) {
        group->second.bytes = std::max(group->second.bytes, bytes);
      }
    }
  };
  add(deps_.records.sizes());
  std::vector<NodeId> others;
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (peer.alive && peer.node != self()) {
      others.push_back(peer.node);
    }
  }
  for (auto& [node, answer] :
       internal::CallAll(deps_.links, others, internal::kListSizes, "", kGroupSurveyTimeout)) {
    const Result<std::string> sizes = answer.get();
    if (const auto known = sizes ? DecodeFields<LocalRecords::Sizes>(*sizes) : std::nullopt) {
      add(*known);
    }
  }
}

Status GroupSurvey::CheckCanLose(NodeId node) const {
  std::vector<NodeId> alive = {self()};
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (peer.alive) {
      alive.push_back(peer.node);
    }
  }
  const Groups groups = Ask();
  if (const auto meta = groups.find(kMetaPartition); meta != groups.end()) {
    QUORATE_TRY(cluster::CheckCanLose(meta->second, "the catalog", node, alive));
  }
  for (const auto& [name, record] : deps_.catalog.List()) {
    const auto found = groups.find(record.partition);
    const std::optional<GroupDescriptor> descriptor = deps_.descriptors.Find(record.partition);
    const SurveyedGroup report =
        found != groups.end() ? found->second
                              : SurveyedGroup{.partition = record.partition,
                                              .voters = NodesOf(descriptor ? descriptor->voters
                                                                           : record.first_members)};
    Status checked = cluster::CheckCanLose(report, "repository " + name, node, alive);
    if (!checked) {
      return found != groups.end() ? checked : Status(NoReplicaAnswers(name));
    }
  }
  return Ok();
}

void GroupSurvey::Register(RpcServer& rpc) {
  rpc.Handle({internal::kListGroups}, Pool::kRemote, [this](const Call&) { return Answer(); });
  rpc.Handle({internal::kListSizes}, Pool::kRemote, [this](const Call&) { return AnswerSizes(); });
}

}  // namespace quorate::cluster
