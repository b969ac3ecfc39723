// RawNode: one replica of one Raft group, without disk, network, threads or clock.
//
// The host passes in ticks, messages and proposals, and carries out each returned Ready: write,
// send, apply. The engine is a Rust library (engine/README.md), which documents its guards.
//
// The ready loop. The order is binding; README.md gives the reasons.
//   1. for each finished write, in order: OnPersist(number), then send that Ready's
//      persisted_messages; if it had a checkpoint, AdvanceApplyTo(checkpoint position) between
//   2. for each committed entry applied: ApplyConfChange() if it is one, at its place, then
//      AdvanceApplyTo()
//   3. Step(), Propose() (all waiting payloads in one call), ReadIndex(), Tick()
//   4. while HasReady(): TakeReady(); send `messages`; make checkpoint, entries and hard state
//      readable through Storage and queue them as ONE atomic write, in order; queue `committed`;
//      AdvanceAppend(), before any other call on this node
//
// Threads: one at a time may call. Use the host's strand.
//
// Failure: a panic in the engine or a wrong answer of Storage fences this replica. The call fails
// with kCorruption, poisoned() is true, and every later call fails in the same way. Discard what
// the last call returned. Other replicas of the process continue. To recover, destroy the RawNode
// and open a new one over the same disk. No exception leaves this class.
#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "consensus/conf_state.h"
#include "consensus/entry.h"
#include "consensus/message.h"
#include "consensus/storage.h"
#include "consensus/unsafe_options.h"

namespace quorate::consensus {

enum class Role : std::uint8_t { kFollower = 0, kCandidate = 1, kLeader = 2, kPreCandidate = 3 };

enum class LogLevel : std::uint8_t { kCritical = 1, kError, kWarning, kInfo, kDebug, kTrace };
using LogSink = absl::AnyInvocable<void(LogLevel, std::string_view)>;

namespace internal {
struct ReadyBufferFree {
  void operator()(void* buffer) const;
};
}  // namespace internal

// PreVote and CheckQuorum are always on. Append batching in the engine and lease reads are always
// off, because tests show that each of them loses promised data.
struct RawNodeOptions {
  ReplicaId id;
  Lsn applied;  // The durable applied LSN of the state machine.

  // An election starts after [election_ticks, 2 * election_ticks) ticks without a leader.
  std::uint32_t election_ticks = 10;
  std::uint32_t heartbeat_ticks = 2;

  // Unanswered appends for each peer. They count messages, so they can pin this number times
  // message_bytes_max.
  std::uint32_t inflight_messages_max = 64;
  std::uint64_t message_bytes_max = 1 << 20;  // Entries in one append; at least one.
  // Propose() returns kUnavailable when more bytes than this are uncommitted. It always accepts one
  // entry. REQUIRES: >= message_bytes_max.
  std::uint64_t uncommitted_bytes_max = 16 << 20;
  std::uint64_t committed_bytes_per_ready_max = 4 << 20;

  // Whether a leader announces each new commit index at once, in messages of its own. Otherwise the
  // index travels with the next entries, a heartbeat or the answer to a read. After a change of the
  // configuration the leader always announces it.
  bool announce_commits = true;

  // 0: election timeouts are random. Otherwise this seed determines them, so that the replica's
  // behaviour follows from its input alone.
  std::uint64_t seed = 0;

  UnsafeOptions testing{};
};

// What the host must do next. A Ready owns its data: the views are valid as long as it exists, on
// any thread, even after the RawNode is destroyed.
struct Ready {
  std::uint64_t number = 0;  // For OnPersist().
  bool must_sync = false;    // False: the write may be lost, but it must stay in order.
  std::optional<HardState> hard_state;
  std::optional<Checkpoint> checkpoint;   // Install before `entries`: replaces log and state.
  std::vector<EntryView> entries;         // Append, truncating at the first one's LSN.
  std::vector<EntryView> committed;       // Apply, in order. These entries are already synced here.
  std::vector<OutgoingMessage> messages;  // Send at once.
  std::vector<OutgoingMessage> persisted_messages;  // Send after OnPersist(number).
  std::vector<ReadState> reads;

