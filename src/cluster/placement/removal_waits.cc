#include "cluster/placement/removal_waits.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "cluster/disk/local_records.h"
#include "cluster/placement/replica_release.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kRemovalReportTimeout(5);

void SetRemovalNote(proto::RemovalReport::Note& note, PartitionId partition, std::string text) {
  note.set_partition(partition.value);
  note.set_text(std::move(text));
}

// Puts the reports about one removal into words. Repositories that wait for the same thing share an item.
class RemovalExplainer {
 public:
  RemovalExplainer(const RemovalWaits::Deps& deps, NodeId node)
      : deps_(deps), node_(node), groups_(deps.survey.Ask()) {}

  void AddReport(NodeId from, const proto::RemovalReport& report) {
    for (const proto::RemovalReport::Note& note : report.led()) {
      steps_.emplace(PartitionId{note.partition()}, note.text());
    }
    for (const proto::RemovalReport::Note& note : report.copies()) {
      copies_.emplace(PartitionId{note.partition()}, note.text());
    }
    if (from == node_) {
      own_ = report;
    }
  }

  void AddAnswer(NodeId from, const Result<std::string>& answer) {
    if (const auto report = internal::ParseResponse<proto::RemovalReport>(answer)) {
      AddReport(from, *report);
    } else {
      unheard_.emplace(from, "does not answer: " + report.error().message());
    }
  }

  std::vector<RemovalWait> Explain() && {
    ExplainNode();
    for (const proto::RemovalReport::Note& folder : own_.lfs_folders()) {
      ExplainLfsFiles(PartitionId{folder.partition()}, folder.text());
    }
    for (const auto& [partition, group] : groups_) {
      if (partition != kMetaPartition && group.HasMember(node_)) {
        Add(partition, ExplainGroup(group));
      }
    }
    for (const auto partition : own_.replicas()) {
      if (const SurveyedGroup* group = FindGroup(PartitionId{partition});
          group == nullptr || !group->HasMember(node_)) {
        Add(PartitionId{partition},
            fmt::format("node {} deletes its former replica when the leader confirms the move",
                        node_.value));
      }
    }
    ExplainCatalog();
    return std::move(waits_);
  }

 private:
  const SurveyedGroup* FindGroup(PartitionId partition) const {
    const auto found = groups_.find(partition);
    return found == groups_.end() ? nullptr : &found->second;
  }

  bool HasMajority(const SurveyedGroup* group) const {
    const auto runs = [this](NodeId voter) { return deps_.roles.IsAlive(voter); };
    return group != nullptr &&
           2 * std::ranges::count_if(group->voters, runs) > std::ssize(group->voters);
  }

  void Add(std::string reason) { waits_.push_back({.reason = std::move(reason)}); }

  void Add(PartitionId partition, const std::string& reason) {
    const auto [place, is_new] = places_.emplace(reason, waits_.size());
    if (is_new) {
      Add(reason);
    }
    waits_[place->second].repositories.push_back(NameOf(partition));
  }

  std::string NameOf(PartitionId partition) const {
    return deps_.catalog.FindName(partition).value_or(fmt::format("partition {}", partition.value));
  }

  void ExplainNode() {
    if (deps_.roles.CountFree(node_) == 0) {
      Add("no other node can take replicas: they are down, drained or leaving, or their disks are "
          "almost full");
    }
    if (!deps_.roles.IsAlive(node_)) {
      const Status may_go = deps_.survey.CheckCanLose(node_);
      Add(fmt::format("node {} cannot be reached, and {}", node_.value,
                      may_go ? fmt::format("is removed after at most {} seconds of silence",
                                           kSilentUseMax.count())
                             : may_go.error().message()));
    } else if (const auto why = unheard_.find(node_); why != unheard_.end()) {
      Add(fmt::format("node {} {}", node_.value, why->second));
    }
    if (own_.announces()) {
      Add(fmt::format("node {} announces its end to load balancers (timeouts.announce_stop_ms)",
                      node_.value));
    }
  }

  void ExplainLfsFiles(PartitionId partition, const std::string& folder) {
    const std::optional<std::string> name = deps_.catalog.FindName(partition);
    if (!name) {
      Add(partition, fmt::format("node {} has yet to delete the LFS files of a deleted repository",
                                 node_.value));
    } else if (HasMajority(FindGroup(partition))) {
      Add(partition, fmt::format("node {} keeps the LFS files until a voter has checked its own. "
                                 "It logs a failure as `LFS files not handed over yet`",
                                 node_.value));
    } else {
      Add(partition,
          fmt::format("node {} may have the only copy of the LFS files, because the repository has "
                      "no majority. Start the nodes that are down. If they are lost for good, save "
                      "{} on node {}, and run `quorate repo delete {} --force`",
                      node_.value, folder, node_.value, *name));
    }
  }

