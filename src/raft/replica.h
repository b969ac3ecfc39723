// Replica is one member of a Raft group: a LogManager whose entries are committed once a majority
// of the configured voters has them on disk.
//
// It passes proposals, messages and ticks to the engine (consensus::RawNode) and carries out what
// the engine requests: writes (log::LogStore), messages (Transport) and the delivery of committed
// entries (log::StateMachine). Safety depends on the order of these steps, which README.md
// explains.
//
// All calls and callbacks run on the partition's strand. A replica has no thread and no timer: the
// owner calls Tick() for all its replicas from one timer. Only Start() and reads of old entries
// block. The latter happen for a lagging peer, and when a slow state machine catches up.
//
// A panic of the engine or an unreadable log fences this replica: it calls OnFenced() once and
// refuses every later call. Other replicas continue. To open another Replica may help, unless the
// reason was kCorruption.
//
// After a crash all promises to peers (votes, entries) still hold, because a replica sends a
// promise only after its write is durable.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/thread_annotations.h"
#include "consensus/conf_state.h"
#include "consensus/raw_node.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/random.h"
#include "env/strand.h"
#include "log/log_manager.h"
#include "log/log_store.h"
#include "raft/internal/delivery_window.h"
#include "raft/internal/election_timer.h"
#include "raft/internal/hand_over.h"
#include "raft/internal/leadership.h"
#include "raft/internal/log_view.h"
#include "raft/internal/membership.h"
#include "raft/internal/persist_queue.h"
#include "raft/internal/unsafe_options.h"
#include "raft/read_queue.h"
#include "raft/transport.h"

namespace quorate::raft {

struct ReplicaOptions {
  // An election starts after [election_ticks, 2 * election_ticks) ticks without a leader.
  std::uint32_t election_ticks = 10;
  std::uint32_t heartbeat_ticks = 2;
  // A follower stops answering heartbeats while a write takes longer, so that its leader does not count on it.
  std::uint32_t write_ticks_max = 80;

  // For each peer, messages_max * bytes_max may be in transit.
  std::uint32_t inflight_messages_max = 64;
  std::size_t message_bytes_max = 1 << 20;

  std::size_t uncommitted_bytes_max = 64 << 20;  // Append() refuses beyond; one entry always fits.
  std::size_t committed_bytes_per_ready_max = 4 << 20;
  // Entries that the state machine holds and has not applied. More stays in the log and is read
  // from there later. One entry always fits.
  std::size_t unapplied_bytes_max = 64 << 20;
  std::size_t cache_bytes_max = 8 << 20;  // Of entries that are durable already.
  // A follower delivers committed entries in batches of this size, because a batch costs a fraction
  // of what its entries cost one by one. A heartbeat or a read makes it deliver earlier.
  std::size_t gathered_entries_max = 64;
  std::size_t gathered_bytes_max = 256 << 10;

  ReadQueueOptions reads{};

  // Whether a member that needs dropped entries can copy the state of another one instead. If not,
  // Compact() keeps every entry that some member lacks.
  bool offers_checkpoints = false;
  // An offer is repeated after so many ticks, until the member has entries again.
  std::uint32_t offer_ticks = 5;
  // So long entries are kept for a member that copies the state, or that answers and does not advance.
  std::uint32_t offer_kept_ticks = 6000;

  std::uint64_t seed = 0;  // For simulation: unless 0, it determines the elections.
  internal::UnsafeOptions testing{};
};

// What the owner has measured. Both are 0 while links and disks are fast.
struct Delays {
  std::uint32_t round_ticks = 0;       // In so many a majority stores something and answers.
  std::uint32_t extra_read_ticks = 0;  // Beyond ReadQueueOptions::wait_ticks_max.
};

class Replica final : public log::LogManager {
 public:
  // Everything here outlives the replica.
  struct Environment {
    env::Strand& strand;
    log::LogStore& logs;
    Transport& transport;
    env::Random& random;
    env::Logger& logger;
    env::Metrics& metrics;
    // On the strand: the leader at `offer.from` has dropped entries that this replica lacks, and
    // offers a checkpoint. May be empty.
    std::function<void(const Message& offer)> on_behind = {};
    // On the strand: whether the link to the node of another member works. Empty: none is known to.
    std::function<bool(ReplicaId member)> is_connected = {};
  };

