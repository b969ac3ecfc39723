#include "http/internal/receive_pack.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "git/push_report.h"
#include "git/push_request.h"
#include "http/internal/first_push.h"
#include "http/internal/forward.h"
#include "http/internal/held_commit.h"
#include "http/internal/identity.h"
#include "http/internal/push.h"
#include "http/internal/push_answer.h"
#include "http/internal/push_intake.h"
#include "http/internal/transaction_name.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

constexpr std::string_view kBrokenOff = "the request ends too early";
constexpr std::string_view kClientGone = "the client went away";
// How often the client gets progress.
constexpr std::chrono::milliseconds kProgressPeriod{1000};
// A push that is refused already needs its commands only for the report. Git shows the reason also
// if the report lacks some of them.
constexpr git::PushRequestLimits kLimitsOfRefused{.commands_max = 1000, .push_options_max = 0};

// One push, from its first byte to its answer.
//
//   Run       reads the commands and the pack
//   Commit    waits until earlier pushes are applied, and makes an attempt
//   Attempt   checks the pack, stages a transaction and commits it, in one task on the pool
//   Conclude  turns the outcome of the attempt into an answer
//
// In a cluster the first attempt is tentative: it begins with what this node knows, because to ask
// the others takes longer than a small push. If it succeeds, nothing was missing: the leader compares
// the transaction with everything that was committed before. A refusal may be due to old data, so
// the push is judged again with the newest.
class ReceivePack {
 public:
  ReceivePack(const Services& services, Exchange& exchange, std::string name)
      : services_(services),
        exchange_(exchange),
        name_(std::move(name)),
        intake_(services, exchange) {}

  Awaitable<void> Run(Result<RepositoryHandle> repository);

 private:
  using Received = PushIntake::Received;
  // What became of an attempt.
  struct Attempt {
    bool proposed = false;  // Otherwise nothing was done.
    // nullopt: every command was refused, or needs no change.
    Result<std::optional<txn::CommitOutcome>> outcome = std::optional<txn::CommitOutcome>();
  };

  Awaitable<Status> Prepare(const git::PushRequest& request, Result<RepositoryHandle> repository);
  Awaitable<void> RefuseUnprepared(const git::PushRequest& request, const Error& error);
  void NameTransaction(git::PushRequest request);
  Awaitable<Status> LookForEarlierAttempt();
  Awaitable<void> RepeatAnswer();
  void NoteLsn(Lsn lsn);
  void NoteAbort(const Error& reason);
  Awaitable<Status> WaitForApplied();
  Awaitable<void> Commit();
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
  Awaitable<void> SendReport();
  Awaitable<void> EndUnchanged();
  Awaitable<void> DropPush(std::unique_ptr<Push> push);
  Awaitable<void> AnswerUnavailable(const Error& error);
  Awaitable<void> AnswerUnknown(const Error& error);
  Awaitable<void> EndWithoutAnswer(std::string_view why);
  Awaitable<void> Tick();
  void OnGone();

  template <class T, class Start>
  Awaitable<T> WaitWithTicks(Start start);

  const Services& services_;
  Exchange& exchange_;
  const std::string name_;

  PushIntake intake_;
  RepositoryHandle repository_;
  std::optional<std::string> given_id_;  // The transaction id, if the client chose it.
  std::unique_ptr<Push> push_;  // Null until the repository is found, and after EndUnchanged().
  std::optional<PushAnswer> answer_;
  bool gone_ = false;  // The client closed the connection.
  bool runs_scripts_ = false;
  bool repeatable_ = false;  // All of the pack is in memory, and no script has seen the push.
  bool tentative_ = false;   // Others may know of commits that this attempt does not.
  std::chrono::nanoseconds staged_at_{0};
  HeldCommit commit_;
};

