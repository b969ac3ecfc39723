#include "cluster/liveness/mutual_reach.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>

namespace quorate::cluster {
namespace {

std::ptrdiff_t CountLinksToVoters(const HealthReport& report) {
  return std::ranges::count_if(report.links, [](const LinkDescription& link) {
    return link.round_trip && !link.to_read_replica;
  });
}

}  // namespace

bool ReportsLinkTo(const HealthReport& report, NodeId node) {
  const auto link = std::ranges::find(report.links, node, &LinkDescription::node);
  return link != report.links.end() && link->round_trip;
}

void MutualReach::NoteCall(NodeId from) {
  const MutexLock lock(mutex_);
  if (from != NodeId{}) {
    callers_.insert(from);
  }
}

bool MutualReach::HasAnyCaller() const {
  const MutexLock lock(mutex_);
  return !callers_.empty();
}

bool MutualReach::HasCalled(NodeId node) const {
  const MutexLock lock(mutex_);
  return callers_.contains(node);
}

Result<std::vector<NodeId>> MutualReach::ListWorking(const std::vector<peer::PeerState>& peers,
                                                     const PeerTable& table,
                                                     bool is_patient) const {
  const std::vector<HealthReport> reports = table.ListReports();
  const auto is_half = [&reports](std::ptrdiff_t links) {
    return links > 0 && 2 * links >= std::ssize(reports);
  };
  std::vector<NodeId> working;
  for (const peer::PeerState& peer : peers) {
    const std::optional<HealthReport> report = table.FindReport(peer.node);
    const std::ptrdiff_t reached_by = std::ranges::count_if(
        reports, [&peer](const HealthReport& other) { return ReportsLinkTo(other, peer.node); });
    if (report && peer.alive && HasCalled(peer.node)) {
      if (!report->hung_disk) {
        working.push_back(peer.node);
      }
      continue;
    }
    const bool works =
        peer.alive ? report && is_half(CountLinksToVoters(*report))
                   : is_half(reached_by) && (!report || is_half(CountLinksToVoters(*report)));
    if ((works && !(report && report->hung_disk)) || (is_patient && (peer.alive || report))) {
      return Error(
          Code::kUnavailable,
          peer.alive && !HasCalled(peer.node)
              ? fmt::format("node {} has not reached this node yet", peer.node.value)
              : fmt::format("node {} runs, and has not answered this node yet", peer.node.value));
    }
  }
  return working;
}

}  // namespace quorate::cluster
