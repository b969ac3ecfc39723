// PeerTable has one row for each other node: its last report, the round trip to it, the recent losses of contact, and
// whether its ports for clients answer. NodeHealth fills it.
//
// It counts rounds of about a second rather than reading a clock, so that a process that was paused blames no other node.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/liveness/health_report.h"
#include "peer/links.h"

namespace quorate::cluster {

// A lower one is the better choice for a forwarded request. Nodes that differ little have the same.
struct ForwardingRank {
  enum class Risk : std::uint8_t { kNone, kMayFail, kFails };
  Risk risk = Risk::kNone;
  int delay = 0;  // Grows by one when the round trip and the sync time double.

  friend auto operator<=>(const ForwardingRank&, const ForwardingRank&) = default;
};

class PeerTable {
 public:
  struct Answer {
    HealthReport report{};
    std::chrono::nanoseconds asked_at{0};  // By the monotonic clock.
    std::chrono::microseconds round_trip{0};
    std::chrono::microseconds ahead{0};  // This node's clock, of that node's.
    // Otherwise it came through a third node, and the link still counts as lost.
    bool direct = true;
  };
  struct Probe {
    NodeId node;
    std::size_t port = 0;
    std::string address;
    std::chrono::milliseconds timeout{0};
  };

  // Every second. Forgets the nodes that are not among `peers`.
  void BeginRound(const std::vector<peer::PeerState>& peers);
  void NoteAnswer(NodeId node, Answer answer);
  // The probes of ports that are due. The caller ends each with NoteProbe().
  std::vector<Probe> BeginProbes();
  void NoteProbe(const Probe& probe, bool answered);

  // These see only nodes that have answered lately. The lists leave out read replicas, which are no measure for a voter.
  std::vector<HealthReport> ListReports() const;
  std::vector<std::chrono::microseconds> ListClockDifferences() const;
  std::optional<HealthReport> FindReport(NodeId node) const;
  std::optional<std::chrono::nanoseconds> FullSince(NodeId node) const;
  bool IsAnyFull() const;

  // Of every node that has ever answered.
  std::vector<LinkDescription> ListLinks() const;
  // As the node reports it, but kUnproven at best until it has answered steadily for a while.
  Fitness FitnessOf(NodeId node) const;
  ForwardingRank RankOf(NodeId node) const;

 private:
  using Round = std::int64_t;

  struct Port {
    std::string address;
    std::optional<bool> reachable;
    int failures = 0;  // In a row.
    Round due = 0;
    bool probing = false;
  };
  struct Row {
    Answer last;
    Round answered = 0;
    std::uint64_t run = 0;                   // Of the last direct answer.
    std::chrono::nanoseconds full_since{0};  // Only if the report says that it is.
    std::deque<std::chrono::microseconds> round_trips;
    bool lost = false;       // Until the next direct answer.
    bool own_fault = false;  // This node has lost all others at the same time.
    Round returned = 0;
    Round proven = 0;          // From then on it counts as steady.
    std::deque<Round> losses;  // When they ended.
    bool probes_loopback = true;
    std::array<Port, 2> ports;  // HTTP and gRPC.
  };

  void NoteReturn(Row& row, std::uint64_t run) const QUORATE_REQUIRES(mutex_);
  bool IsFresh(const Row& row) const QUORATE_REQUIRES(mutex_);
  bool Flaps(const Row& row) const QUORATE_REQUIRES(mutex_);
  const Row* FindFresh(NodeId node) const QUORATE_REQUIRES(mutex_);

  mutable Mutex mutex_;  // Guards what follows.
  Round round_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::map<NodeId, Row> rows_ QUORATE_GUARDED_BY(mutex_);  // From a node's first answer on.
};

}  // namespace quorate::cluster
