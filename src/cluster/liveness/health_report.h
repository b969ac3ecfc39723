// HealthReport is what a node reports of itself to the others, every second.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/common/descriptions.h"

namespace quorate::cluster {

// Fitness ranks how well a node would lead. The best value comes first.
enum class Fitness : std::uint8_t {
  kFit,
  kOutside,      // The node is sound, but in none of the zones that should lead.
  kUnproven,     // The node had a handicap or was away a short while ago.
  kHandicapped,  // The node is slow, far or flapping.
  kUnfit,        // HealthReport::MayLead() is false.
};

// ClientPorts has the addresses at which a node takes forwarded requests, as HOST:PORT. An address
// is empty if the node has no such port.
struct ClientPorts {
  std::string http{};
  std::string grpc{};
};

struct HealthReport {
  std::int64_t wall = 0;  // The node's clock in microseconds since 1970.
  // The number of microseconds by which the node's clock is ahead of most others.
  std::int64_t ahead = 0;
  bool slow_log = false;  // The result of DiskStallDetector::IsSlow().
  bool full_disk = false;
  std::uint64_t run = 0;   // This value changes when the node restarts.
  bool hung_disk = false;  // True if DiskStallDetector::Check() fails.
  // True if no other node has a fast disk, so that `slow_log` is no fault of this one.
  bool all_slow = false;
  std::chrono::microseconds log_sync_time{0};  // The time is 0 unless the log is busy.
  std::string disk_problem{};
  std::chrono::microseconds sync_time{0};  // The time is 0 if it is unknown.
  ClientPorts ports{};
  std::vector<Handicap> handicaps{};
  std::vector<LinkDescription> links{};
  bool outside_leader_zones = false;
  bool read_replica = false;
  Lsn catalog_quiesced_at{};  // Partition::quiesced_at() of the meta partition, or 0.

  bool HasBadDisk() const { return hung_disk || (slow_log && !all_slow); }
  bool MayLead() const;
  Fitness fitness() const;
  // Returns the conditions that keep the node from leading, such as "its disk is almost full".
  Conditions Problems() const;
};

// These two functions encode and decode the answer to the call kReportHealth.
std::string EncodeHealth(const HealthReport& report);
std::optional<HealthReport> DecodeHealth(const std::string& bytes);

}  // namespace quorate::cluster
