// HealthReport is what a node reports of itself to the others, every second.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/common/descriptions.h"

namespace quorate::cluster {

// How well a node would lead, the best first.
enum class Fitness : std::uint8_t {
  kFit,
  kOutside,      // It is sound, but in none of the zones that should lead.
  kUnproven,     // It had a handicap or was away a short while ago.
  kHandicapped,  // It is slow, far or flapping.
  kUnfit,        // HealthReport::MayLead() is false.
};

// Where a node takes forwarded requests, as HOST:PORT. Empty: nowhere.
struct ClientPorts {
  std::string http{};
  std::string grpc{};
};

struct HealthReport {
  std::int64_t wall = 0;   // The node's clock in microseconds since 1970.
  std::int64_t ahead = 0;  // By so many microseconds it differs from most others.
  bool slow_log = false;   // DiskStallDetector::IsSlow()
  bool full_disk = false;
  std::uint64_t run = 0;   // Changes when the node restarts.
  bool hung_disk = false;  // DiskStallDetector::Check() fails.
  bool all_slow = false;   // No other node has a fast disk, so `slow_log` is no fault of this one.
  std::chrono::microseconds log_sync_time{0};  // 0 unless the log is busy.
  std::string disk_problem{};
  std::chrono::microseconds sync_time{0};  // 0 if unknown.
  ClientPorts ports{};
  std::vector<Handicap> handicaps{};
  std::vector<LinkDescription> links{};
  bool outside_leader_zones = false;
  bool read_replica = false;

  bool HasBadDisk() const { return hung_disk || (slow_log && !all_slow); }
  bool MayLead() const;
  Fitness fitness() const;
  // Returns the conditions that keep the node from leading, such as "its disk is almost full".
  Conditions Problems() const;
};

// The answer to the call kReportHealth.
std::string EncodeHealth(const HealthReport& report);
std::optional<HealthReport> DecodeHealth(const std::string& bytes);

}  // namespace quorate::cluster
