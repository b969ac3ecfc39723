#include "cluster/liveness/peer_table.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/host_port.h"

namespace quorate::cluster {
namespace {

// In rounds.
constexpr int kFreshFor = 5;
constexpr int kLostAfter = 4;  // Three calls have no answer.
constexpr int kLossesKeptFor = 300;
constexpr int kFlapsFor = 30;
constexpr int kProvenAfter = 8;  // HandicapJudge needs less to find a handicap.
constexpr int kProvenAgainAfter = 30;
constexpr int kProbeEvery = 3;
constexpr int kProbeAtRestEvery = 15;

constexpr std::size_t kLossesOfFlapping = 3;
// The least of them counts: a busy processor delays some answers, and distance delays all.
constexpr std::size_t kRoundTripsKept = 3;
// One of this length counts until the next answer, because three take too long to measure.
constexpr std::chrono::milliseconds kLongRoundTrip(1200);
constexpr int kProbeFailuresMax = 3;
constexpr std::chrono::seconds kProbeTimeout(2);  // And four round trips.
constexpr std::chrono::milliseconds kNoticeableDelay(20);

constexpr std::size_t kHttpPort = 0;
constexpr std::size_t kGrpcPort = 1;

bool IsLoopbackAddress(const std::string& address) {
  const Result<HostPort> parsed = ParseHostPort(address);
  return parsed && parsed->IsLoopback();
}

}  // namespace

void PeerTable::BeginRound(const std::vector<peer::PeerState>& peers) {
  const auto find = [&peers](NodeId node) {
    return std::ranges::find(peers, node, &peer::PeerState::node);
  };
  const MutexLock lock(mutex_);
  ++round_;
  std::erase_if(rows_, [&](const auto& one) { return find(one.first) == peers.end(); });
  bool all_lost = rows_.size() > 1;
  for (auto& [node, row] : rows_) {
    const peer::PeerState& state = *find(node);
    row.lost = row.lost || !state.alive || round_ - row.answered >= kLostAfter;
    all_lost = all_lost && row.lost;
    while (!row.losses.empty() && round_ - row.losses.front() > kLossesKeptFor) {
      row.losses.pop_front();
    }
    // Up to three nodes have all replicas, so each may listen only for a proxy on its own machine.
    row.probes_loopback = peers.size() >= 3 || IsLoopbackAddress(state.address);
  }
  for (auto& [node, row] : rows_) {
    row.own_fault = row.own_fault || all_lost;
  }
}

void PeerTable::NoteAnswer(NodeId node, Answer answer) {
  const MutexLock lock(mutex_);
  const auto [found, is_new] = rows_.try_emplace(node);
  Row& row = found->second;
  if (is_new) {
    row.proven = round_ + kProvenAfter;
  } else if (answer.asked_at < row.last.asked_at) {
    return;
  } else if (answer.direct && (row.lost || answer.report.run != row.run)) {
    NoteReturn(row, answer.report.run);
  }
  if (answer.direct) {
    row.run = answer.report.run;
  }
  row.round_trips.push_back(answer.round_trip);
  while (row.round_trips.size() > (answer.round_trip > kLongRoundTrip ? 1 : kRoundTripsKept)) {
    row.round_trips.pop_front();
  }
  for (const std::size_t index : {kHttpPort, kGrpcPort}) {
    const ClientPorts& ports = answer.report.ports;
    const std::string& address = index == kHttpPort ? ports.http : ports.grpc;
    if (row.ports[index].address != address) {
      row.ports[index] = Port();
      row.ports[index].address = address;
    }
  }
  if (!row.last.report.full_disk) {
    row.full_since = answer.asked_at;
  }
  row.answered = round_;
  row.last = std::move(answer);
}

// A restart is no loss.
void PeerTable::NoteReturn(Row& row, std::uint64_t run) const {
  if (!row.own_fault) {
    if (run == row.run) {
      row.losses.push_back(round_);
    }
    const bool again = row.returned != 0 && round_ - row.returned < kLossesKeptFor;
    row.proven = round_ + (again ? kProvenAgainAfter : kProvenAfter);
    row.returned = round_;
  }
  row.lost = row.own_fault = false;
  row.ports = {};
}

std::vector<PeerTable::Probe> PeerTable::BeginProbes(bool at_rest) {
  std::vector<Probe> probes;
  const MutexLock lock(mutex_);
  for (auto& [node, row] : rows_) {
    for (const std::size_t index : {kHttpPort, kGrpcPort}) {
      Port& port = row.ports[index];
      const bool may_wait = at_rest && port.failures == 0 && port.reachable.has_value();
      const Round due = port.due + (may_wait ? kProbeAtRestEvery - kProbeEvery : 0);
      if (row.lost || port.address.empty() || port.probing || round_ < due ||
          (!row.probes_loopback && IsLoopbackAddress(port.address))) {
        continue;
      }
      port.probing = true;
      const auto round_trip =
          std::chrono::ceil<std::chrono::milliseconds>(std::ranges::max(row.round_trips));
      probes.push_back({node, index, port.address, kProbeTimeout + 4 * round_trip});
    }
  }
  return probes;
}

void PeerTable::NoteProbe(const Probe& probe, bool answered) {
  const MutexLock lock(mutex_);
  const auto row = rows_.find(probe.node);
  if (row == rows_.end() || row->second.ports[probe.port].address != probe.address) {
    return;
  }
  Port& port = row->second.ports[probe.port];
  port.probing = false;
  port.due = round_ + (answered ? kProbeEvery : 1);
  port.failures = answered ? 0 : std::min(port.failures + 1, kProbeFailuresMax);
  if (answered || port.failures == kProbeFailuresMax) {
    port.reachable = answered;
  }
}

bool PeerTable::IsFresh(const Row& row) const {
  return round_ - row.answered < kFreshFor;
}

bool PeerTable::Flaps(const Row& row) const {
  return row.losses.size() >= kLossesOfFlapping && round_ - row.losses.back() < kFlapsFor;
}

const PeerTable::Row* PeerTable::FindFresh(NodeId node) const {
  const auto found = rows_.find(node);
  return found != rows_.end() && IsFresh(found->second) ? &found->second : nullptr;
}

std::vector<HealthReport> PeerTable::ListReports() const {
  std::vector<HealthReport> reports;
  const MutexLock lock(mutex_);
  for (const auto& [node, row] : rows_) {
    if (IsFresh(row) && !row.last.report.read_replica) {
      reports.push_back(row.last.report);
    }
  }
  return reports;
}

std::vector<std::chrono::microseconds> PeerTable::ListClockDifferences() const {
  std::vector<std::chrono::microseconds> differences;
  const MutexLock lock(mutex_);
  for (const auto& [node, row] : rows_) {
    if (IsFresh(row) && !row.last.report.read_replica) {
      differences.push_back(row.last.ahead);
    }
  }
  return differences;
}

std::optional<HealthReport> PeerTable::FindReport(NodeId node) const {
  const MutexLock lock(mutex_);
  const Row* const row = FindFresh(node);
  return row != nullptr ? std::optional(row->last.report) : std::nullopt;
}

std::optional<std::chrono::nanoseconds> PeerTable::FullSince(NodeId node) const {
  const MutexLock lock(mutex_);
  const Row* const row = FindFresh(node);
  return row != nullptr && row->last.report.full_disk ? std::optional(row->full_since)
                                                      : std::nullopt;
}

bool PeerTable::IsAnyFull() const {
  const MutexLock lock(mutex_);
  for (const auto& [node, row] : rows_) {
    if (row.last.report.full_disk && IsFresh(row)) {
      return true;
    }
  }
  return false;
}

std::optional<std::chrono::nanoseconds> PeerTable::FindCatalogUnchanged(
    const std::vector<NodeId>& nodes, Lsn lsn) const {
  std::optional<std::chrono::nanoseconds> oldest;
  const MutexLock lock(mutex_);
  for (const NodeId node : nodes) {
    const Row* const row = FindFresh(node);
    if (row == nullptr || row->last.report.catalog_quiesced_at != lsn) {
      return std::nullopt;
    }
    oldest = std::min(oldest.value_or(row->last.asked_at), row->last.asked_at);
  }
  return oldest;
}

std::vector<LinkDescription> PeerTable::ListLinks() const {
  std::vector<LinkDescription> links;
  const MutexLock lock(mutex_);
  for (const auto& [node, row] : rows_) {
    links.push_back({.node = node,
                     .losses = static_cast<std::uint32_t>(row.losses.size()),
                     .flapping = Flaps(row),
                     .to_read_replica = row.last.report.read_replica});
    if (row.lost) {
      continue;
    }
    links.back().round_trip = std::ranges::min(row.round_trips);
    for (const std::size_t index : {kHttpPort, kGrpcPort}) {
      if (const Port& port = row.ports[index]; port.reachable.has_value()) {
        links.back().ports.push_back(
            {index == kHttpPort ? "HTTP" : "gRPC", port.address, *port.reachable});
      }
    }
  }
  return links;
}

Fitness PeerTable::FitnessOf(NodeId node) const {
  const MutexLock lock(mutex_);
  const auto found = rows_.find(node);
  if (found == rows_.end()) {
    return Fitness::kUnproven;
  }
  const Row& row = found->second;
  const Fitness seen = row.lost              ? Fitness::kHandicapped
                       : round_ < row.proven ? Fitness::kUnproven
                                             : Fitness::kFit;
  return IsFresh(row) ? std::max(seen, row.last.report.fitness()) : seen;
}

ForwardingRank PeerTable::RankOf(NodeId node) const {
  using Risk = ForwardingRank::Risk;
  const MutexLock lock(mutex_);
  const Row* const row = FindFresh(node);
  if (row == nullptr) {
    return {.risk = Risk::kMayFail};
  }
  const HealthReport& report = row->last.report;
  const auto is_closed = [row](std::size_t port) {
    return !row->ports[port].reachable.value_or(true);
  };
  const bool fails = report.hung_disk || is_closed(kHttpPort) || is_closed(kGrpcPort);
  const bool may_fail = report.HasBadDisk() || report.full_disk || row->lost || Flaps(*row) ||
                        row->ports[kHttpPort].failures > 0 || row->ports[kGrpcPort].failures > 0;
  const auto steps = (std::ranges::min(row->round_trips) + report.sync_time) / kNoticeableDelay;
  return {.risk = fails      ? Risk::kFails
                  : may_fail ? Risk::kMayFail
                             : Risk::kNone,
          .delay = static_cast<int>(std::bit_width(static_cast<std::uint64_t>(steps)))};
}

}  // namespace quorate::cluster
