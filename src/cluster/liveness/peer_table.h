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

// ForwardingRank orders the nodes for a forwarded request. A lower rank is the better choice. Nodes
// that differ little have the same rank.
struct ForwardingRank {
  enum class Risk : std::uint8_t { kNone, kMayFail, kFails };
  Risk risk = Risk::kNone;
  // The round trip plus the sync time, on a logarithmic scale: 0 below 20 ms, 1 below 40 ms, and
  // one more for each doubling.
  int delay = 0;

  friend auto operator<=>(const ForwardingRank&, const ForwardingRank&) = default;
};

class PeerTable {
 public:
  struct Answer {
    HealthReport report{};
    std::chrono::nanoseconds asked_at{0};  // The time of the question, by the monotonic clock.
    std::chrono::microseconds round_trip{0};
    // The amount by which this node's clock is ahead of the other node's.
    std::chrono::microseconds ahead{0};
    // False if the answer came through a third node. The link then still counts as lost.
    bool direct = true;
  };
  struct Probe {
    NodeId node;
    std::size_t port = 0;
    std::string address;
    std::chrono::milliseconds timeout{0};
  };

  // Begins a round, and forgets the nodes that are not among `peers`. Call it every second.
  void BeginRound(const std::vector<peer::PeerState>& peers);
  void NoteAnswer(NodeId node, Answer answer);
  // Returns the probes of ports that are due. The caller ends each with NoteProbe(). Ports
  // that answer are probed less often `at_rest`.
  std::vector<Probe> BeginProbes(bool at_rest = false);
  void NoteProbe(const Probe& probe, bool answered);

  // The next five functions consider only nodes that have answered lately. The lists leave out read
  // replicas, because a voter should not be compared with them.
  std::vector<HealthReport> ListReports() const;
  std::vector<std::chrono::microseconds> ListClockDifferences() const;
  std::optional<HealthReport> FindReport(NodeId node) const;
  std::optional<std::chrono::nanoseconds> FullSince(NodeId node) const;
  bool IsAnyFull() const;

  // If the last answers of all `nodes` report their catalogs as quiesced at `lsn`, returns the time
  // of the oldest question. None of them had acknowledged a later entry then.
  std::optional<std::chrono::nanoseconds> FindCatalogUnchanged(const std::vector<NodeId>& nodes,
                                                               Lsn lsn) const;

  // Describes the link to every node that has ever answered.
  std::vector<LinkDescription> ListLinks() const;
  // Returns the fitness that the node reports, but kUnproven at best until it has answered steadily
  // for a while.
  Fitness FitnessOf(NodeId node) const;
  ForwardingRank RankOf(NodeId node) const;

 private:
  using Round = std::int64_t;

  struct Port {
    std::string address;
    std::optional<bool> reachable;
    int failures = 0;  // The number of consecutive failed probes.
    Round due = 0;
    bool probing = false;
  };
  struct Row {
    Answer last;
    Round answered = 0;
    std::uint64_t run = 0;  // The HealthReport::run of the last direct answer.
    // The time is valid only if the report has `full_disk`.
    std::chrono::nanoseconds full_since{0};
    std::deque<std::chrono::microseconds> round_trips;
    bool lost = false;       // True from a loss of contact until the next direct answer.
    bool own_fault = false;  // True if this node has lost all others at the same time.
    Round returned = 0;
    Round proven = 0;          // The node counts as steady from this round on.
    std::deque<Round> losses;  // The rounds in which the recent losses of contact ended.
    bool probes_loopback = true;
    std::array<Port, 2> ports;  // The ports for HTTP and for gRPC.
  };

  void NoteReturn(Row& row, std::uint64_t run) const QUORATE_REQUIRES(mutex_);
  bool IsFresh(const Row& row) const QUORATE_REQUIRES(mutex_);
  bool Flaps(const Row& row) const QUORATE_REQUIRES(mutex_);
  const Row* FindFresh(NodeId node) const QUORATE_REQUIRES(mutex_);

  mutable Mutex mutex_;  // The mutex guards the members below.
  Round round_ QUORATE_GUARDED_BY(mutex_) = 0;
  // A node has a row from its first answer on.
  std::map<NodeId, Row> rows_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
