#include "cluster/partition/group_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <limits>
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
constexpr std::ptrdiff_t kSurveyedInOneCall = 5000;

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
    if (std::ranges::count(nodes, node) == 0) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

void MergeReports(std::vector<SurveyedGroup> reports, Groups& groups) {
  for (SurveyedGroup& report : reports) {
    SurveyedGroup& known = groups[report.partition];
    const NodeId leader = report.leader.value != 0 ? report.leader : known.leader;
    const std::uint64_t bytes = std::max(known.bytes, report.bytes);
    const std::uint64_t shared = std::max(known.shared, std::min(report.shared, report.bytes));
    const NodeId too_large_for = std::max(known.too_large_for, report.too_large_for);
    if (known.voters.empty() || report.known_at > known.known_at) {
      known = std::move(report);
    }
    known.leader = leader;
    known.bytes = bytes;
    known.shared = shared;
    known.too_large_for = too_large_for;
  }
}

Status CheckCanLose(const SurveyedGroup& report, const std::string& group, NodeId node,
                    const std::vector<NodeId>& alive) {
  std::vector<NodeId> live = report.voters;
  std::erase_if(live, [&alive](NodeId voter) { return std::ranges::count(alive, voter) == 0; });
  if (!report.HasMember(node) || live.size() > report.voters.size() / 2) {
    return Ok();
  }
  return Error(Code::kConflict,
               fmt::format("{} has no majority: of its voters {}, {} can be reached. Without node "
                           "{} it may never have one again",
                           group, ListOf(report.voters), ListOf(live), node.value));
}

std::vector<PartitionId> GroupSurvey::ListAll() const {
  std::vector<PartitionId> all =
      deps_.catalog.ListPartitionsAfter(kMetaPartition, std::numeric_limits<std::size_t>::max());
  all.insert(all.begin(), kMetaPartition);
  return all;
}

std::vector<NodeId> GroupSurvey::ListOthers() const {
  std::vector<NodeId> others;
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    if (peer.alive && peer.node != self()) {
      others.push_back(peer.node);
    }
  }
  return others;
}

std::optional<SurveyedGroup> GroupSurvey::ReportHere(PartitionId partition) const {
  if (partition != kMetaPartition && !deps_.catalog.FindName(partition)) {
    return std::nullopt;
  }
  if (const std::shared_ptr<Partition> open = deps_.registry.Find(partition)) {
    return ReportOpen(*open);
  }
  const Result<log::Member> stored =
      deps_.stores.logs->FindMember(deps_.records.StoredAs(partition));
  const auto members = stored ? consensus::ConfState::Decode(stored->conf_state)
                              : Result<consensus::ConfState>(stored.error());
  if (!members) {
    return std::nullopt;
  }
  return SurveyedGroup{.partition = partition,
                       .voters = DecidingNodes(*members),
                       .learners = NodesOf(members->learners),
                       .known_at = stored->conf_state_lsn};
}

std::vector<SurveyedGroup> GroupSurvey::ListHere(const std::vector<PartitionId>& partitions) const {
  std::vector<SurveyedGroup> reports;
  for (const PartitionId id : partitions) {
    if (std::optional<SurveyedGroup> report = ReportHere(id)) {
      report->bytes = deps_.records.SizeOf(id);
      report->shared = deps_.records.SharedSizeOf(id);
      reports.push_back(*std::move(report));
    } else if (deps_.lagging.IsTooLarge(id)) {
      reports.push_back({.partition = id, .too_large_for = self()});
    }
  }
  return reports;
}

Groups GroupSurvey::Ask() const {
  return AskInPieces(ListOthers(), ListAll()).groups;
}

Groups GroupSurvey::AskAbout(const std::set<PartitionId>& partitions) const {
  return AskInPieces(ListOthers(), {partitions.begin(), partitions.end()}).groups;
}

