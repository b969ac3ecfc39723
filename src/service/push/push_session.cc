#include "service/push/push_session.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/fault_point.h"
#include "cluster/common/unsafe_options.h"
#include "git/config/import_marks.h"
#include "net/hop.h"
#include "service/admission/admission.h"
#include "service/authenticate.h"
#include "service/authorize.h"
#include "service/fork_guard.h"
#include "service/push/first_push.h"
#include "service/push/held_commit.h"
#include "service/push/import_push.h"
#include "service/push/pack_intake.h"
#include "service/push/push.h"
#include "service/push/pusher.h"
#include "service/push/transaction_name.h"
#include "service/read_repository.h"
#include "txn/usage.h"

namespace quorate::service {
namespace {

// What a command takes on its way through validation, the log and the state.
constexpr std::size_t kBytesPerCommand = 2600;
constexpr std::size_t kFreeCommandsMax = 1000;

Error BrokenOff() {
  return RequestFault(Error(Code::kInvalidArgument, "the request ends too early"));
}

// One push, from its commands to its outcome.
//
//   Run       makes the checks that need no pack, and reads the pack
//   Commit    waits until earlier pushes are applied, and makes an attempt
//   Attempt   checks the pack, stages a transaction and commits it, in one task on the pool
//   Conclude  turns the attempt into the outcome
//
// In a cluster the first attempt is tentative: it begins with what this node knows, because to ask
// the others takes longer than a small push. If it succeeds, nothing was missing: the leader compares
// the transaction with everything that was committed before. A refusal may be due to old data, so
// the push is validated again with the newest.
class PushSession {
 public:
  PushSession(const Services& services, const RequestContext& context, Source& pack,
              ProgressSink& progress)
      : services_(services),
        context_(context),
        source_(pack),
        progress_(progress),
        intake_(services, pack) {}

  Awaitable<void> Run(PushTarget target, git::PushRequest request);
  PushOutcome TakeOutcome() { return std::move(outcome_); }

 private:
  using Received = PackIntake::Received;
  // What became of an attempt.
  struct Attempt {
    bool proposed = false;  // Otherwise nothing was done.
    // nullopt: every command was refused, or needs no change.
    Result<std::optional<txn::CommitOutcome>> outcome = std::optional<txn::CommitOutcome>();
  };

  Awaitable<Status> Prepare(PushTarget target, git::PushRequest& request);
  Awaitable<void> RefuseUnprepared(const git::PushRequest& request, const Error& error);
  void NameTransaction(git::PushRequest request);
  Awaitable<Status> LookForEarlierAttempt();
  Awaitable<void> RepeatAnswer();
  void NoteAbort(const Error& reason);
  Awaitable<Status> WaitForApplied();
  Awaitable<void> Commit();
  Awaitable<Result<bool>> PassGate();
  template <class T>
  Awaitable<T> OnPoolWithTicks(env::StrandPool& pool, std::function<T()> work);
  Awaitable<bool> AskGate(std::function<void(Callback<PushGate::Answer>)> ask);
  Awaitable<Attempt> MakeAttempt();
  void CheckAndCommit(Callback<Attempt> done);
  void CheckPack();
  Result<std::optional<txn::Transaction>> Stage();
  void StageAndCommit(Callback<Attempt> done);
  bool MustRepeat(const Attempt& attempt) const;
  Awaitable<void> ForgetAttempt();
  Awaitable<void> Conclude(const Attempt& attempt);
  Awaitable<void> AnswerFailure(bool proposed, const Error& error);
  Awaitable<void> Answer();
  Awaitable<void> MakeReport();
  Awaitable<void> EndUnchanged();
  Awaitable<void> DropPush(std::unique_ptr<Push> push);
  Awaitable<void> AnswerUnavailable(const Error& error);
  void AnswerUnknown(const Error& error);
  Awaitable<void> EndWithoutAnswer(Error why);
  Awaitable<void> EndAbandoned() { return EndWithoutAnswer(ClientGone()); }
  Awaitable<void> EndBrokenOff() { return EndWithoutAnswer(BrokenOff()); }
  Awaitable<void> Tick();
  void OnGone();

