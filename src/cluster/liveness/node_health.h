// NodeHealth finds out which nodes should not lead groups now, this one among them:
//
//   slow log   a write of the log takes more than a second: every push would wait for it
//   clock      it differs by more than a second from those of most nodes
//   full disk  this node would refuse pushes
//
// Nodes ask one another every second. The first two are measured, not configured.
//
// Safe from any thread. Nothing blocks, except that Poll() may ask the system for the space on disks.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/disk/disk_guard.h"
#include "cluster/disk/disk_stall_detector.h"
#include "cluster/rpc/rpc_server.h"
#include "env/clock.h"
#include "peer/links.h"

namespace quorate::cluster {

struct HealthReport {
  std::int64_t wall = 0;   // The node's clock in microseconds since 1970.
  std::int64_t ahead = 0;  // By so many microseconds it differs from most others.
  bool slow_log = false;
  bool full_disk = false;

  bool MayLead() const;
  // Sentences without a subject, such as "its disk is almost full".
  std::vector<std::string> Problems() const;
};

// By how much this node's clock is ahead of most, given by how much it is ahead of each other node. 0 if as
// many agree with it as do not.
std::chrono::microseconds AheadOfMost(std::vector<std::chrono::microseconds> ahead_of_others);

class NodeHealth {
 public:
  // All outlive it.
  struct Deps {
    const env::Clock& clock;
    const DiskStallDetector& log;
    const DiskGuard& guard;
    peer::Links& links;
  };

  explicit NodeHealth(const Deps& deps);

  NodeHealth(const NodeHealth&) = delete;
  NodeHealth& operator=(const NodeHealth&) = delete;

  // Every tenth of a second.
  void Poll();
  // Every second.
  void AskOthers();

  // Answers the call kHealth.
  std::string Answer() const;

  HealthReport Here() const;
  // As it was heard lately. A node that was not heard of has no problems.
  HealthReport Of(NodeId node) const;
  // For how long a disk has been full without a pause. Nothing: it has space.
  std::optional<std::chrono::nanoseconds> FullHere() const;
  std::optional<std::chrono::nanoseconds> FullAt(NodeId node) const;
  bool IsAnyOtherFull() const;
  // Other nodes that have said lately that their log is not slow.
  std::size_t CountOthersWithFastLogs() const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  struct Heard {
    HealthReport report;
    std::chrono::microseconds ahead{0};  // This node's clock, of that node's.
    std::chrono::nanoseconds at{0};
    std::chrono::nanoseconds full_since{0};  // Only if the report says that it is.
  };
  // Shared with answers, which may be late.
  struct State {
    Mutex mutex;  // Guards what follows.
    std::map<NodeId, Heard> heard QUORATE_GUARDED_BY(mutex);
  };

  bool IsFresh(const Heard& heard) const;

  const Deps deps_;
  const std::shared_ptr<State> state_ = std::make_shared<State>();
  std::atomic<bool> full_disk_{false};
  std::atomic<std::chrono::nanoseconds> full_since_{};
};

}  // namespace quorate::cluster

namespace quorate {

template <>
struct Fields<cluster::HealthReport> {
  static void Visit(auto& archive, auto& report) {
    archive(report.wall, report.ahead, report.slow_log, report.full_disk);
  }
};

}  // namespace quorate