  // The partition was bootstrapped in `logs`.
  Replica(StorageId storage_id, const Environment& environment, const ReplicaOptions& options);

  // REQUIRES: Stop() has finished, or a test simulates a crash. Later completions of writes have no
  // effect.
  ~Replica() override;

  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // A sole voter makes itself leader at once.
  Status Start(log::StateMachine& machine, const log::StoredLog& stored, Position applied) override;
  Result<Position> Append(std::string data) override;
  void Applied(Lsn lsn) override;
  void ReadBarrier(ReadDone done) override;
  std::optional<Lsn> DeliverKnown(Position answered) override;
  // True for a leader after its term fence that is the only member, with no change of that on its
  // way.
  bool CommitsAlone() const override { return commits_alone_.load(); }

  // Without checkpoints, drops only entries that every member has on disk. A leader knows this from
  // its peers' answers. Followers learn where its log begins, and drop entries up to there. With
  // checkpoints, a leader keeps what the members lack that answer it, and followers keep nothing for
  // others.
  void Compact(Lsn lsn) override;

  // If this replica leads, it transfers leadership to another voter, and tries again at each tick.
  // It does the same whenever it is elected again.
  void Resign() override;
  log::LogStatus status() const override;

  // Waits for running writes. Messages that depend on them are not sent.
  void Stop(Callback<> done) override;

  // Handles a message for this replica. Counts and drops one that is for another replica, from
  // outside the group, or unreadable.
  void Step(const Message& message);

  // One unit of time has passed. The owner need not call this while WantsTicks() is false.
  void Tick(Delays delays = {});
  bool WantsTicks() const;
  // Whether time would bring nothing but heartbeats: the whole log is durable and committed, no read or change is under
  // way, and on the leader all members have everything and answer.
  bool IsIdle();

  // Starts an election now. Has no effect on the leader.
  // The creator of a group skips the pre-vote of the first election, because there is no leader to protect.
  enum class Candidate : std::uint8_t { kAny, kCreator };
  Status Campaign(Candidate candidate = Candidate::kAny);
  // Whether Campaign() would disturb an election that may still succeed, or the turn of another voter.
  bool AwaitsElection() const;
  // If `leader` leads, its process is known to have ended: this replica votes for another one at
  // once. Returns the last pre-vote that it ignored because of that leader, for another Step().
  std::optional<Message> ForgetLeader(ReplicaId leader);

  // On the leader: how far the other members are. Empty on other replicas.
  std::vector<consensus::PeerProgress> Progress();
  const consensus::ConfState& conf() const;
  // Whether no change of the configuration is on its way.
  bool IsSettled() const;

  // Transfers leadership to `to`. Append() fails with kUnavailable until this succeeds or an
  // election timeout ends the attempt. kNotLeader; kUnavailable if `to` cannot lead.
  Status TransferLeadership(ReplicaId to);

  // Appends a change of the configuration; it takes effect, on each replica, where its entry stands
  // in the order of application. Refused as Append() is, and with kConflict: a change is pending,
  // it does not fit, or it would take the vote of this leader.
  Result<Position> ProposeConfChange(const consensus::ConfChange& change);

 private:
  // Proposals of one burst, not yet shown to the engine.
  struct Burst {
    Position first;
    std::vector<std::string> payloads;
    std::size_t bytes = 0;
  };
  struct Counters {
    env::Counter& dropped_foreign;
    env::Counter& dropped_invalid;
    env::Counter& dropped_checkpoint;
    env::Counter& dropped_resigned;
    env::Counter& leaderships;
    env::Counter& fences;
  };

