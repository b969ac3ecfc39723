#include "cluster/liveness/health_report.h"

#include <fmt/format.h>

#include <cstdlib>

#include "base/injected_bug.h"
#include "cluster/common/unsafe_options.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::microseconds kClockDifferenceMax = std::chrono::seconds(1);

bool Differs(std::int64_t ahead) {
  return std::abs(ahead) > kClockDifferenceMax.count();
}

void EncodeLink(const LinkDescription& link, proto::HealthReport::Link& message) {
  message.set_node(link.node.value);
  if (link.round_trip) {
    message.set_round_trip_micros(link.round_trip->count());
  }
  message.set_losses(link.losses);
  message.set_flapping(link.flapping);
  message.set_to_read_replica(link.to_read_replica);
  for (const PortDescription& port : link.ports) {
    proto::HealthReport::Port& added = *message.add_ports();
    added.set_protocol(port.protocol);
    added.set_address(port.address);
    added.set_reachable(port.reachable);
  }
}

LinkDescription DecodeLink(const proto::HealthReport::Link& message) {
  LinkDescription link{.node = NodeId{message.node()},
                       .losses = message.losses(),
                       .flapping = message.flapping(),
                       .to_read_replica = message.to_read_replica()};
  if (message.has_round_trip_micros()) {
    link.round_trip = std::chrono::microseconds(message.round_trip_micros());
  }
  for (const proto::HealthReport::Port& port : message.ports()) {
    link.ports.push_back({port.protocol(), port.address(), port.reachable()});
  }
  return link;
}

}  // namespace

bool HealthReport::MayLead() const {
  return (!HasBadDisk() && !full_disk && !Differs(ahead)) ||
         QUORATE_INJECTED(injected_bugs, lead_when_unwell);
}

Fitness HealthReport::fitness() const {
  if (!MayLead()) {
    return Fitness::kUnfit;
  }
  if (handicaps.empty() || QUORATE_INJECTED(injected_bugs, lead_when_unwell)) {
    return outside_leader_zones ? Fitness::kOutside : Fitness::kFit;
  }
  return HasHandicap(handicaps, Handicap::kRecovering) ? Fitness::kUnproven : Fitness::kHandicapped;
}

Conditions HealthReport::Problems() const {
  Conditions problems;
  if (Differs(ahead)) {
    // `clock_skewed`: A node does not lead, because its clock differs from most others by more than a second.
    problems.push_back(
        {"clock_skewed", Severity::kError,
         fmt::format("its clock is {:.1f} s {} most others",
                     static_cast<double>(std::abs(ahead)) / 1e6, ahead > 0 ? "ahead of" : "behind"),
         "Synchronize the clocks of all nodes."});
  }
  if (HasBadDisk()) {
    // `disk_stalled`: A node does not lead, because its disk hangs or takes more than a second for a write.
    problems.push_back(
        {"disk_stalled", Severity::kError,
         disk_problem.empty() ? "a write of its log took more than a second" : disk_problem,
         "Check the disk, and what else writes to it."});
  }
  if (full_disk) {
    problems.push_back({"disk_full", Severity::kError, "its disk is almost full",
                        "Free space on the disk, or enlarge it."});
  }
  return problems;
}

std::string EncodeHealth(const HealthReport& report) {
  proto::HealthReport message;
  message.set_wall_unix_micros(report.wall);
  message.set_ahead_micros(report.ahead);
  message.set_slow_disk(report.slow_log);
  message.set_full_disk(report.full_disk);
  message.set_run(report.run);
  message.set_hung_disk(report.hung_disk);
  message.set_all_slow(report.all_slow);
  message.set_disk_problem(report.disk_problem);
  message.set_log_sync_micros(report.log_sync_time.count());
  message.set_sync_micros(report.sync_time.count());
  message.set_http_address(report.ports.http);
  message.set_grpc_address(report.ports.grpc);
  message.set_outside_leader_zones(report.outside_leader_zones);
  message.set_read_replica(report.read_replica);
  message.set_catalog_quiesced_at(report.catalog_quiesced_at.value);
  for (const Handicap& handicap : report.handicaps) {
    proto::HealthReport::Handicap& added = *message.add_handicaps();
    added.set_kind(handicap.kind);
    added.set_what(handicap.what);
  }
  for (const LinkDescription& link : report.links) {
    EncodeLink(link, *message.add_links());
  }
  return message.SerializeAsString();
}

std::optional<HealthReport> DecodeHealth(const std::string& bytes) {
  proto::HealthReport message;
  if (!message.ParseFromString(bytes)) {
    return std::nullopt;
  }
  HealthReport report{.wall = message.wall_unix_micros(),
                      .ahead = message.ahead_micros(),
                      .slow_log = message.slow_disk(),
                      .full_disk = message.full_disk(),
                      .run = message.run(),
                      .hung_disk = message.hung_disk(),
                      .all_slow = message.all_slow(),
                      .log_sync_time = std::chrono::microseconds(message.log_sync_micros()),
                      .disk_problem = message.disk_problem(),
                      .sync_time = std::chrono::microseconds(message.sync_micros()),
                      .ports = {message.http_address(), message.grpc_address()},
                      .outside_leader_zones = message.outside_leader_zones(),
                      .read_replica = message.read_replica(),
                      .catalog_quiesced_at = Lsn{message.catalog_quiesced_at()}};
  for (const proto::HealthReport::Handicap& handicap : message.handicaps()) {
    report.handicaps.push_back({handicap.kind(), handicap.what()});
  }
  for (const proto::HealthReport::Link& link : message.links()) {
    report.links.push_back(DecodeLink(link));
  }
  return report;
}

}  // namespace quorate::cluster