  std::unique_ptr<void, internal::ReadyBufferFree> buffer;  // Owns the memory of the views.
};

struct NodeStatus {
  ReplicaId id;
  Term term;
  std::uint64_t vote = 0;
  Role role = Role::kFollower;
  ReplicaId leader;      // 0 is none.
  ReplicaId transferee;  // The target of a leadership transfer under way; 0 is none.
  Lsn commit;
  Lsn applied;
  Lsn persisted;
  Lsn last;
  std::uint64_t uncommitted_bytes = 0;
  std::uint64_t pending_reads = 0;
  bool promotable = false;  // A voter that may campaign.
  bool joint = false;
  std::uint32_t election_elapsed_ticks = 0;
};

enum class ProgressState : std::uint8_t { kProbe = 0, kReplicate = 1, kSnapshot = 2 };

struct PeerProgress {
  ReplicaId id;
  Lsn matched;
  Lsn next;
  Lsn committed;
  Lsn pending_snapshot;  // In kSnapshot: the checkpoint's LSN.
  ProgressState state = ProgressState::kProbe;
  bool paused = false;
  bool recent_active = false;
  bool learner = false;
};

class RawNode {
 public:
  // `storage` must outlive the node. `log` receives the engine's messages, at most at kInfo level.
  //   kInvalidArgument  the options contradict each other
  //   kCorruption       the stored data is inconsistent (commit or applied beyond the log)
  static Result<RawNode> Open(const RawNodeOptions& options, Storage& storage, LogSink log);

  ~RawNode();
  RawNode(RawNode&& other) noexcept;
  RawNode& operator=(RawNode&& other) noexcept;

  // --- Input ---

  // Has no effect on a sole voter with unsynced entries, because it could not elect itself yet.
  Status Tick();

  // Processes a message of a peer.
  //   kNotFound         an answer from a replica outside the configuration
  //   kInvalidArgument  not a message, not for this replica, or of a kind that peers must not send
  //                     (a forwarded proposal)
  // Count and drop both.
  Status Step(std::string_view message);

  // Starts an election now. Returns kUnavailable on a sole voter with unsynced entries. A replica without a vote only
  // lets the voters know that it wants a leader.
  Status Campaign();
  // The same, but it raises the term at once, which deposes a leader of the present term.
  Status CampaignWithoutPreVote();

  // Appends one entry for each payload, without gaps, and returns the position of the first.
  //   kNotLeader    nothing was done; status().leader may name the leader
  //   kUnavailable  nothing was done: a leadership transfer is under way, or uncommitted_bytes_max
  Result<Position> Propose(std::span<const std::string_view> payloads);

  // Like Propose(). Returns kConflict, and does nothing, if a change is pending, if the group is
  // (or is not) in a joint configuration, or if the leader itself would lose its vote.
  Result<Position> ProposeConfChange(const ConfChange& change);

  // Call this for every committed configuration change, also one with empty data, in the order of
  // application and before AdvanceApplyTo() covers it. Returns the new configuration; store it with
  // the applied LSN. A leader that is no longer a voter steps down.
  //   kConflict  the change does not fit the configuration. Every replica gets this answer, and the
  //              configuration stays as it was
  Result<ConfState> ApplyConfChange(EntryType type, std::string_view data);

  // Asks for the LSN at which a read is linearizable. The answer arrives in Ready::reads, or never
  // (lost messages, lost leadership): set a deadline and ask again. `context` must never be reused
  // in the group, not even for a retry, because a reused one may be answered with an old LSN.
  //   kNotLeader    no leader is known
  //   kUnavailable  the leader has not committed in its term yet
  Status ReadIndex(std::string_view context);

  // Transfers leadership to `to`. Proposals fail with kUnavailable until the transfer succeeds or
  // one election timeout has passed. Returns kUnavailable if `to` cannot take over.
  Status TransferLeader(ReplicaId to);

  // The transport could not deliver to `peer`.
  Status ReportUnreachable(ReplicaId peer);
  // Reports whether a message with is_snapshot was installed or failed. Call it for each such
  // message, or the engine sends the peer nothing more.
  Status ReportSnapshot(ReplicaId peer, bool failed);

  // On a follower: the process of its leader has ended. It votes for another one at once, instead of
  // after an election timeout without the leader. Has no effect on other replicas.
  Status ForgetLeader();

  // On other replicas than the leader: the leader of `entry.term` has said that this entry is committed.
  // Has no effect if the entry is not in the log here.
  Status LearnCommit(Position entry);

  // On a leader: sends a heartbeat to all members now.
  Status Ping();

  // --- Output ---

  // Also false when poisoned.
  bool HasReady() const;
  // REQUIRES: HasReady(), and AdvanceAppend() was called for the previous Ready. Otherwise returns
  // kInvalidArgument.
  Result<Ready> TakeReady();
  Status AdvanceAppend();
  // Reports that the writes of this Ready and of all earlier ones are durable.
  Status OnPersist(std::uint64_t number);
  // Returns kInvalidArgument, and does nothing, if `applied` is lower than before, or higher than
  // what is committed and persisted here.
  Status AdvanceApplyTo(Lsn applied);

  NodeStatus status() const;                     // Zeroes when poisoned.
  Result<std::vector<PeerProgress>> Progress();  // Returns kNotLeader on other replicas.

  bool poisoned() const;
  const std::string& poison_reason() const;  // Empty unless poisoned.

  // For tests: panics inside the engine, which must fence this replica and nothing else.
  Status PanicForTest();

 private:
  struct State;
  explicit RawNode(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

}  // namespace quorate::consensus
