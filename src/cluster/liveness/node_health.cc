#include "cluster/liveness/node_health.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "cluster/rpc/proto_calls.h"

namespace quorate::cluster {
namespace {

using std::chrono::microseconds;
using std::chrono::nanoseconds;

constexpr std::chrono::seconds kHealthTimeout(10);

}  // namespace

microseconds AheadOfMost(std::vector<microseconds> ahead_of_others) {
  ahead_of_others.emplace_back(0);  // This node's clock does not differ from itself.
  std::ranges::sort(ahead_of_others);
  const std::size_t size = ahead_of_others.size();
  const microseconds low = ahead_of_others[(size - 1) / 2];
  const microseconds high = ahead_of_others[size / 2];
  return std::chrono::abs(low) < std::chrono::abs(high) ? low : high;
}

NodeHealth::NodeHealth(Deps deps)
    : deps_(std::move(deps)), run_(static_cast<std::uint64_t>(deps_.clock.WallUnix().count())) {
}

void NodeHealth::Poll() {
  const bool full = !deps_.guard.Check().has_value();
  if (full && !full_disk_) {
    full_since_ = deps_.clock.Monotonic();
  }
  full_disk_ = full;
}

void NodeHealth::SetPorts(ClientPorts ports) {
  const MutexLock lock(mutex_);
  ports_ = std::move(ports);
}

void NodeHealth::AskOthers(bool at_rest) {
  const std::vector<peer::PeerState> peers = deps_.links.Peers();
  table_->BeginRound(peers);
  HealthReport here = Here();
  if (deps_.in_leader_zone.value_or(false)) {
    here.links.clear();  // The administrator's choice outweighs the distance.
  }
  const std::vector<HealthReport> others = table_->ListReports();
  {
    const MutexLock lock(mutex_);
    judge_.Judge(deps_.self, here, others);
  }
  for (const peer::PeerState& peer : peers) {
    if (deps_.links.Reaches(peer.node)) {
      Ask(peer.node);
    }
  }
  if (deps_.probe_port) {
    ProbePorts(at_rest);
  }
}

// On the channel of the heartbeats, where no large request lengthens the round trip.
void NodeHealth::Ask(NodeId node) {
  auto note = [this, node, began = deps_.clock.Monotonic(),
               wall = deps_.clock.WallUnix()](const Result<std::string>& answer) {
    std::optional<HealthReport> report = answer ? DecodeHealth(*answer) : std::nullopt;
    if (!report) {
      return;
    }
    const auto took = std::chrono::duration_cast<microseconds>(deps_.clock.Monotonic() - began);
    // The answer was written at some moment of the call. Only what no such moment explains is a difference of clocks.
    const microseconds written(report->wall);
    const microseconds ahead = std::clamp(written, wall, wall + took) - written;
    table_->NoteAnswer(node, {.report = *std::move(report),
                              .asked_at = began,
                              .round_trip = took,
                              .ahead = ahead,
                              .direct = deps_.links.IsAlive(node)});
  };
  deps_.links.Call(node, peer::Channel::kControl, std::string(internal::kReportHealth), "",
                   kHealthTimeout, note);
}

void NodeHealth::ProbePorts(bool at_rest) {
  MutexLock lock(mutex_);
  const ClientPorts own = ports_;
  lock.Unlock();
  for (const PeerTable::Probe& probe : table_->BeginProbes(at_rest)) {
    if (probe.address == own.http || probe.address == own.grpc) {
      table_->NoteProbe(probe, false);  // This node would answer itself.
    } else {
      deps_.probe_port(probe.address, probe.timeout, [table = table_, probe](bool answered) {
        table->NoteProbe(probe, answered);
      });
    }
  }
}

HealthReport NodeHealth::Here() const {
  HealthReport report{.wall = deps_.clock.WallUnix().count(),
                      .ahead = AheadOfMost(table_->ListClockDifferences()).count(),
                      .slow_log = deps_.log.IsSlow(),
                      .full_disk = full_disk_,
                      .run = run_,
                      .hung_disk = !deps_.log.Check(),
                      .log_sync_time = deps_.log.BusyLogSyncTime(),
                      .disk_problem = deps_.log.Problem(),
                      .sync_time = deps_.log.SyncTime(),
                      .links = table_->ListLinks(),
                      .outside_leader_zones = !deps_.in_leader_zone.value_or(true),
                      .read_replica = deps_.read_replica,
                      .catalog_quiesced_at = deps_.catalog_quiesced_at()};
  const MutexLock lock(mutex_);
  report.all_slow = judge_.all_slow();
  if (!deps_.read_replica) {
    report.handicaps = judge_.handicaps();
  }
  report.ports = ports_;
  return report;
}

HealthReport NodeHealth::Of(NodeId node) const {
  return table_->FindReport(node).value_or(HealthReport());
}

std::optional<nanoseconds> NodeHealth::FullHere() const {
  return full_disk_ ? std::optional(deps_.clock.Monotonic() - full_since_.load()) : std::nullopt;
}

std::optional<nanoseconds> NodeHealth::FullAt(NodeId node) const {
  const std::optional<nanoseconds> since = table_->FullSince(node);
  return since ? std::optional(deps_.clock.Monotonic() - *since) : std::nullopt;
}

std::size_t NodeHealth::CountOthersWithFastLogs() const {
  return static_cast<std::size_t>(
      std::ranges::count(table_->ListReports(), false, &HealthReport::slow_log));
}

void NodeHealth::Register(RpcServer& rpc) {
  // At once: the time that it takes counts as distance, and makes the clock uncertain.
  rpc.Handle({internal::kReportHealth}, Pool::kNone,
             [this](const Call&) { return EncodeHealth(Here()); });
}

}  // namespace quorate::cluster