  std::string ExplainGroup(const SurveyedGroup& group) const {
    if (!HasMajority(&group)) {
      return "it has no majority, so its members cannot change. Start the nodes that are down";
    }
    if (const auto copy = copies_.find(group.partition); copy != copies_.end()) {
      return copy->second;
    }
    if (group.leader == NodeId{}) {
      return "it has no leader yet. Sleeping repositories wake in turns";
    }
    if (const auto step = steps_.find(group.partition); step != steps_.end()) {
      return step->second;
    }
    const auto why = unheard_.find(group.leader);
    return fmt::format("its leader, node {}, {}", group.leader.value,
                       why != unheard_.end() ? why->second : "has yet to plan the next step");
  }

  // The node leaves the catalog last. But without that group nothing else ends either.
  void ExplainCatalog() {
    const SurveyedGroup* const group = FindGroup(kMetaPartition);
    if (!HasMajority(group)) {
      waits_.insert(waits_.begin(),
                    {.reason = "the catalog has no majority. Start the nodes that are down"});
    } else if (waits_.empty() && group->HasMember(node_)) {
      Add(fmt::format(
          "node {} has yet to leave the catalog: {}", node_.value,
          group->leader == NodeId{} ? "it is electing a leader" : ExplainGroup(*group)));
    } else if (waits_.empty()) {
      Add(fmt::format("the catalog's leader has yet to tell node {} that it is removed",
                      node_.value));
    }
  }

  const RemovalWaits::Deps& deps_;
  const NodeId node_;
  const Groups groups_;
  proto::RemovalReport own_;  // Of the node that leaves.
  std::map<PartitionId, std::string> steps_;
  std::map<PartitionId, std::string> copies_;
  std::map<NodeId, std::string> unheard_;  // Sentences without their subject, the node.
  std::vector<RemovalWait> waits_;
  std::map<std::string, std::size_t> places_;  // Of the reasons in `waits_`.
};

}  // namespace

std::vector<RemovalWait> RemovalWaits::List(NodeId node) const {
  const NodeTable::Nodes known = deps_.nodes.List();
  if (!known.contains(node) || known.at(node).state != NodeRecord::State::kLeaving) {
    return {};
  }
  std::vector<NodeId> others;
  for (const auto& [other, record] : known) {
    if (other != deps_.roles.self() && deps_.roles.IsAlive(other)) {
      others.push_back(other);
    }
  }
  RemovalExplainer explainer(deps_, node);
  proto::RemovalReportRequest request;
  request.set_node(node.value);
  for (auto& [other, answer] :
       internal::CallAll(deps_.links, others, internal::kDescribeRemoval,
                         request.SerializeAsString(), kRemovalReportTimeout)) {
    explainer.AddAnswer(other, answer.get());
  }
  explainer.AddReport(deps_.roles.self(), Report(node));
  return std::move(explainer).Explain();
}

proto::RemovalReport RemovalWaits::Report(NodeId leaving) const {
  const NodeId self = deps_.roles.self();
  proto::RemovalReport report;
  for (const auto& [partition, wait] : deps_.placement.ListWaits()) {
    SetRemovalNote(*report.add_led(), partition, wait);
  }
  for (const TransferDescription& copy : deps_.provisioner.Transfers()) {
    SetRemovalNote(*report.add_copies(), copy.partition,
                   fmt::format("node {} is copying it, and has {} of {} MiB", self.value,
                               copy.bytes_done >> 20, (copy.bytes + (1 << 20) - 1) >> 20));
  }
  if (leaving != self) {
    return report;
  }
  const Departures::Remains remains = deps_.departures.ListRemains();
  internal::AddIds(remains.replicas, report.mutable_replicas());
  for (const StorageId storage_id : remains.lfs_folders) {
    SetRemovalNote(*report.add_lfs_folders(), PartitionOf(storage_id),
                   deps_.data.partition(storage_id) + "/lfs");
  }
  report.set_announces(deps_.departures.OwesNotice());
  return report;
}

void RemovalWaits::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::RemovalReportRequest>(
      internal::kDescribeRemoval, Pool::kRemote, [this](const auto& request, NodeId) {
        return Report(NodeId{request.node()}).SerializeAsString();
      });
}

}  // namespace quorate::cluster
