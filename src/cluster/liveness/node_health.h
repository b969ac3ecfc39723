// NodeHealth knows how well each node works, this one among them. The nodes ask one another every second, and the
// answers fill the PeerTable. Each node judges itself and reports the result, so that all act on the same verdict:
//
//   problems    a write takes more than a second, the clock differs from most others, or the disk is full. It may not lead
//   handicaps   it is slow, far or flapping (HandicapJudge). It leads only where no better node can
//
// Safe from any thread. Nothing blocks, except that Poll() may ask the system for the space on disks.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/disk_guard.h"
#include "cluster/disk/disk_stall_detector.h"
#include "cluster/liveness/handicap_judge.h"
#include "cluster/liveness/health_report.h"
#include "cluster/liveness/peer_table.h"
#include "cluster/rpc/rpc_server.h"
#include "env/clock.h"
#include "peer/links.h"

namespace quorate::cluster {

// Returns by how much this node's clock is ahead of most nodes, given by how much it is ahead of
// each other node. Returns 0 if as many nodes agree with it as do not.
std::chrono::microseconds AheadOfMost(std::vector<std::chrono::microseconds> ahead_of_others);

class NodeHealth {
 public:
  // All references outlive the NodeHealth. `links` must stop before it is destroyed.
  struct Deps {
    const env::Clock& clock;
    const DiskStallDetector& log;
    const DiskGuard& guard;
    peer::Links& links;
    NodeId self{};
    ProbePort probe_port{};
    std::optional<bool> in_leader_zone{};  // The value is nullopt if no zone is preferred.
    bool read_replica = false;
    std::function<Lsn()> catalog_quiesced_at = [] { return Lsn{}; };
  };

  explicit NodeHealth(Deps deps);

  NodeHealth(const NodeHealth&) = delete;
  NodeHealth& operator=(const NodeHealth&) = delete;

  // Checks this node's disks. Call it every tenth of a second, unless the node rests.
  void Poll();
  // Asks the other nodes for their reports. Call it every second.
  void AskOthers(bool at_rest = false);
  // Sets the ports that the other nodes check from now on.
  void SetPorts(ClientPorts ports);

  const PeerTable& table() const { return *table_; }
  HealthReport Here() const;
  // Returns the recent report of `node`. A node without a recent report counts as having no
  // problems.
  HealthReport Of(NodeId node) const;
  // The next two functions return for how long a disk of this node, or of `node`, has been full
  // without a pause. They return nullopt if the disks have space.
  std::optional<std::chrono::nanoseconds> FullHere() const;
  std::optional<std::chrono::nanoseconds> FullAt(NodeId node) const;
  // Counts the other nodes that have lately reported that their log is not slow.
  std::size_t CountOthersWithFastLogs() const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  void Ask(NodeId node);
  void ProbePorts(bool at_rest);

  const Deps deps_;
  const std::uint64_t run_;
  // The callbacks of probes share the table, because they may run late.
  const std::shared_ptr<PeerTable> table_ = std::make_shared<PeerTable>();
  std::atomic<bool> full_disk_{false};
  std::atomic<std::chrono::nanoseconds> full_since_{};

  mutable Mutex mutex_;  // The mutex guards the members below.
  HandicapJudge judge_ QUORATE_GUARDED_BY(mutex_);
  ClientPorts ports_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