Result<Groups> GroupSurvey::AskEach(const std::vector<NodeId>& nodes,
                                    const std::vector<PartitionId>& ascending) const {
  Survey survey = AskInPieces(nodes, ascending);
  if (survey.silent != NodeId{}) {
    return Error(Code::kUnavailable,
                 fmt::format("node {} has not reported its replicas", survey.silent.value));
  }
  return std::move(survey.groups);
}

GroupSurvey::Survey GroupSurvey::AskInPieces(std::vector<NodeId> others,
                                             const std::vector<PartitionId>& ascending) const {
  Groups groups;
  NodeId silent;
  for (auto next = ascending.begin(); next != ascending.end();) {
    const std::vector piece(next, next + std::min(kSurveyedInOneCall, ascending.end() - next));
    next += std::ssize(piece);
    internal::Answers answers = internal::CallAll(deps_.links, others, internal::kSurveyGroups,
                                                  EncodeFields(piece), kGroupSurveyTimeout);
    MergeReports(ListHere(piece), groups);
    for (auto& [node, future] : answers) {
      if (const Result<std::string> answer = future.get()) {
        using Reports = std::vector<SurveyedGroup>;
        MergeReports(DecodeFields<Reports>(*answer).value_or(Reports()), groups);
      } else {
        std::erase(others, node);  // It must not cost a timeout for each piece.
        silent = node;
      }
    }
  }
  std::erase_if(groups, [](const auto& one) {
    return one.second.voters.empty() && one.second.too_large_for != NodeId{};
  });
  for (auto& [partition, group] : groups) {
    group.family = group.shared > 0 ? deps_.catalog.FindFirstOrigin(partition) : PartitionId{};
  }
  return {.groups = std::move(groups), .silent = silent};
}

ChangedGroups GroupSurvey::ListChangedHere(const ChangeCursor& cursor) const {
  ChangedGroups changed = changes_.Read(cursor);
  if (changed.partitions) {
    std::ranges::transform(deps_.registry.List(),
                           std::inserter(*changed.partitions, changed.partitions->end()),
                           &Partition::id);
  }
  return changed;
}

// A node that does not answer keeps its cursor, and reports its changes later.
std::optional<std::set<PartitionId>> GroupSurvey::AskWhichChanged(Cursors& cursors) const {
  internal::Answers answers;
  for (const NodeId node : ListOthers()) {
    answers.merge(internal::CallAll(deps_.links, {node}, internal::kListChangedGroups,
                                    EncodeFields(cursors[node]), kGroupSurveyTimeout));
  }
  std::set<PartitionId> all;
  bool is_complete = true;
  const auto add = [&](NodeId node, const ChangedGroups& changed) {
    // A node that answers for the first time may have groups that no earlier survey has reached.
    const bool is_known = std::exchange(cursors[node], changed.cursor).run != 0;
    if (is_known && changed.partitions) {
      all.insert(changed.partitions->begin(), changed.partitions->end());
    } else {
      is_complete = false;
    }
  };
  add(self(), ListChangedHere(cursors[self()]));
  for (auto& [node, future] : answers) {
    if (const Result<std::string> answer = future.get(); answer) {
      add(node, DecodeFields<ChangedGroups>(*answer).value_or(ChangedGroups()));
    }
  }
  return is_complete ? std::optional(std::move(all)) : std::nullopt;
}

Status GroupSurvey::CheckCanLose(NodeId node) const {
  std::vector<NodeId> alive = ListOthers();
  alive.push_back(self());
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
  rpc.HandleFields<std::vector<PartitionId>>(
      internal::kSurveyGroups, Pool::kRemote,
      [this](const auto& partitions, NodeId) { return EncodeFields(ListHere(partitions)); });
  rpc.HandleFields<ChangeCursor>(
      internal::kListChangedGroups, Pool::kRemote,
      [this](const auto& cursor, NodeId) { return EncodeFields(ListChangedHere(cursor)); });
}

}  // namespace quorate::cluster
