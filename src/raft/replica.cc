#include "raft/replica.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/injected_bug.h"
#include "consensus/message.h"

namespace quorate::raft {
namespace {

env::Counter& DroppedCounter(env::Metrics& metrics, const char* reason) {
  return metrics.GetCounter("quorate_raft_messages_dropped_total",
                            "Messages of other replicas that were not taken, by reason.",
                            {{"reason", reason}});
}

consensus::LogSink EngineLog(env::Logger& logger, StorageId storage_id) {
  return [&logger, storage_id](consensus::LogLevel level, std::string_view text) {
    const bool grave = level <= consensus::LogLevel::kError;
    logger.Log(grave ? env::Severity::kWarning : env::Severity::kDebug, "consensus engine",
               {{"partition", PartitionOf(storage_id).value}, {"note", text}});
  };
}

Error NotLeader(ReplicaId leader) {
  return Error(Code::kNotLeader, leader.value == 0
                                     ? std::string("no leader is known")
                                     : "replica " + std::to_string(leader.value) + " leads");
}

Error Damaged(const std::string& what) {
  return Error(Code::kCorruption, what);
}

// The stored configuration may be older than the log's first entry where an early log::LocalLog cut
// the log. That replica was alone, so the entries dropped changed nothing.
Status CheckConfKnown(const log::StoredLog& stored, bool alone) {
  if (stored.conf_state_lsn < stored.truncated.lsn && !alone) {
    return Damaged("the configuration is older than the log's first entry");
  }
  return Ok();
}

}  // namespace

Replica::Replica(StorageId storage_id, const Environment& environment,
                 const ReplicaOptions& options)
    : storage_id_(storage_id),
      strand_(environment.strand),
      logs_(environment.logs),
      transport_(environment.transport),
      random_(environment.random),
      logger_(environment.logger),
      options_(options),
      counters_{.dropped_foreign = DroppedCounter(environment.metrics, "foreign"),
                .dropped_invalid = DroppedCounter(environment.metrics, "invalid"),
                .dropped_checkpoint = DroppedCounter(environment.metrics, "checkpoint"),
                .dropped_resigned = DroppedCounter(environment.metrics, "resigned"),
                .leaderships = environment.metrics.GetCounter(
                    "quorate_raft_leaderships_total", "Times a replica here became leader.", {}),
                .fences = environment.metrics.GetCounter("quorate_raft_fences_total",
                                                         "Replicas fenced since the start.", {})},
      on_behind_(environment.on_behind),
      is_connected_(environment.is_connected),
      view_(storage_id, environment.logs),
      reads_(std::to_string(random_.Next()) + "-" + std::to_string(random_.Next()), options.reads,
             options.testing),
      window_(options.unapplied_bytes_max,
              {.entries = options.gathered_entries_max, .bytes = options.gathered_bytes_max}) {
}

Replica::~Replica() = default;

bool Replica::running() const {
  return machine_ != nullptr && !fenced_ && !stopping_;
}

Status Replica::CheckRunning() const {
  if (fenced_) {
    return Error(Code::kUnavailable, "replica is fenced: " + fenced_->message());
  }
  if (!running()) {
    return Error(Code::kUnavailable, "replica is stopping or not started");
  }
  return Ok();
}

// --- Life ---

Status Replica::Start(log::StateMachine& machine, const log::StoredLog& stored, Position applied) {
  strand_.AssertCurrent();
  QUORATE_CHECK(machine_ == nullptr);
  QUORATE_TRY(Open(stored, applied));
  machine_ = &machine;
  campaign_at_start_ = members_.sole_voter();
  ScheduleDrain();
  return Ok();
}

// The engine begins where both the machine's state and the stored configuration are known, and
// hands out again what comes after; Deliver() keeps from the machine what it has.
Status Replica::Open(const log::StoredLog& stored, Position applied) {
  QUORATE_TRY(logs_.CheckContinues(storage_id_, stored, applied));
  consensus::ConfState conf = QUORATE_TRY(consensus::ConfState::Decode(stored.conf_state));
  identity_ = stored.identity;
  consensus::HardState hard_state = stored.hard_state;
  hard_state.commit = std::max(hard_state.commit, applied.lsn);
  view_.Open(stored, hard_state, conf);
  if (options_.offers_checkpoints) {
    view_.OfferCheckpoints([this](ReplicaId to) {
      strand_.AssertCurrent();
      return OfferCheckpoint(to);
    });
  }

  members_.Open(identity_.replica, std::move(conf), stored.conf_state_lsn, stored.truncated.lsn);
  QUORATE_TRY(CheckConfKnown(stored, members_.alone()));
  hard_state_ = hard_state;
  hard_written_ = stored.hard_state;
  machine_applied_ = applied.lsn;
  window_.Reset(QUORATE_INJECTED(options_.testing, deliver_again) ? members_.known() : applied.lsn);
  window_.DeliverUpTo(hard_state.commit);
  leadership_.Open(stored.hard_state.term);
  election_.Observe(stored.hard_state.term, /*has_leader=*/false);
  const consensus::RawNodeOptions options{
      .id = identity_.replica,
      .applied = std::min(applied.lsn, members_.known()),
      .election_ticks = options_.election_ticks,
      .heartbeat_ticks = options_.heartbeat_ticks,
      .inflight_messages_max = options_.inflight_messages_max,
      .message_bytes_max = options_.message_bytes_max,
      .uncommitted_bytes_max = options_.uncommitted_bytes_max,
      .committed_bytes_per_ready_max = options_.committed_bytes_per_ready_max,
      .announce_commits = false,
      .seed = options_.seed,
      .testing = options_.testing.engine};
  node_ = QUORATE_TRY(consensus::RawNode::Open(options, view_, EngineLog(logger_, storage_id_)));
  return Ok();
}

void Replica::Stop(Callback<> done) {
  strand_.AssertCurrent();
  QUORATE_CHECK(!stopped_.has_value());
  const bool was_running = running();
  stopping_ = true;
  NoteWhetherAlone();
  stopped_ = std::move(done);
  if (was_running) {
    burst_ = {};
    reads_.FailAll(Error(Code::kUnavailable, "replica is stopping"));
    SaveConfState(node_->status().applied);
    if (leadership_.End()) {
      machine_->OnFollowing(node_->status().term, ReplicaId{});
    }
  }
  if (machine_ == nullptr) {
    FinishStop();
    return;
  }
  // An empty request completes after the unsynced ones before it, which have no completion. The
  // next replica of this partition must not read its log while they are on their way.
  ++writes_under_way_;
  logs_.Persist({.storage_id = storage_id_, .must_sync = false}, strand_,
                [this, alive = std::weak_ptr(alive_)] {
                  if (!alive.expired()) {
                    OnPersisted();
                  }
                });
}

void Replica::FinishStop() {
  strand_.Post(std::move(*stopped_));
}

void Replica::Fence(const Error& reason) {
  if (!running()) {
    return;
  }
  if (view_.read_error()) {
    fenced_ = view_.read_error();  // To the engine it is damage.
  } else {
    fenced_ = node_->poisoned() ? Error(Code::kCorruption, node_->poison_reason()) : reason;
  }
  leadership_.End();
  NoteWhetherAlone();
  burst_ = {};
  members_.DropCommitted();
  counters_.fences.Add();
  logger_.Fail("replica fenced", {{"partition", PartitionOf(storage_id_).value},
                                  {"replica", identity_.replica.value},
                                  {"reason", fenced_->ToString()}});
  reads_.FailAll(Error(Code::kUnavailable, "replica is fenced: " + fenced_->message()));
  // Posted: this may be inside a call of the machine.
  strand_.Post([this, alive = std::weak_ptr(alive_)] {
    if (alive.expired()) {
      return;
    }
    strand_.AssertCurrent();
    if (!stopping_) {
      machine_->OnFenced(*fenced_);
    }
  });
}

bool Replica::FenceOnError(const Status& status) {
  if (!status) {
    Fence(status.error());
  }
  return status.has_value();
}

// --- Proposals ---

Result<Position> Replica::Append(std::string data) {
  strand_.AssertCurrent();
  QUORATE_TRY(CheckRunning());
  if (data.empty()) {
    return Error(Code::kInvalidArgument, "an entry without data means a leader's first");
  }
  if (hand_over_.resigned()) {
    return Error(Code::kUnavailable, "the state machine is fenced");
  }
  const consensus::NodeStatus now = node_->status();
  QUORATE_TRY(CheckMayPropose(now));
  const std::size_t held = now.uncommitted_bytes + burst_.bytes;
  if (held > 0 && held + data.size() > options_.uncommitted_bytes_max) {
    return Error(Code::kResourceExhausted, std::to_string(held) + " bytes are not committed yet");
  }
  if (burst_.payloads.empty()) {
    burst_.first = {.lsn = now.last.Next(), .term = now.term};
  }
  const Lsn lsn{burst_.first.lsn.value + burst_.payloads.size()};
  burst_.bytes += data.size();
  burst_.payloads.push_back(std::move(data));
  ScheduleDrain();
  return Position{.lsn = lsn, .term = now.term};
}

// Leads, is past the term fence, and stays for the time being.
Status Replica::CheckMayPropose(const consensus::NodeStatus& now) const {
  const auto& led = leadership_.led();
  const bool leads =
      now.role == consensus::Role::kLeader && led && led->term == now.term &&
      (now.applied >= led->no_op || QUORATE_INJECTED(options_.testing, lead_without_fence));
  if (!leads) {
    return NotLeader(now.leader == identity_.replica ? ReplicaId{} : now.leader);
  }
  if (now.transferee.value != 0) {
    return Error(Code::kUnavailable,
                 "leadership is being handed to replica " + std::to_string(now.transferee.value));
  }
  return Ok();
}

Result<Position> Replica::ProposeConfChange(const consensus::ConfChange& change) {
  strand_.AssertCurrent();
  QUORATE_TRY(CheckRunning());
  QUORATE_TRY(CheckMayPropose(node_->status()));
  const Status flushed = FlushBurst();
  if (!FenceOnError(flushed)) {
    return flushed.error();
  }
  commits_alone_ = false;  // Before anybody can hear of it.
  Result<Position> position = node_->ProposeConfChange(change);
  if (position) {
    members_.NoteProposed(position->lsn);
  } else if (node_->poisoned()) {
    Fence(position.error());
  }
  NoteWhetherAlone();
  ScheduleDrain();
  return position;
}

// One call of the engine for the whole burst: one message to each peer, not one for each entry.
// Comes before every other call that could move the role or the end of the log, so that the engine
// gives the positions that Append() promised.
Status Replica::FlushBurst() {
  if (burst_.payloads.empty()) {
    return Ok();
  }
  const Burst burst = std::exchange(burst_, {});
  const std::vector<std::string_view> payloads(burst.payloads.begin(), burst.payloads.end());
  const Result<Position> first = node_->Propose(payloads);
  if (!first) {
    return Error(Code::kInternal, "promised proposals were refused: " + first.error().ToString());
  }
  if (*first != burst.first) {
    return Error(Code::kInternal, "proposals promised at " + std::to_string(burst.first.lsn.value) +
                                      " came to " + std::to_string(first->lsn.value));
  }
  return Ok();
}

// --- Applying ---

void Replica::Applied(Lsn lsn) {
  strand_.AssertCurrent();
  if (!running()) {
    return;
  }
  QUORATE_CHECK(lsn >= machine_applied_);
  machine_applied_ = lsn;
  members_.NoteApplied(window_.Applied(lsn));
  ApplyTo(lsn);
  ScheduleDrain();
}

void Replica::ApplyTo(Lsn lsn) {
  if (!FenceOnError(FlushBurst()) || !FenceOnError(ApplyConfChanges(lsn))) {
    return;
  }
  if (lsn > node_->status().applied && !FenceOnError(node_->AdvanceApplyTo(lsn))) {
    return;
  }
  NoteWhetherAlone();
  if (members_.IsSaveDue(lsn)) {
    SaveConfState(lsn);
  }
}

// Each change before the engine's applied LSN covers it: a joint configuration that ends by itself
// does so when the engine sees its entry applied.
Status Replica::ApplyConfChanges(Lsn upto) {
  while (const std::optional<consensus::Entry> change = members_.TakeCommitted(upto)) {
    Result<consensus::ConfState> conf = node_->ApplyConfChange(change->type, change->data);
    if (conf) {
      members_.Apply(std::move(*conf));
      logger_.Info("configuration changed", {{"partition", PartitionOf(storage_id_).value},
                                             {"lsn", change->lsn.value},
                                             {"configuration", members_.conf().ToString()}});
      machine_->OnReconfigured();
    } else if (conf.error().code() != Code::kConflict) {
      return conf.error();
    }
    SaveConfState(change->lsn);
    QUORATE_TRY(node_->AdvanceApplyTo(change->lsn));
  }
  return Ok();
}

// `lsn` is what the engine has applied. Saved now and then even if nothing changed, because a start
// reads again what comes after it.
void Replica::SaveConfState(Lsn lsn) {
  if (members_.IsSaved(lsn)) {
    return;
  }
  hard_written_ = hard_state_;
  logs_.SaveConfState(storage_id_, hard_written_, members_.conf().Encode(), lsn);
  members_.NoteSaved(lsn);
}

// --- Reads, status ---

void Replica::ReadBarrier(ReadDone done) {
  strand_.AssertCurrent();
  const Status runs = CheckRunning();
  if (!runs) {
    std::move(done)(runs.error());
    return;
  }
  if (QUORATE_INJECTED(options_.testing, answer_reads_locally)) {
    std::move(done)(node_->status().commit);
    return;
  }
  reads_.Add(std::move(done));
  ScheduleDrain();
}

// Two logs that have an entry of the same term at the same place are equal up to there. So what the leader
// has committed is committed here, too.
std::optional<Lsn> Replica::DeliverKnown(Position answered) {
  strand_.AssertCurrent();
  if (!running()) {
    return std::nullopt;
  }
  if (answered.lsn > window_.committed()) {
    if (QUORATE_INJECTED(options_.testing, trust_any_answer)) {
      const Result<Term> stored = view_.TermAt(answered.lsn);
      answered.term = stored ? *stored : Term{};
    }
    if (answered.term.value == 0 || !FenceOnError(node_->LearnCommit(answered)) ||
        node_->status().commit < answered.lsn) {
      return std::nullopt;
    }
  }
  const Lsn known = std::max(window_.committed(), answered.lsn);
  if (window_.delivered() < known) {
    window_.DeliverUpTo(known);
    ScheduleDrain();
  }
  return known;
}

std::vector<consensus::PeerProgress> Replica::Progress() {
  strand_.AssertCurrent();
  if (!running()) {
    return {};
  }
  Result<std::vector<consensus::PeerProgress>> peers = node_->Progress();
  return peers ? *std::move(peers) : std::vector<consensus::PeerProgress>();
}

const consensus::ConfState& Replica::conf() const {
  strand_.AssertCurrent();
  return members_.conf();
}

bool Replica::IsSettled() const {
  strand_.AssertCurrent();
  return members_.IsSettled(machine_applied_) && !members_.conf().joint();
}

log::LogStatus Replica::status() const {
  strand_.AssertCurrent();
  if (!node_) {
    return {};
  }
  const consensus::NodeStatus now = node_->status();
  return {.term = now.term,
          .leading = leadership_.announced() && running(),
          .leader = now.leader,
          .voters = members_.conf().voters,
          .learners = members_.conf().learners,
          .first = view_.truncated().lsn.Next(),
          .last = Lsn{now.last.value + burst_.payloads.size()},
          .durable = now.persisted,
          .committed = now.commit,
          .applied = machine_applied_};
}

// --- Messages and time ---

void Replica::Step(const Message& message) {
  strand_.AssertCurrent();
  if (!running()) {
    return;
  }
  const auto header = consensus::PeekMessage(message.bytes);
  if (!header) {
    counters_.dropped_invalid.Add();
    return;
  }
  // A well-formed lie about the sender could fence us, so what the transport knows must fit.
  if (message.partition != PartitionOf(storage_id_) || message.to != identity_.replica ||
      message.from == identity_.replica || header->from != message.from ||
      header->to != message.to) {
    counters_.dropped_foreign.Add();
    return;
  }
  // The engine answers an offer of what it has with its position, and the leader continues from there.
  if (header->type == static_cast<std::uint32_t>(consensus::MessageType::kSnapshot) &&
      !Has(message.checkpoint)) {
    if (on_behind_ == nullptr) {
      counters_.dropped_checkpoint.Add();
    } else {
      on_behind_(message);
    }
    return;
  }
  everywhere_ = std::max(everywhere_, message.truncated);
  if (hand_over_.resigned() &&
      header->type == static_cast<std::uint32_t>(consensus::MessageType::kTimeoutNow)) {
    counters_.dropped_resigned.Add();  // It would lead, and hand over again at once.
    return;
  }
  if (!FenceOnError(FlushBurst())) {
    return;
  }
  // The engine ignores candidates while it believes in a leader, even if that leader is the candidate.
  if (header->type == static_cast<std::uint32_t>(consensus::MessageType::kRequestPreVote) &&
      header->term > node_->status().term) {
    ForgetLeader(message.from);
    if (node_->status().leader != ReplicaId{}) {
      ignored_pre_vote_ = message;
    }
    if (header->lsn >= node_->status().last) {
      election_.NoteRival();
    }
  }
  const Status stepped = node_->Step(message.bytes);
  if (!stepped && stepped.error().code() == Code::kNotFound) {
    counters_.dropped_foreign.Add();
  } else if (!stepped && stepped.error().code() == Code::kInvalidArgument) {
    counters_.dropped_invalid.Add();
  } else if (!FenceOnError(stepped)) {
    return;
  }
  if (stepped &&
      header->type == static_cast<std::uint32_t>(consensus::MessageType::kHeartbeatResponse)) {
    answered_at_[message.from] = ticks_;
  }
  if (header->type == static_cast<std::uint32_t>(consensus::MessageType::kHeartbeat)) {
    ignored_pre_vote_.reset();  // The leader has outlived it.
    // An idle leader announces its last commits this way, and no entry follows to complete a batch.
    window_.DeliverUpTo(node_->status().commit);
  }
  ScheduleDrain();
}

bool Replica::WantsTicks() const {
  strand_.AssertCurrent();
  return running() && !(members_.alone() && leadership_.led() && reads_.idle());
}

bool Replica::IsIdle() {
  strand_.AssertCurrent();
  if (!running() || !reads_.idle() || !burst_.payloads.empty() || !offers_.empty() ||
      hand_over_.resigned() || !IsSettled()) {
    return false;
  }
  const consensus::NodeStatus now = node_->status();
  const ReplicaId self = identity_.replica;
  const auto has_everything = [&](const consensus::PeerProgress& peer) {
    return peer.id == self || (peer.recent_active && peer.matched == now.last);
  };
  return now.leader != ReplicaId{} && now.transferee == ReplicaId{} && now.commit == now.last &&
         now.persisted == now.last && machine_applied_ == now.last &&
         std::ranges::all_of(Progress(), has_everything);
}

}  // namespace quorate::raft