  template <class T, class Start>
  Awaitable<T> WaitWithTicks(Start start);

  const Services& services_;
  const RequestContext& context_;
  Source& source_;
  ProgressSink& progress_;

  CallerPool pool_ = services_.admission.Threads(ThreadsFor::kWrites, source_.client());
  CallerPool scripts_pool_ = services_.admission.Threads(ThreadsFor::kScripts, source_.client());
  std::optional<Admission::Grant> commands_grant_;
  PackIntake intake_;
  PushGate* gate_ = nullptr;
  std::shared_ptr<const hooks::CustomHooks> custom_hooks_;  // From the gate.
  RepositoryHandle repository_;
  std::optional<std::string> given_id_;  // The transaction id, if the client chose it.
  bool may_be_old_ = false;     // It is not the id of a node that forwards the push just now.
  std::unique_ptr<Push> push_;  // Null until the repository is found, and after EndUnchanged().
  PushOutcome outcome_;
  bool gone_ = false;  // The client closed the connection.
  bool runs_scripts_ = false;
  bool repeatable_ = false;  // All of the pack is in memory, and no script has seen the push.
  bool tentative_ = false;   // Others may know of commits that this attempt does not.
  std::chrono::nanoseconds staged_at_{0};
  HeldCommit commit_;
};

Awaitable<void> PushSession::Run(PushTarget target, git::PushRequest request) {
  const std::chrono::nanoseconds began = target.began;
  gate_ = target.gate;
  const Status prepared = co_await Prepare(std::move(target), request);
  if (!prepared) {
    co_await RefuseUnprepared(request, prepared.error());
    co_return;
  }
  NameTransaction(std::move(request));
  // The first attempt of a forwarded push has a new id. If a repeat overtakes it, the commit finds that.
  Status looked = Ok();
  if (may_be_old_ || context_.may_be_committed) {
    looked = co_await LookForEarlierAttempt();
  }
  // A full disk refuses new pushes. A repeated push needs no space and still gets its answer.
  const Status writable = services_.deps.node.CheckWritable(*repository_);
  if (!writable && !push_->repeated()) {
    push_->RefuseAll(writable.error());
  }
  services_.metrics.push_parse_seconds.Observe(
      std::chrono::duration<double>(services_.deps.clock.Monotonic() - began).count());

  if (gate_ == nullptr && repository_->transactions().members().voters.size() > 1) {
    intake_.HoldPieces();  // A tentative attempt saves a round trip.
  }
  // The answer follows the whole body, even if the push is refused already. A client that still
  // sends might never see it.
  const Received received = co_await intake_.ReadPack(*push_);
  if (received == Received::kBrokenOff) {
    co_await EndBrokenOff();
    co_return;
  }
  QUORATE_FAULT("http.after_receive");
  // The client has nothing more to send, so a closed socket means that it is gone.
  std::unique_ptr<net::GoneWatch> watch;
  if (received == Received::kWhole) {
    watch = source_.WatchGone([this] { OnGone(); });
  }
  if (!looked) {
    co_await AnswerUnavailable(looked.error());
    co_return;
  }
  if (!writable && !push_->repeated() && context_.may_be_committed) {
    AnswerUnknown(writable.error());
    co_return;
  }
  if (push_->unpack_failed() || push_->repeated()) {
    co_await Answer();
    co_return;
  }
  co_await Commit();
}

// Makes all checks that do not need the pack, and creates the repository if necessary. It is
// created last, so that a push that these checks refuse leaves no repository.
Awaitable<Status> PushSession::Prepare(PushTarget target, git::PushRequest& request) {
  Result<RepositoryHandle> repository = std::move(target.repository);
  if (!repository) {
    co_return std::move(repository).error();
  }
  const Action action = *repository == nullptr ? Action::kCreate : Action::kPush;
  const std::string& name = *repository == nullptr ? target.name : (*repository)->name();
  if (Status allowed = Authorize(services_.deps.node.access(), context_, action, name); !allowed) {
    co_return allowed;
  }
  if (request.refusal) {
    co_return *request.refusal;
  }
  if (Status admitted = AdmitImport(services_.deps.node.access(), context_, name, request);
      !admitted) {
    co_return admitted;
  }
  Result<std::optional<std::string>> id =
      NamedTransaction(context_.named_transaction, request.push_options);
  if (!id) {
    co_return std::move(id).error();
  }
  if (request.commands.size() > kFreeCommandsMax) {
    Result<Admission::Grant> grant = co_await services_.admission.Admit(
        WorkClass::kPushCommands, source_.client(), std::stop_token(),
        request.commands.size() * kBytesPerCommand);
    if (!grant) {
      co_return std::move(grant).error();
    }
    commands_grant_.emplace(*std::move(grant));
  }
  given_id_ = *std::move(id);
  may_be_old_ = given_id_.has_value();
  if (!given_id_ && (context_.may_be_committed ||
                     !QUORATE_INJECTED(cluster::injected_bugs, rename_first_attempts))) {
    given_id_ = context_.forwarded_transaction;
  }
  if (*repository == nullptr) {
    if (!request.expects_pack()) {
      co_return Error(Code::kNotFound, "there is no repository " + target.name);
    }
    repository = co_await CreateForPush(services_, context_, target.name);
  }
  if (!repository) {
    co_return std::move(repository).error();
  }
  // CreateForPush() also finds a repository that has had the name meanwhile.
  if (action == Action::kCreate && (*repository)->name() != target.name) {
    co_return Error(Code::kUnavailable, target.name + " has just been renamed; push again");
  }
  Status ready = co_await AwaitForkIsWritable(services_, context_, **repository);
  if (!ready) {
    co_return ready;
  }
  repository_ = *std::move(repository);
  co_return Ok();
}

// Refuses the push before a Push exists.
Awaitable<void> PushSession::RefuseUnprepared(const git::PushRequest& request, const Error& error) {
  const Received received = co_await intake_.Drop();
  if (received == Received::kBrokenOff) {
    co_await EndBrokenOff();
    co_return;
  }
  if (context_
          .may_be_committed) {  // Perhaps before the caller lost its right, or the replica moved.
    const auto named = NamedTransaction(context_.named_transaction, request.push_options);
    outcome_.transaction = named && *named ? **named : context_.forwarded_transaction.value_or("");
    AnswerUnknown(error);
    co_return;
  }
  const bool refused = error.code() == Code::kInvalidArgument || error.code() == Code::kNotFound ||
                       error.code() == Code::kPermissionDenied ||
                       error.code() == Code::kUnauthenticated || txn::IsQuotaRefusal(error);
  services_.metrics.CountPush(refused ? "refused" : "unavailable");
  outcome_.report = git::RefusalOfAll(request, error.message());
  outcome_.failure = error;
}

// Every answer carries the transaction id, so that the client can query the outcome later.
void PushSession::NameTransaction(git::PushRequest request) {
  std::string id = given_id_ ? *given_id_ : repository_->transactions().NewTransactionId().bytes;
  outcome_.transaction = id;
  progress_.OnNamed(id);
  push_ = std::make_unique<Push>(repository_, std::move(request), std::move(id),
                                 given_id_ ? txn::NamedBy::kClient : txn::NamedBy::kServer);
}

// A client that repeats a push with the same transaction id gets the answer of its first attempt.
// It gets it even if a new attempt would be refused, for example because the disk is full.
Awaitable<Status> PushSession::LookForEarlierAttempt() {
  if (!given_id_) {
    co_return Ok();
  }
  Result<txn::Snapshot> snapshot = co_await TakeSnapshot(repository_->transactions());
  if (!snapshot) {
    co_return std::move(snapshot).error();
  }
  auto look = [this, &snapshot]() -> Result<Lsn> {
    const auto before = QUORATE_TRY(
        may_be_old_ ? repository_->transactions().FindNamed(*snapshot, push_->transaction())
                    : snapshot->FindTransaction(push_->transaction()));
    if (before) {
      QUORATE_TRY(push_->AnswerAsBefore(*snapshot, *before));
    }
    return before ? before->lsn : Lsn{};
  };
  const Result<Lsn> lsn = co_await net::OnPool(services_.deps.git, std::move(look));
  if (lsn && push_->repeated()) {
    outcome_.lsn = *lsn;
  }
  co_return lsn ? Ok() : Status(lsn.error());
}

// Another attempt with the same id was committed while this one ran. Sends the answer of that one.
Awaitable<void> PushSession::RepeatAnswer() {
  const Status looked = co_await LookForEarlierAttempt();
  if (looked && push_->repeated()) {
    co_await Answer();
    co_return;
  }
  const Error unknown(Code::kOutcomeUnknown,
                      looked ? "an earlier attempt is no longer known" : looked.error().message());
  AnswerUnknown(unknown);
}

// Records the reason, so that the client can query it. Only for ids that the client chose: it knows
// no other id before the answer.
void PushSession::NoteAbort(const Error& reason) {
  if (given_id_ && repository_ != nullptr) {
    repository_->transactions().NoteAbort({.bytes = *given_id_}, reason);
  }
}

// The pack may build on objects of a push that is committed but not applied yet. Waits until
// everything that was committed before this push is applied, or for a tentative attempt everything of
// which this node knows.
Awaitable<Status> PushSession::WaitForApplied() {
  if (repository_->transactions().CurrentLsn()) {
    tentative_ = false;
    co_return Ok();
  }
  auto start = [this](Callback<Result<txn::Snapshot>> done) {
    if (tentative_) {
      repository_->transactions().ReadKnown(std::move(done));
    } else {
      repository_->transactions().ReadSnapshot(std::move(done));
    }
  };
  Result<txn::Snapshot> snapshot = co_await WaitWithTicks<Result<txn::Snapshot>>(std::move(start));
  co_return snapshot ? Ok() : Status(std::move(snapshot).error());
}

// Like AwaitCallback(). While it waits, it sends progress or keepalive packets to the client.
template <class T, class Start>
Awaitable<T> PushSession::WaitWithTicks(Start start) {
  std::function<Awaitable<void>()> tick = [this] { return Tick(); };
  co_return co_await net::AwaitWithTicks<T>(progress_.period(), std::move(tick), std::move(start));
}

Awaitable<void> PushSession::Tick() {
  if (gone_) {
    co_return;
  }
  const std::string progress = push_->TakeProgress();
  const Status sent = co_await progress_.Tick(progress);
  if (!sent) {
    OnGone();
  }
}

void PushSession::OnGone() {
  gone_ = true;
  if (push_ != nullptr) {
    push_->CancelPack();
  }
  if (commit_.Leave(/*may_ask=*/given_id_.has_value())) {
    QUORATE_FAULT("http.after_cancel");
  }
}

// Blocks.
void PushSession::CheckPack() {
  const std::chrono::nanoseconds began = services_.deps.clock.Monotonic();
  intake_.WriteRest(*push_, /*keep=*/repeatable_);
  push_->FinishPack();
  services_.metrics.push_index_seconds.Observe(
      std::chrono::duration<double>(services_.deps.clock.Monotonic() - began).count());
}

// Blocks.
Result<std::optional<txn::Transaction>> PushSession::Stage() {
  Push::Pusher pusher = PusherOf(services_, context_, runs_scripts_);
  pusher.is_tentative = tentative_;
  pusher.gate = gate_;
  push_->CloseQuarantine();
  return push_->Stage(pusher);
}

Awaitable<void> PushSession::Commit() {
  runs_scripts_ = !push_->request().skips_rules && RunsScripts(services_, repository_->name());
  repeatable_ = tentative_ = intake_.holds_pack() && !runs_scripts_ && gate_ == nullptr;
  if (gate_ != nullptr) {
    const Result<bool> passed = co_await PassGate();
    if (!passed) {
      co_await AnswerUnavailable(passed.error());
      co_return;
    }
    if (!*passed) {
      const Attempt refused;
      co_await Conclude(refused);
      co_return;
    }
  }
  for (;;) {
    const Status applied = co_await WaitForApplied();
    if (!applied) {
      co_await AnswerUnavailable(applied.error());
      co_return;
    }
    const Attempt attempt = co_await MakeAttempt();
    if (!MustRepeat(attempt)) {
      co_await Conclude(attempt);
      co_return;
    }
    co_await ForgetAttempt();
    repeatable_ = tentative_ = false;
  }
}

template <class T>
Awaitable<T> PushSession::OnPoolWithTicks(env::StrandPool& pool, std::function<T()> work) {
  auto start = [&pool, &work](Callback<T> done) {
    pool.Post([&work, done = std::move(done)]() mutable { std::move(done)(work()); });
  };
  co_return co_await WaitWithTicks<T>(std::move(start));
}

Awaitable<bool> PushSession::AskGate(std::function<void(Callback<PushGate::Answer>)> ask) {
  const PushGate::Answer answer = co_await WaitWithTicks<PushGate::Answer>(std::move(ask));
  push_->TakeAnswer(answer);
  co_return answer.allowed;
}

// Checks the pack. Returns false if the push is refused.
Awaitable<Result<bool>> PushSession::PassGate() {
  using Objects = Result<std::shared_ptr<objects::QuarantineReader>>;
  const Status applied = co_await WaitForApplied();
  if (!applied) {
    co_return applied.error();
  }
  std::function<Objects()> check = [this]() -> Objects {
    if (push_->request().expects_pack()) {
      CheckPack();
    }
    intake_.GiveUpPlace();
    custom_hooks_ = QUORATE_TRY(gate_->FindHooks());
    runs_scripts_ = RunsScripts(services_, repository_->name(), custom_hooks_.get());
    return push_->OpenQuarantine(services_.deps.files);
  };
  const Objects objects = co_await OnPoolWithTicks(pool_, std::move(check));
  if (!objects || push_->unpack_failed()) {
    co_return objects ? Result<bool>(false) : objects.error();
  }
  auto allow = [this, &objects](Callback<PushGate::Answer> done) {
    gate_->Allow(push_->request(), *objects, std::move(done));
  };
  Result<bool> passed = co_await AskGate(allow);
  if (*passed && runs_scripts_) {
    std::function<Result<bool>()> validator = [this] {
      Push::Pusher pusher =
          PusherOf(services_, context_, /*runs_scripts=*/true, custom_hooks_.get());
      pusher.gate = gate_;
      push_->CloseQuarantine();
      return push_->ValidateAhead(pusher);
    };
    passed = co_await OnPoolWithTicks(scripts_pool_, std::move(validator));
  }
  // The gate expects a commit after its confirmation, and a client that has left causes none.
  if (passed && *passed && !gone_) {
    auto confirm = [this](Callback<PushGate::Answer> done) { gate_->Confirm(std::move(done)); };
    passed = co_await AskGate(confirm);
  }
  co_return passed;
}

// Everything happens in one task, because a hop to the pool and back costs as much as staging a small
// push.
Awaitable<PushSession::Attempt> PushSession::MakeAttempt() {
  auto start = [this](Callback<Attempt> done) {
    pool_.Post([this, done = std::move(done)]() mutable { CheckAndCommit(std::move(done)); });
  };
  co_return co_await WaitWithTicks<Attempt>(std::move(start));
}

// Runs on the `git` pool; blocks.
void PushSession::CheckAndCommit(Callback<Attempt> done) {
  if (push_->request().expects_pack() && gate_ == nullptr) {
    CheckPack();
  }
  intake_.GiveUpPlace();  // `git index-pack` has ended.
  if (push_->unpack_failed()) {
    std::move(done)(Attempt());
  } else if (!runs_scripts_) {
    StageAndCommit(std::move(done));
  } else {
    // Scripts may be slow, and no other push waits for them.
    scripts_pool_.Post(
        [this, done = std::move(done)]() mutable { StageAndCommit(std::move(done)); });
  }
}

// Blocks until the transaction is staged.
void PushSession::StageAndCommit(Callback<Attempt> done) {
  staged_at_ = services_.deps.clock.Monotonic();
  Result<std::optional<txn::Transaction>> staged = Stage();
  if (!staged || !staged->has_value()) {
    Attempt attempt;
    if (!staged) {
      attempt.outcome = std::move(staged).error();
    }
    std::move(done)(std::move(attempt));
    return;
  }
  txn::Transaction transaction = **std::move(staged);
  const bool commits = !tentative_ || push_->is_checked_by_commit();
  // From here on, only OnGone() can still cancel the push.
  const auto start = [&] {
    QUORATE_FAULT("http.before_commit");
    return repository_->transactions().Commit(
        std::move(transaction),
        [done = std::move(done)](Result<txn::CommitOutcome> outcome) mutable {
          Attempt attempt{.proposed = true};
          if (outcome) {
            attempt.outcome = std::optional(*std::move(outcome));
          } else {
            attempt.outcome = std::move(outcome).error();
          }
          std::move(done)(std::move(attempt));
        });
  };
  if (commits && commit_.Begin(start)) {
    return;
  }
  // Nothing is proposed yet, so the push can still end without a trace. Blocks: discards the pack.
  const Status aborted = transaction.Abort();
  QUORATE_CHECK(aborted.has_value());
  Attempt attempt;
  if (commits) {
    attempt.outcome = ClientGone();
  }
  std::move(done)(std::move(attempt));
}

// A tentative refusal does not count. And if the rules that allowed the push, or the objects that it
// builds on, have changed since, it is validated by the new ones.
bool PushSession::MustRepeat(const Attempt& attempt) const {
  if (gone_ || !repeatable_) {
    return false;
  }
  if (attempt.outcome) {
    return tentative_ && !attempt.outcome->has_value();
  }
  const Error& error = attempt.outcome.error();
  return attempt.proposed ? txn::IsOutdated(error)
                          : error.code() == Code::kConflict ||
                                (tentative_ && error.code() != Code::kAlreadyExists);
}

// The next attempt begins with the commands and the bytes of the pack.
Awaitable<void> PushSession::ForgetAttempt() {
  auto again = std::make_unique<Push>(repository_, push_->request(), push_->transaction(),
                                      given_id_ ? txn::NamedBy::kClient : txn::NamedBy::kServer);
  co_await DropPush(std::exchange(push_, std::move(again)));
}

Awaitable<void> PushSession::Conclude(const Attempt& attempt) {
  if (attempt.proposed) {
    services_.metrics.push_commit_seconds.Observe(
        std::chrono::duration<double>(services_.deps.clock.Monotonic() - staged_at_).count());
  }
  // A tentative refusal may be wrong, and its client is not told of it.
  if (gone_ && !attempt.proposed && (push_->unpack_failed() || tentative_)) {
    co_await EndAbandoned();
    co_return;
  }
  std::optional<Error> error;
  if (!attempt.outcome) {
    error = attempt.outcome.error();
  } else if (attempt.proposed) {
    const Status reached = QUORATE_FAULT_STATUS("http.after_commit_before_report");
    if (!reached) {
      error = Error(Code::kOutcomeUnknown, reached.error().message());
    }
  }
  if (error) {
    co_await AnswerFailure(attempt.proposed, *error);
    co_return;
  }
  if (const std::optional<txn::CommitOutcome>& outcome = *attempt.outcome; outcome) {
    push_->OnCommitted(*outcome);
    outcome_.lsn = outcome->lsn;
  }
  co_await Answer();
}

Awaitable<void> PushSession::AnswerFailure(bool proposed, const Error& error) {
  if (proposed && txn::IsQuotaRefusal(error)) {
    push_->OnNothingDone(error);
    co_await Answer();
    co_return;
  }
  switch (error.code()) {
    // Another attempt with this id is committed.
    case Code::kAlreadyExists:
      co_await RepeatAnswer();
      co_return;
    case Code::kCancelled:
      co_await EndAbandoned();
      co_return;
    case Code::kConflict:
      if (proposed) {
        if (txn::IsOutdated(error)) {
          NoteAbort(error);
        }
        push_->OnNothingDone(error);
        co_await Answer();
        co_return;
      }
      break;
    // The entry may still commit. The client must see neither success nor refusal.
    case Code::kOutcomeUnknown:
    case Code::kInternal:
      if (proposed) {
        AnswerUnknown(error);
        co_return;
      }
      break;
    default:
      break;
  }
  co_await AnswerUnavailable(error);
}

Awaitable<void> PushSession::Answer() {
  // An earlier attempt of this very push may have used up the quota while the pack arrived.
  if (const std::optional<Error> failure = push_->failure();
      failure && push_->unpack_failed() && txn::IsQuotaRefusal(*failure)) {
    const Status looked = co_await LookForEarlierAttempt();
    if (!push_->repeated() && (!looked || context_.may_be_committed)) {
      AnswerUnknown(*failure);
      co_return;
    }
  }
  if (const std::optional<Error> reason = push_->ReasonOfAbort(); reason.has_value()) {
    NoteAbort(*reason);
  }
  services_.metrics.CountPush(std::string(push_->OutcomeName()));
  co_await MakeReport();
}

Awaitable<void> PushSession::MakeReport() {
  outcome_.progress = push_->TakeProgress();
  outcome_.messages = push_->messages() + ExpiryWarning(services_, context_.caller);
  outcome_.report = push_->Report();
  outcome_.lost_race = push_->lost_race();
  outcome_.failure = push_->failure();
  if (gate_ != nullptr) {
    outcome_.moves = push_->Moves();
  }
  if (push_->changed_nothing()) {
    // Before the report, so that a repository that only this push needed is gone when the client
    // looks for it.
    co_await EndUnchanged();
  }
}

// Ends a push that changed nothing, and removes the repository if it was created for this push.
Awaitable<void> PushSession::EndUnchanged() {
  co_await DropPush(
      std::move(push_));  // OnGone() reads push_ on this strand, so it is emptied here.
  co_await ReleaseUnchanged(services_, std::move(repository_));
}

// On the pool, because the destructor may delete a pack.
Awaitable<void> PushSession::DropPush(std::unique_ptr<Push> push) {
  auto drop = [push = std::move(push)]() mutable {
    push.reset();
    return true;
  };
  co_await net::OnPool(services_.deps.git, std::move(drop));
}

// Nothing was done, for a reason outside of the push, for example a lost majority or a full disk.
Awaitable<void> PushSession::AnswerUnavailable(const Error& error) {
  if (context_.may_be_committed) {
    AnswerUnknown(error);
    co_return;
  }
  services_.metrics.CountPush("unavailable");
  push_->OnNothingDone(error);
  co_await MakeReport();
}

void PushSession::AnswerUnknown(const Error& error) {
  services_.metrics.CountPush("unknown");
  outcome_.report = Error(Code::kOutcomeUnknown, error.message());
}

// The client left, or its request broke off, before anything was done. It may still read: perhaps
// it was only too slow.
Awaitable<void> PushSession::EndWithoutAnswer(Error why) {
  services_.metrics.CountPush("aborted");
  NoteAbort(Error(Code::kCancelled, why.message()));
  if (repository_ != nullptr) {
    co_await EndUnchanged();
  }
  outcome_.report = std::move(why);
}

}  // namespace

Awaitable<PushOutcome> RunPush(const Services& services, const RequestContext& context,
                               PushTarget target, git::PushRequest request, Source& pack,
                               ProgressSink& progress) {
  PushSession session(services, context, pack, progress);
  const bool is_import = git::IsImport(request.push_options);
  co_await session.Run(std::move(target), std::move(request));
  PushOutcome outcome = session.TakeOutcome();
  if (is_import && (outcome.lost_race || (outcome.failure && IsPassing(*outcome.failure)))) {
    outcome.messages += git::kImportRetryHint;
  }
  co_return outcome;
}

}  // namespace quorate::service
