// Pace lengthens the timeouts of a node while its links or disks are slow (docs/decisions/0041).
//
// A timeout in the code is the one for fast nodes. A wait for a group passes it through Extend().
// Only progress depends on the result, never safety.
//
// Safe from any thread. One thread at a time calls Follow().
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <vector>

namespace quorate::txn {

class Pace {
 public:
  using Duration = std::chrono::milliseconds;

  static constexpr Duration kElectionTimeout{1000};
  static constexpr Duration kPeriod{100};  // One tick of a group.

  static std::uint32_t ToTicks(Duration time) { return static_cast<std::uint32_t>(time / kPeriod); }

  struct OtherNode {
    bool alive = false;
    Duration round_trip{0};
    Duration sync{0};
    bool may_vote = true;  // Otherwise only calls wait for it.
  };

  explicit Pace(Duration election_timeout = kElectionTimeout)
      : election_timeout_(election_timeout) {}

  // Takes the newest measurements, once in kPeriod.
  void Follow(Duration own_sync, const std::vector<OtherNode>& others);

  Duration election_timeout() const { return election_timeout_; }
  // How long a majority takes to store something and to answer. 0 if it is fast, or if there is none.
  Duration round() const { return round_; }

  // For a wait that may include an election and a commit.
  Duration Extend(Duration timeout) const;
  // For a call or a new connection to another node, which may be farther away than the majority.
  Duration ExtendCall(Duration timeout) const;

 private:
  const Duration election_timeout_;
  std::atomic<Duration> round_{};
  std::atomic<Duration> recent_round_{};  // Rises with round_, and falls slowly.
  std::atomic<Duration> longest_round_trip_{};
};

}  // namespace quorate::txn