  bool running() const QUORATE_REQUIRES(strand_);
  Status CheckRunning() const QUORATE_REQUIRES(strand_);

  // Start()
  Status Open(const log::StoredLog& stored, Position applied) QUORATE_REQUIRES(strand_);

  // Input
  Status CheckMayPropose(const consensus::NodeStatus& now) const QUORATE_REQUIRES(strand_);
  Status FlushBurst() QUORATE_REQUIRES(strand_);
  void ApplyTo(Lsn lsn) QUORATE_REQUIRES(strand_);
  Status ApplyConfChanges(Lsn upto) QUORATE_REQUIRES(strand_);
  void SaveConfState(Lsn lsn) QUORATE_REQUIRES(strand_);
  bool MustWriteHardState(const consensus::Ready& ready) const QUORATE_REQUIRES(strand_);
  void OnPersisted();
  void SettleDurable() QUORATE_REQUIRES(strand_);
  Lsn CompactionFloor() QUORATE_REQUIRES(strand_);
  bool IsStuck(const consensus::PeerProgress& peer, Lsn applied) QUORATE_REQUIRES(strand_);

  // The ready loop
  void ScheduleDrain() QUORATE_REQUIRES(strand_);
  void Drain();
  Status HandleReady() QUORATE_REQUIRES(strand_);
  void Send(std::vector<consensus::OutgoingMessage> messages) QUORATE_REQUIRES(strand_);
  void Persist(consensus::Ready& ready) QUORATE_REQUIRES(strand_);
  void SendAheadOfSyncs(std::vector<consensus::OutgoingMessage>& messages)
      QUORATE_REQUIRES(strand_);
  bool MayPassSyncs(const consensus::OutgoingMessage& message) const QUORATE_REQUIRES(strand_);
  void Deliver(std::span<const consensus::EntryView> committed) QUORATE_REQUIRES(strand_);
  bool Gathers() const QUORATE_REQUIRES(strand_);
  Status DeliverHeldBack() QUORATE_REQUIRES(strand_);
  void AnswerReads(const std::vector<consensus::ReadState>& reads) QUORATE_REQUIRES(strand_);
  bool AskForReads() QUORATE_REQUIRES(strand_);
  Result<consensus::Checkpoint> OfferCheckpoint(ReplicaId to) QUORATE_REQUIRES(strand_);
  void RepeatOffers() QUORATE_REQUIRES(strand_);
  bool Answers(const consensus::PeerProgress& peer) const QUORATE_REQUIRES(strand_);
  Lsn KeptForOffers() QUORATE_REQUIRES(strand_);
  bool Has(Position position) QUORATE_REQUIRES(strand_);
  bool CampaignIfAlone() QUORATE_REQUIRES(strand_);

  // Time
  Status TickEngine() QUORATE_REQUIRES(strand_);
  bool LeaderWaits() QUORATE_REQUIRES(strand_);
  bool Reaches(ReplicaId member) const { return is_connected_ && is_connected_(member); }

  // Roles
  Status NoteRole(const consensus::NodeStatus& now, std::span<const consensus::EntryView> appended)
      QUORATE_REQUIRES(strand_);
  void HandOverLeadership() QUORATE_REQUIRES(strand_);
  void AnnounceLeading() QUORATE_REQUIRES(strand_);
  void LoseLeadership(const consensus::NodeStatus& now) QUORATE_REQUIRES(strand_);
  void NoteWhetherAlone() QUORATE_REQUIRES(strand_);

  // Fences the replica and returns false if `status` is an error.
  bool FenceOnError(const Status& status) QUORATE_REQUIRES(strand_);
  void Fence(const Error& reason) QUORATE_REQUIRES(strand_);
  void FinishStop() QUORATE_REQUIRES(strand_);

  // injected_bugs.cc
  void PersistWrongly(log::PersistRequest request, consensus::Ready& ready)
      QUORATE_REQUIRES(strand_);

