#include "cluster/placement/takeover.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/liveness/mutual_reach.h"

namespace quorate::cluster {
namespace {

// A node that has just started reports no link at all. It has measured its links after that time.
constexpr std::chrono::seconds kMissedAtLeast(3);
constexpr std::chrono::seconds kTakeoverPauseMax(5);
constexpr int kPausePerSurvey = 20;  // Surveying many groups takes long.

}  // namespace

bool IsNameOfNode(std::string_view address) {
  const Result<HostPort> parsed = ParseHostPort(address);
  return parsed && !parsed->IsLoopback() && !parsed->host.contains(':') &&
         parsed->host.find_first_not_of("0123456789.") != std::string::npos;
}

Namesakes FindNamesakes(const NodeTable::Nodes& nodes) {
  const auto counts = [](const NodeRecord& record) {
    return record.state != NodeRecord::State::kRemoved && !record.is_read_replica() &&
           !QUORATE_INJECTED(injected_bugs, fill_successors);
  };
  Namesakes namesakes;
  for (const auto& [node, record] : nodes) {
    for (const auto& [other, its] : nodes) {
      if (other != node && its.peer_address == record.peer_address && counts(record) &&
          counts(its) && IsNameOfNode(record.peer_address)) {
        namesakes[node].push_back(other);
      }
    }
  }
  return namesakes;
}

// Where the successor has taken the vote of another lost node, no node may be free for that of the former.
Status CheckHasLeft(const SurveyedGroup& group, NodeId former, NodeId successor,
                    std::size_t replicas) {
  if (std::ranges::count(group.voters, former) == 0) {
    return Ok();
  }
  // A joint change lists the old and the new voters, and needs a majority of both.
  const bool is_meta = group.partition == kMetaPartition;
  const bool changes =
      group.voters.size() % 2 == 0 || group.voters.size() > (is_meta ? kReplicasMax : replicas);
  if (changes || (!is_meta && std::ranges::count(group.voters, successor) == 0)) {
    return Error(Code::kUnavailable,
                 fmt::format("partition {} still has a voter there", group.partition.value));
  }
  return Ok();
}

Status Takeover::FollowName() {
  const NodeIdentity& self = *deps_.records.identity();
  if (!has_name() && deps_.nodes.List().size() < 2) {
    return Ok();
  }
  if (!name_) {
    name_ = QUORATE_TRY(NameRecord::Load(deps_.store, self));
  }
  // A member without a record has founded the cluster, or has joined with release 0.4.0 or before.
  const bool has_joined = !name_ && QUORATE_TRY(deps_.records.IsCatchingUp());
  const auto may_take_over = [&](NodeId node) {
    return has_joined || QUORATE_INJECTED(injected_bugs, take_over_any) ||
           (name_ && name_->address == deps_.address &&
            (node > name_->newest || std::ranges::count(name_->formers, node) > 0));
  };
  NameRecord next{.address = deps_.address, .newest = deps_.self};
  for (const auto& [node, record] : has_name() ? deps_.nodes.List() : NodeTable::Nodes()) {
    next.newest = std::max(next.newest, node);
    if (node != deps_.self && record.peer_address == deps_.address && may_take_over(node)) {
      next.formers.push_back(node);
    }
  }
  QUORATE_TRY(next == name_ ? Ok() : next.Save(deps_.store, self));
  name_ = std::move(next);
  return Ok();
}

NodeTable::Nodes Takeover::ListFormerIds() const {
  NodeTable::Nodes nodes = deps_.nodes.List();
  // A read replica cannot take the votes of a full node.
  const bool only_reads = deps_.nodes.IsReadReplica(deps_.self);
  std::erase_if(nodes, [&](const auto& one) {
    const auto& [node, record] = one;
    return !name_ || std::ranges::count(name_->formers, node) == 0 ||
           record.peer_address != deps_.address || (only_reads && !record.is_read_replica()) ||
           deps_.links.Reaches(node);
  });
  return nodes;
}

bool Takeover::IsMissedByMost(NodeId former) const {
  const auto reaches_it = [former](const HealthReport& report) {
    return ReportsLinkTo(report, former);
  };
  const auto is_witness = [this](NodeId voter) {
    const std::optional<HealthReport> report = deps_.peers.FindReport(voter);
    return voter == deps_.self || (report && report->run != 0);  // Otherwise it lists no links.
  };
  const std::vector<NodeId> voters = NodesOf(deps_.meta.members().voters);
  return std::ranges::none_of(deps_.peers.ListReports(), reaches_it) &&
         !deps_.links.Reaches(former) &&
         std::ranges::count_if(voters, is_witness) > std::ssize(voters) / 2;
}

Status Takeover::Poll(bool has_caught_up) {
  QUORATE_TRY(has_caught_up ? FollowName() : Ok());  // Until then Readiness calls it.
  NodeTable::Nodes missed = ListFormerIds();
  std::erase_if(missed, [this](const auto& one) {
    return one.second.state == NodeRecord::State::kRemoved || !IsMissedByMost(one.first);
  });
  std::erase_if(absences_, [&missed](const auto& one) { return !missed.contains(one.first); });
  Status failure = Ok();
  for (const auto& [former, record] : missed) {
    const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
    const Absence first{.due = now + deps_.meta.pace().ExtendCall(kMissedAtLeast)};
    Absence& absence = absences_.try_emplace(former, first).first->second;
    const bool is_replaced =
        record.state == NodeRecord::State::kReplaced || record.is_read_replica();
    if (now < absence.due || (is_replaced && !has_caught_up)) {
      continue;
    }
    if (Status stepped = is_replaced ? RemoveIfEmptied(former) : Replace(former); !stepped) {
      if (std::exchange(absence.reason, stepped.error().ToString()) != stepped.error().ToString()) {
        deps_.env.logger.Info("former node not removed yet",
                              {{"node", former.value}, {"reason", absence.reason}});
      }
      absence.pause = std::min<std::chrono::nanoseconds>(2 * absence.pause, kTakeoverPauseMax);
      const std::chrono::nanoseconds ended = deps_.env.clock.Monotonic();
      absence.due = ended + absence.pause + (is_replaced ? kPausePerSurvey : 0) * (ended - now);
      failure = std::move(stepped);
    }
  }
  return failure;
}

// A group without a majority cannot follow, and keeps its voter. So this needs no check of the groups.
Status Takeover::Replace(NodeId former) {
  QUORATE_TRY(deps_.nodes.SetState(former, NodeRecord::State::kReplaced));
  deps_.env.logger.Info("taking over from a former node with this name",
                        {{"node", former.value}, {"address", deps_.address}});
  deps_.events.Add(fmt::format("took over from node {}, which had the same name", former.value));
  return Ok();
}

// Its disk may have the only intact replica of a repository that has not moved, and a removal is final.
Status Takeover::RemoveIfEmptied(NodeId former) {
  for (const auto& [partition, group] : deps_.survey.Ask()) {
    QUORATE_TRY(CheckHasLeft(group, former, deps_.self, deps_.nodes.replicas()));
  }
  QUORATE_TRY(deps_.survey.CheckCanLose(former));
  if (!IsMissedByMost(former)) {  // The surveys take their time.
    return Error(Code::kUnavailable, "it may be back");
  }
  QUORATE_TRY(deps_.nodes.SetState(former, NodeRecord::State::kRemoved));
  deps_.env.logger.Info("node removed", {{"node", former.value}});
  return Ok();
}

}  // namespace quorate::cluster