Awaitable<void> ReceivePack::Run(Result<RepositoryHandle> repository) {
  const std::chrono::nanoseconds began = services_.deps.clock.Monotonic();
  const bool exists = repository && *repository != nullptr;
  const git::PushRequestLimits limits = repository ? git::PushRequestLimits() : kLimitsOfRefused;
  Result<git::PushRequest> request = co_await intake_.ReadRequest(
      exists ? (*repository)->format() : git::ObjectFormat::kSha1, limits);
  // Without the repository its object format is unknown, and parsing may fail just for that. The
  // error of the look-up is then the useful one.
  if (!request && !repository && request.error().code() != Code::kCancelled) {
    co_await SendError(exchange_, repository.error());
    co_return;
  }
  if (!request) {
    co_await SendBodyError(exchange_, request.error());
    co_return;
  }
  if (request->commands.empty() && !request->refusal) {
    co_await PushAnswer::AnswerProbe(exchange_);
    co_return;
  }
  answer_.emplace(services_, exchange_, request->capabilities);
  const Status prepared = co_await Prepare(*request, std::move(repository));
  if (!prepared) {
    co_await RefuseUnprepared(*request, prepared.error());
    co_return;
  }
  NameTransaction(*std::move(request));
  const Status looked = co_await LookForEarlierAttempt();
  // A full disk refuses new pushes. A repeated push needs no space and still gets its answer.
  const Status writable = services_.deps.node.CheckWritable(*repository_);
  if (!writable && !push_->repeated()) {
    push_->RefuseAll(writable.error());
  }
  services_.metrics.push_parse_seconds.Observe(
      std::chrono::duration<double>(services_.deps.clock.Monotonic() - began).count());

  // The answer follows the whole body, even if the push is refused already. A client that still
  // sends might never see it.
  const Received received = co_await intake_.ReadPack(*push_);
  if (received == Received::kBrokenOff) {
    co_await EndWithoutAnswer(kBrokenOff);
    co_return;
  }
  if (received == Received::kTooMuchLeft) {
    exchange_.response().CloseAfterwards();
  }
  QUORATE_FAULT("http.after_receive");
  // The client has nothing more to send, so a closed socket means that it is gone.
  std::unique_ptr<Exchange::GoneWatch> watch;
  if (exchange_.body().finished()) {
    watch = exchange_.WatchGone([this] { OnGone(); });
  }
  if (!looked) {
    co_await AnswerUnavailable(looked.error());
    co_return;
  }
  if (!writable && !push_->repeated() && MayBeCommitted(exchange_)) {
    co_await AnswerUnknown(writable.error());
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
Awaitable<Status> ReceivePack::Prepare(const git::PushRequest& request,
                                       Result<RepositoryHandle> repository) {
  if (!repository) {
    co_return std::move(repository).error();
  }
  if (request.refusal) {
    co_return *request.refusal;
  }
  Result<std::optional<std::string>> id =
      NamedTransaction(exchange_.head().Find(kTransactionHeader), request.push_options);
  if (!id) {
    co_return std::move(id).error();
  }
  given_id_ = *std::move(id);
  if (!given_id_) {
    given_id_ = ForwardedId(exchange_);
  }
  if (*repository == nullptr) {
    if (!request.expects_pack()) {
      co_return Error(Code::kNotFound, "there is no repository " + name_);
    }
    repository = co_await CreateForPush(services_, name_);
  }
  if (!repository) {
    co_return std::move(repository).error();
  }
  repository_ = *std::move(repository);
  co_return Ok();
}

// Refuses the push before a Push exists.
Awaitable<void> ReceivePack::RefuseUnprepared(const git::PushRequest& request, const Error& error) {
  const Received received = co_await intake_.Drop();
  if (received == Received::kBrokenOff) {
    co_await EndWithoutAnswer(kBrokenOff);
    co_return;
  }
  if (received == Received::kTooMuchLeft) {
    exchange_.response().CloseAfterwards();
  }
  services_.metrics.CountPush(error.code() == Code::kInvalidArgument ? "refused" : "unavailable");
  const git::PushReport report = git::RefusalOfAll(request, error.message());
  co_await answer_->Report("", "", report);
}

// Every answer carries the transaction id, so that the client can query the outcome later.
void ReceivePack::NameTransaction(git::PushRequest request) {
  std::string id = given_id_ ? *given_id_ : repository_->transactions().NewTransactionId().bytes;
  exchange_.response().AddHeader(kTransactionHeader, HexEncode(id));
  push_ = std::make_unique<Push>(repository_, std::move(request), std::move(id),
                                 given_id_ ? txn::NamedBy::kClient : txn::NamedBy::kServer);
}

// A client that repeats a push with the same transaction id gets the answer of its first attempt.
// It gets it even if a new attempt would be refused, for example because the disk is full.
Awaitable<Status> ReceivePack::LookForEarlierAttempt() {
  if (!given_id_) {
    co_return Ok();
  }
  Result<txn::Snapshot> snapshot = co_await TakeSnapshot(*repository_);
  if (!snapshot) {
    co_return std::move(snapshot).error();
  }
  auto look = [this, &snapshot]() -> Result<Lsn> {
    const auto before = QUORATE_TRY(snapshot->FindTransaction(push_->transaction()));
    if (before) {
      QUORATE_TRY(push_->AnswerAsBefore(*snapshot, *before));
    }
    return before ? before->lsn : Lsn{};
  };
  const Result<Lsn> lsn = co_await net::OnPool(services_.deps.git, std::move(look));
  if (lsn && push_->repeated()) {
    NoteLsn(*lsn);
  }
  co_return lsn ? Ok() : Status(lsn.error());
}

// Another attempt with the same id was committed while this one ran. Sends the answer of that one.
Awaitable<void> ReceivePack::RepeatAnswer() {
  const Status looked = co_await LookForEarlierAttempt();
  if (looked && push_->repeated()) {
    co_await Answer();
    co_return;
  }
  const Error unknown(Code::kOutcomeUnknown, looked ? "an earlier attempt is not found any more"
                                                    : looked.error().message());
  co_await AnswerUnknown(unknown);
}

// Adds the LSN of the transaction to the headers, if they are not sent yet.
void ReceivePack::NoteLsn(Lsn lsn) {
  if (lsn != Lsn{} && !exchange_.response().started()) {
    exchange_.response().AddHeader(kLsnHeader, std::to_string(lsn.value));
  }
}

// Records the reason, so that the client can query it. Only for ids that the client chose: it knows
// no other id before the answer.
void ReceivePack::NoteAbort(const Error& reason) {
  if (given_id_ && repository_ != nullptr) {
    repository_->transactions().NoteAbort({.bytes = *given_id_}, reason);
  }
}

// The pack may build on objects of a push that is committed but not applied yet. Waits until
// everything that was committed before this push is applied, or for a tentative attempt everything of
// which this node knows.
Awaitable<Status> ReceivePack::WaitForApplied() {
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
Awaitable<T> ReceivePack::WaitWithTicks(Start start) {
  std::function<Awaitable<void>()> tick = [this] { return Tick(); };
  const auto period = std::min(services_.options.keepalive_period, kProgressPeriod);
  co_return co_await net::AwaitWithTicks<T>(period, std::move(tick), std::move(start));
}

Awaitable<void> ReceivePack::Tick() {
  if (gone_) {
    co_return;
  }
  const std::string progress = push_->TakeProgress();
  const Status sent = co_await answer_->Tick(progress);
  if (!sent) {
    OnGone();
  }
}

void ReceivePack::OnGone() {
  gone_ = true;
  if (push_ != nullptr) {
    push_->CancelPack();
  }
  if (commit_.Leave(/*may_ask=*/given_id_.has_value())) {
    QUORATE_FAULT("http.after_cancel");
  }
}

// Blocks.
void ReceivePack::CheckPack() {
  const std::chrono::nanoseconds began = services_.deps.clock.Monotonic();
  intake_.WriteRest(*push_, /*keep=*/repeatable_);
  push_->FinishPack();
  services_.metrics.push_index_seconds.Observe(
      std::chrono::duration<double>(services_.deps.clock.Monotonic() - began).count());
}

// Blocks.
Result<std::optional<txn::Transaction>> ReceivePack::Stage() {
  const access::AccessTable& access = services_.deps.node.access();
  Push::Pusher pusher{.actor = exchange_.actor(),
                      .is_among =
                          [&](const git::RefProtection::Holders& holders) {
                            return access.IsAmong(exchange_.caller(), holders);
                          },
                      .is_tentative = tentative_};
  if (runs_scripts_) {
    pusher.scripts = [&](hooks::Scripts::Push push) {
      push.protocol = exchange_.caller().over_ssh ? "ssh" : "http";
      return services_.deps.scripts->Judge(access, push);
    };
  }
  return push_->Stage(pusher);
}

Awaitable<void> ReceivePack::Commit() {
  runs_scripts_ = services_.deps.scripts != nullptr &&
                  services_.deps.scripts->HasAny(services_.deps.node.access(), repository_->name());
  repeatable_ = tentative_ = intake_.holds_pack() && !runs_scripts_;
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

// Everything happens in one task, because a hop to the pool and back costs as much as staging a small
// push.
Awaitable<ReceivePack::Attempt> ReceivePack::MakeAttempt() {
  auto start = [this](Callback<Attempt> done) {
    services_.deps.git.Post(
        [this, done = std::move(done)]() mutable { CheckAndCommit(std::move(done)); });
  };
  co_return co_await WaitWithTicks<Attempt>(std::move(start));
}

// Runs on the `git` pool; blocks.
void ReceivePack::CheckAndCommit(Callback<Attempt> done) {
  if (push_->request().expects_pack()) {
    CheckPack();
  }
  intake_.GiveUpPlace();  // `git index-pack` has ended.
  if (push_->unpack_failed()) {
    std::move(done)(Attempt());
  } else if (!runs_scripts_) {
    StageAndCommit(std::move(done));
  } else {
    // Scripts may be slow, and no other push waits for them.
    services_.deps.scripts->pool().Post(
        [this, done = std::move(done)]() mutable { StageAndCommit(std::move(done)); });
  }
}

// Blocks until the transaction is staged.
void ReceivePack::StageAndCommit(Callback<Attempt> done) {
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
    attempt.outcome = Error(Code::kCancelled, std::string(kClientGone));
  }
  std::move(done)(std::move(attempt));
}

// A tentative refusal does not count. And if the rules that allowed the push, or the objects that it
// builds on, have changed since, it is judged by the new ones.
bool ReceivePack::MustRepeat(const Attempt& attempt) const {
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
Awaitable<void> ReceivePack::ForgetAttempt() {
  auto again = std::make_unique<Push>(repository_, push_->request(), push_->transaction(),
                                      given_id_ ? txn::NamedBy::kClient : txn::NamedBy::kServer);
  co_await DropPush(std::exchange(push_, std::move(again)));
}

Awaitable<void> ReceivePack::Conclude(const Attempt& attempt) {
  if (attempt.proposed) {
    services_.metrics.push_commit_seconds.Observe(
        std::chrono::duration<double>(services_.deps.clock.Monotonic() - staged_at_).count());
  }
  // A tentative refusal may be wrong, and its client is not told of it.
  if (gone_ && !attempt.proposed && (push_->unpack_failed() || tentative_)) {
    co_await EndWithoutAnswer(kClientGone);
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
    NoteLsn(outcome->lsn);
  }
  co_await Answer();
}

Awaitable<void> ReceivePack::AnswerFailure(bool proposed, const Error& error) {
  switch (error.code()) {
    // Another attempt with this id is committed.
    case Code::kAlreadyExists:
      co_await RepeatAnswer();
      co_return;
    case Code::kCancelled:
      co_await EndWithoutAnswer(kClientGone);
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
        co_await AnswerUnknown(error);
        co_return;
      }
      break;
    default:
      break;
  }
  co_await AnswerUnavailable(error);
}

Awaitable<void> ReceivePack::Answer() {
  if (const std::optional<Error> reason = push_->ReasonOfAbort(); reason.has_value()) {
    NoteAbort(*reason);
  }
  services_.metrics.CountPush(std::string(push_->OutcomeName()));
  co_await SendReport();
}

Awaitable<void> ReceivePack::SendReport() {
  const std::string progress = push_->TakeProgress();
  const std::string messages = push_->messages() + ExpiryWarning(services_, exchange_);
  const git::PushReport report = push_->Report();
  if (push_->changed_nothing()) {
    // Before the report, so that a repository that only this push needed is gone when the client
    // looks for it.
    co_await EndUnchanged();
  }
  co_await answer_->Report(progress, messages, report);
}

// Ends a push that changed nothing, and removes the repository if it was created for this push.
Awaitable<void> ReceivePack::EndUnchanged() {
  co_await DropPush(
      std::move(push_));  // OnGone() reads push_ on this strand, so it is emptied here.
  co_await ReleaseUnchanged(services_, std::move(repository_));
}

// On the pool, because the destructor may delete a pack.
Awaitable<void> ReceivePack::DropPush(std::unique_ptr<Push> push) {
  auto drop = [push = std::move(push)]() mutable {
    push.reset();
    return true;
  };
  co_await net::OnPool(services_.deps.git, std::move(drop));
}

// Nothing was done, for a reason outside of the push, for example a lost majority or a full disk.
Awaitable<void> ReceivePack::AnswerUnavailable(const Error& error) {
  if (MayBeCommitted(exchange_)) {
    co_await AnswerUnknown(error);
    co_return;
  }
  services_.metrics.CountPush("unavailable");
  push_->OnNothingDone(error);
  co_await SendReport();
}

Awaitable<void> ReceivePack::AnswerUnknown(const Error& error) {
  services_.metrics.CountPush("unknown");
  const std::string id = HexEncode(push_->transaction());
  co_await answer_->ReportUnknown(repository_->name(), error, id);
}

// The client left, or its request broke off, before anything was done. It may still read: perhaps
// it was only too slow.
Awaitable<void> ReceivePack::EndWithoutAnswer(std::string_view why) {
  services_.metrics.CountPush("aborted");
  NoteAbort(Error(Code::kCancelled, std::string(why)));
  if (repository_ != nullptr) {
    co_await EndUnchanged();
  }
  exchange_.response().CloseAfterwards();
  if (!exchange_.response().started()) {
    co_await SendText(exchange_, 400, why);
  }
}

}  // namespace

Awaitable<void> HandleReceivePack(const Services& services, Exchange& exchange,
                                  Result<RepositoryHandle> repository, std::string name) {
  ReceivePack receive(services, exchange, std::move(name));
  co_await receive.Run(std::move(repository));
}

}  // namespace quorate::http