  const StorageId storage_id_;
  env::Strand& strand_;
  log::LogStore& logs_;
  Transport& transport_;
  env::Random& random_;
  env::Logger& logger_;
  const ReplicaOptions options_;
  const Counters counters_;

  const std::function<void(const Message&)> on_behind_;
  const std::function<bool(ReplicaId)> is_connected_;

  // Tasks on their way to the strand hold a weak one: they find out that the replica is gone.
  std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);

  log::StateMachine* machine_ QUORATE_GUARDED_BY(strand_) = nullptr;  // Null before Start().
  log::Identity identity_ QUORATE_GUARDED_BY(strand_);
  internal::LogView view_ QUORATE_GUARDED_BY(strand_);
  mutable std::optional<consensus::RawNode> node_ QUORATE_GUARDED_BY(strand_);
  ReadQueue reads_ QUORATE_GUARDED_BY(strand_);

  Burst burst_ QUORATE_GUARDED_BY(strand_);
  consensus::HardState hard_state_ QUORATE_GUARDED_BY(strand_);    // As of the newest ready.
  consensus::HardState hard_written_ QUORATE_GUARDED_BY(strand_);  // Handed to the store.
  internal::PersistQueue persists_ QUORATE_GUARDED_BY(strand_);
  std::size_t writes_under_way_ QUORATE_GUARDED_BY(strand_) = 0;
  bool drain_posted_ QUORATE_GUARDED_BY(strand_) = false;

  internal::Membership members_ QUORATE_GUARDED_BY(strand_);
  internal::DeliveryWindow window_ QUORATE_GUARDED_BY(strand_);  // What the machine was handed.
  Lsn machine_applied_ QUORATE_GUARDED_BY(strand_);              // The machine has applied these.
  Lsn everywhere_ QUORATE_GUARDED_BY(strand_);  // Every member has these, as others told.

  // Checkpoints offered to members that need dropped entries.
  struct Offer {
    Lsn first{};              // Entries after it are kept.
    Position newest{};        // What the last message offered.
    std::uint32_t age = 0;    // In ticks.
    std::uint32_t quiet = 0;  // Ticks since the last message.
    bool sent = false;        // And its fate was not reported to the engine.
  };
  std::map<ReplicaId, Offer> offers_ QUORATE_GUARDED_BY(strand_);
  // Where each member was when the log was last cut, and since which tick.
  struct Standstill {
    Lsn matched{};
    std::uint64_t since = 0;
  };
  std::map<ReplicaId, Standstill> standstills_ QUORATE_GUARDED_BY(strand_);
  std::map<ReplicaId, std::uint64_t> answered_at_ QUORATE_GUARDED_BY(strand_);  // In ticks.
  std::uint64_t ticks_ QUORATE_GUARDED_BY(strand_) = 0;
  std::uint32_t round_ticks_ QUORATE_GUARDED_BY(strand_) = 0;     // As of the last tick.
  std::uint32_t overtime_ticks_ QUORATE_GUARDED_BY(strand_) = 0;  // Since LeaderWaits() is true.
  internal::ElectionTimer election_ QUORATE_GUARDED_BY(strand_){options_.election_ticks};
  std::optional<Message> ignored_pre_vote_ QUORATE_GUARDED_BY(strand_);

  internal::Leadership leadership_ QUORATE_GUARDED_BY(strand_);
  internal::HandOver hand_over_ QUORATE_GUARDED_BY(strand_);
  bool campaign_at_start_ QUORATE_GUARDED_BY(strand_) = false;
  std::atomic<bool> commits_alone_{false};  // Written on the strand.

  std::optional<Error> fenced_ QUORATE_GUARDED_BY(strand_);
  bool stopping_ QUORATE_GUARDED_BY(strand_) = false;
  std::optional<Callback<>> stopped_ QUORATE_GUARDED_BY(strand_);
};

}  // namespace quorate::raft
