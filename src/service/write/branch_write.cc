#include "service/write/branch_write.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/field_error.h"
#include "git/protocol/push_report.h"
#include "git/ref_name.h"
#include "net/asio.h"
#include "objects/draft_objects.h"
#include "query/write/new_objects.h"
#include "service/admission/concurrency_limiter.h"
#include "service/authorize.h"
#include "service/push/push.h"
#include "service/push/push_session.h"
#include "service/push/pusher.h"
#include "service/push/transaction_name.h"
#include "service/read/repository_reader.h"
#include "service/repository_settings.h"
#include "service/write/commit_queue.h"
#include "service/write/commit_queue_source.h"
#include "service/write/draft.h"
#include "service/write/push_draft.h"

namespace quorate::service {
namespace {

git::PushRequest AtomicRequest(std::vector<git::PushCommand> commands) {
  return {.capabilities = {.atomic = true}, .commands = std::move(commands)};
}

Error IdOfAnotherWrite() {
  return {Code::kConflict, "the transaction of this id is committed, and did something else"};
}

Code CodeOfRefusal(const PushOutcome& outcome, std::string_view reason) {
  namespace reasons = git::reason;
  if (outcome.lost_race || reason == reasons::kFailedToUpdateRef ||
      reason == reasons::kTransactionFailed) {
    return Code::kConflict;
  }
  if (reason == reasons::kMissingNecessaryObjects) {
    return Code::kNotFound;
  }
  const bool is_malformed = !outcome.report->unpack_error.empty() ||
                            reason == reasons::kFunnyRefName || reason == reasons::kMultipleUpdates;
  return is_malformed ? Code::kInvalidArgument : Code::kPermissionDenied;
}

// Succeeds if all commands were carried out.
Status StatusOfPush(const PushOutcome& outcome) {
  if (!outcome.report || outcome.failure) {
    return outcome.report ? *outcome.failure : outcome.report.error();
  }
  const git::CommandReport* refused = nullptr;
  for (const git::CommandReport& command : outcome.report->commands) {
    if (!command.refusal.empty() &&
        (refused == nullptr || refused->refusal == git::reason::kAtomicPushFailure)) {
      refused = &command;
    }
  }
  if (refused == nullptr) {
    return Ok();
  }
  if (outcome.lsn != Lsn{}) {
    return IdOfAnotherWrite();
  }
  const std::string& unpack_error = outcome.report->unpack_error;
  const std::string said = outcome.messages.substr(0, outcome.messages.find_last_not_of('\n') + 1);
  return Error(CodeOfRefusal(outcome, refused->refusal),
               fmt::format("{}: {}{}{}", Printable(refused->ref),
                           unpack_error.empty() ? refused->refusal : unpack_error,
                           said.empty() ? "" : "\n", said));
}

Awaitable<void> WaitBeforeRetry(std::chrono::milliseconds time) {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  timer.expires_after(time);
  error_code ignored;
  co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

// One write. It has three kinds of attempts:
//
//   pipelined  builds on commits that are only proposed. It can succeed, but its refusal may be due to them or to old data
//   aside      checks such a refusal with the newest state. It needs no turn, so no other writer waits for it
//   alone      keeps the turn until its outcome. For what needs a process: scripts, merges and large commits
class BranchWriter {
 public:
  BranchWriter(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
               const BranchWrite& write, CommitQueue& queue)
      : worker_(worker),
        services_(worker.services()),
        context_(context),
        repository_(repository),
        transactions_(repository->transactions()),
        write_(write),
        queue_(queue),
        began_(services_.deps.clock.Monotonic()) {}

  Result<Written> Run();

 private:
  using Turn = std::optional<ConcurrencyLimiter::Permit>;
  using Attempt = Result<std::optional<Written>>;  // Nothing: it has lost a race.

  Attempt Pipeline(Turn& turn);
  Attempt WriteAlone();
  Attempt PushOnce();
  Result<txn::Snapshot> Settle();
  Result<std::shared_ptr<ProposedCommit>> Propose(const txn::Snapshot& snapshot,
                                                  const git::ObjectId& tip);
  Result<std::shared_ptr<ProposedCommit>> ProposePack(const git::ObjectId& tip,
                                                      const git::ObjectId& commit,
                                                      std::string_view pack);
  Attempt Conclude(const ProposedCommit::Outcome& outcome);
  Status NoteLostRace();
  void BackOff();
  Result<std::optional<git::ObjectId>> TipIn(const txn::Snapshot& snapshot) const;
  Result<git::ObjectId> Build(const BranchBase& base) const;
  Attempt FindInHistory(const txn::Snapshot& snapshot) const;
  Attempt ReadCommitted(std::string messages);
  Result<txn::Snapshot> KnownSnapshot();
  ProposedCommit::Outcome Await(ProposedCommit& proposal);
  void AwaitEnd(const std::shared_ptr<ProposedCommit>& proposal);

  Worker& worker_;
  const Services& services_;
  const RequestContext& context_;
  const RepositoryHandle& repository_;
  txn::TransactionManager& transactions_;
  const BranchWrite& write_;
  CommitQueue& queue_;
  const std::chrono::nanoseconds began_;
  bool is_alone_ = !write_.is_light;
  int races_lost_ = 0;
  std::string messages_;
};

Result<Written> BranchWriter::Run() {
  for (;;) {
    Turn turn(QUORATE_TRY(worker_.fiber().Await<Result<ConcurrencyLimiter::Permit>>([this] {
      return queue_.turn().Acquire(worker_.client(), {.cancelled = worker_.cancelled(),
                                                      .breaker = &services_.admission.breaker()});
    })));
    QUORATE_TRY(worker_.cancelled().stop_requested() ? ClientGone() : Ok());
    const bool is_alone = is_alone_ || RunsScripts(services_, repository_->name());
    if (std::optional<Written> written = QUORATE_TRY(is_alone ? WriteAlone() : Pipeline(turn))) {
      return *std::move(written);
    }
    QUORATE_TRY(NoteLostRace());
  }
}

BranchWriter::Attempt BranchWriter::Pipeline(Turn& turn) {
  const txn::Snapshot snapshot = QUORATE_TRY(Settle());
  // The commit itself recognizes only a recent attempt.
  if (!context_.named_transaction.empty()) {
    if (std::optional<Written> earlier = QUORATE_TRY(FindInHistory(snapshot))) {
      return earlier;
    }
  }
  const Result<std::optional<git::ObjectId>> stored = TipIn(snapshot);
  if (!stored || !(*stored || queue_.tip())) {
    return WriteAlone();
  }
  const std::shared_ptr<ProposedCommit> before = queue_.newest();
  const Result<std::shared_ptr<ProposedCommit>> proposal =
      Propose(snapshot, queue_.tip() ? *queue_.tip() : **stored);
  if (!proposal && proposal.error().code() == Code::kResourceExhausted) {  // It needs a process.
    return WriteAlone();
  }
  turn.reset();
  if (proposal && *proposal != nullptr) {
    services_.commit_queues.CountAttempt("pipelined");
    return Conclude(Await(**proposal));
  }
  AwaitEnd(before);
  is_alone_ = true;  // If the write is allowed after all, it will not win against the queue.
  services_.commit_queues.CountAttempt("aside");
  return PushOnce();
}

// Returns a snapshot that has all commits which the queue no longer has.
Result<txn::Snapshot> BranchWriter::Settle() {
  if (queue_.is_full()) {
    AwaitEnd(queue_.newest());
    queue_.Clear();
  }
  if (!queue_.tip()) {
    return KnownSnapshot();
  }
  txn::Snapshot snapshot = QUORATE_TRY(transactions_.LocalSnapshot());
  if (queue_.Trim(snapshot.lsn())) {
    return snapshot;
  }
  BackOff();
  return worker_.CurrentSnapshot(transactions_);
}

// Returns null or an error if nothing was proposed.
Result<std::shared_ptr<ProposedCommit>> BranchWriter::Propose(const txn::Snapshot& snapshot,
                                                              const git::ObjectId& tip) {
  QUORATE_TRY(
      Authorize(services_.deps.node.access(), context_, Action::kPush, repository_->name()));
  QUORATE_TRY(services_.deps.node.repositories().CheckWritable(*repository_));
  CommitQueueSource source(queue_, repository_->objects().NewQuerySource());
  objects::DraftObjects objects(repository_->format(), source, services_.deps.files,
                                fmt::format("{}/queued-{}", services_.options.views_directory,
                                            transactions_.NewTransactionId().ToHex()));
  RepositoryReader reader(worker_, repository_, {.objects = &objects}, /*hides=*/true);
  const git::ObjectId commit = QUORATE_TRY(Build({reader.repo(), snapshot, tip}));
  std::string pack;
  QUORATE_TRY(query::PackNewObjects(reader.repo(), {commit}, [&pack](std::string_view bytes) {
    pack += bytes;
    return Ok();
  }));
  return ProposePack(tip, commit, pack);
}

// The branch has the value `tip` only after the store has all that `tip` reaches. So the transaction cannot succeed
// without the pending objects.
Result<std::shared_ptr<ProposedCommit>> BranchWriter::ProposePack(const git::ObjectId& tip,
                                                                  const git::ObjectId& commit,
                                                                  std::string_view pack) {
  const env::StageTimer timer(worker_.client().times(), env::Stage::kChecks);
  Push push(repository_, AtomicRequest({{.old_id = tip, .new_id = commit, .ref = write_.branch}}),
            *context_.forwarded_transaction, txn::NamedBy::kServer);
  push.BuildOn([this](const git::ObjectId& id) { return queue_.Find(id); });
  push.WritePack(pack);
  push.FinishPack();
  if (push.unpack_failed()) {
    return push.failure() ? Result<std::shared_ptr<ProposedCommit>>(*push.failure())
                          : std::shared_ptr<ProposedCommit>();
  }
  CommitQueue::Objects objects = QUORATE_TRY(push.CopyObjects());
  Push::Pusher pusher = PusherOf(services_, context_, /*runs_scripts=*/false);
  pusher.is_tentative = true;
  std::optional<txn::Transaction> transaction = QUORATE_TRY(push.Stage(pusher));
  if (!transaction || !push.is_checked_by_commit()) {
    return std::shared_ptr<ProposedCommit>();
  }
  messages_ = push.messages();
  auto proposal = std::make_shared<ProposedCommit>();
  queue_.Add(commit, std::move(objects), proposal);
  QUORATE_FAULT("http.before_commit");
  // It is not cancelled if the client leaves, because the next commits build on it.
  transactions_.Commit(*std::move(transaction), [proposal](const ProposedCommit::Outcome& outcome) {
    proposal->Finish(outcome);
  });
  return proposal;
}

BranchWriter::Attempt BranchWriter::Conclude(const ProposedCommit::Outcome& outcome) {
  if (outcome || outcome.error().code() == Code::kAlreadyExists) {
    services_.metrics.CountPush(outcome ? "committed" : "repeated");
    return ReadCommitted(std::move(messages_));
  }
  if (outcome.error().code() == Code::kConflict) {
    return std::optional<Written>();
  }
  return outcome.error().code() == Code::kInternal
             ? Error(Code::kOutcomeUnknown, outcome.error().message())
             : outcome.error();
}

BranchWriter::Attempt BranchWriter::WriteAlone() {
  AwaitEnd(queue_.newest());
  queue_.Clear();
  for (;;) {
    services_.commit_queues.CountAttempt("alone");
    if (Attempt attempt = PushOnce(); !attempt || *attempt) {
      return attempt;
    }
    QUORATE_TRY(NoteLostRace());
    BackOff();
  }
}

BranchWriter::Attempt BranchWriter::PushOnce() {
  const std::unique_ptr<Draft> draft = QUORATE_TRY(Draft::Open(worker_, context_, repository_));
  const txn::Snapshot snapshot = QUORATE_TRY(transactions_.LocalSnapshot());
  if (std::optional<Written> earlier = QUORATE_TRY(FindInHistory(snapshot))) {
    return earlier;
  }
  const std::optional<git::ObjectId> tip = QUORATE_TRY(TipIn(snapshot));
  const git::ObjectId commit = QUORATE_TRY(Build({draft->repo(), snapshot, tip, draft.get()}));
  if (commit == tip) {
    return std::optional(Written{.before = tip, .after = commit});
  }
  const git::PushCommand command{
      .old_id = tip.value_or(draft->repo().zero()), .new_id = commit, .ref = write_.branch};
  PushOutcome outcome =
      QUORATE_TRY(PushDraft(*draft, repository_, AtomicRequest({command}), /*gate=*/nullptr));
  if (outcome.lsn != Lsn{}) {
    return ReadCommitted(std::move(outcome.messages));
  }
  QUORATE_TRY(outcome.lost_race ? Ok() : StatusOfPush(outcome));
  return std::optional<Written>();
}

Status BranchWriter::NoteLostRace() {
  constexpr std::chrono::minutes kTimeout(5);
  ++races_lost_;
  if (write_.gives_way &&
      services_.deps.node.membership().FindOtherLeader(*repository_) != nullptr) {
    return Error(Code::kNotLeader, "another node leads the repository's group");
  }
  if (services_.deps.clock.Monotonic() - began_ > kTimeout) {
    return Error(Code::kUnavailable,
                 fmt::format("other writes to {} have been faster for five minutes",
                             Printable(write_.branch)));
  }
  return worker_.Pace();
}

// No snapshot has the winner before it is committed.
void BranchWriter::BackOff() {
  constexpr int kMillisecondsMax = 20;
  if (races_lost_ > 1) {
    const std::chrono::milliseconds time(std::min(races_lost_ - 1, kMillisecondsMax));
    worker_.fiber().Pause([time] { return WaitBeforeRetry(time); });
  }
}

// A commit on a hidden branch would show its files.
Result<std::optional<git::ObjectId>> BranchWriter::TipIn(const txn::Snapshot& snapshot) const {
  const git::SharedSettings settings = QUORATE_TRY(ReadSettings(snapshot, repository_->id()));
  QUORATE_TRY(CheckNotImporting(*settings));  // A pipelined attempt opens no draft.
  if (settings->hidden_from_fetches.Hides(write_.branch) &&
      !Authorize(services_.deps.node.access(), context_, Action::kSeeHiddenRefs,
                 repository_->name())) {
    return Error(Code::kPermissionDenied,
                 fmt::format("{}: {}", Printable(write_.branch), git::reason::kHiddenRef));
  }
  const std::optional<txn::RefValue> value =
      QUORATE_TRY(snapshot.FindRef(repository_->id(), write_.branch));
  if (value && !value->symref.empty()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("{} is a symbolic reference", Printable(write_.branch)));
  }
  return value ? std::optional(value->id) : std::nullopt;
}

Result<git::ObjectId> BranchWriter::Build(const BranchBase& base) const {
  if (!write_.old || *write_.old == base.tip.value_or(base.repo.zero())) {
    return write_.build(base);
  }
  auto moved = std::make_shared<BranchMoved>();
  moved->found = base.tip;
  return Error(Code::kConflict,
               fmt::format("{} {}, but {}", Printable(write_.branch),
                           base.tip ? "is at " + base.tip->ToHex() : "does not exist",
                           write_.old->IsZero() ? "should not exist"
                                                : "should be at " + write_.old->ToHex()))
      .WithDetail(std::move(moved));
}

BranchWriter::Attempt BranchWriter::FindInHistory(const txn::Snapshot& snapshot) const {
  const std::string& id = *context_.forwarded_transaction;
  const auto committed =
      QUORATE_TRY(context_.named_transaction.empty() ? snapshot.FindTransaction(id)
                                                     : transactions_.FindNamed(snapshot, id));
  if (!committed) {
    return std::optional<Written>();
  }
  for (const txn::RefEvent& event :
       QUORATE_TRY(snapshot.EventsFrom(repository_->id(), committed->lsn, 0, 2))) {
    if (event.name == write_.branch && event.after) {
      return std::optional(
          Written{.lsn = committed->lsn,
                  .before = event.before ? std::optional(event.before->id) : std::nullopt,
                  .after = event.after->id});
    }
  }
  return IdOfAnotherWrite();
}

// The commit that has landed may be that of another attempt with the same id. Only the history knows.
BranchWriter::Attempt BranchWriter::ReadCommitted(std::string messages) {
  const auto read = [this]() -> Attempt {
    const std::optional<Written> known = QUORATE_TRY(FindInHistory(QUORATE_TRY(KnownSnapshot())));
    return known ? known : FindInHistory(QUORATE_TRY(worker_.CurrentSnapshot(transactions_)));
  };
  Attempt written = read();
  if (written && *written) {
    (*written)->messages = std::move(messages);
  } else if (written || written.error().code() != Code::kConflict) {
    return Error(Code::kOutcomeUnknown,
                 written ? "an earlier attempt is no longer known" : written.error().message());
  }
  return written;
}

Result<txn::Snapshot> BranchWriter::KnownSnapshot() {
  if (transactions_.CurrentLsn()) {
    return transactions_.LocalSnapshot();
  }
  const env::StageTimer timer(worker_.client().times(), env::Stage::kReplication);
  return worker_.fiber().AwaitCall<Result<txn::Snapshot>>(
      [this](Callback<Result<txn::Snapshot>> done) { transactions_.ReadKnown(std::move(done)); });
}

ProposedCommit::Outcome BranchWriter::Await(ProposedCommit& proposal) {
  const env::StageTimer timer(worker_.client().times(), env::Stage::kReplication);
  return worker_.fiber().AwaitCall<ProposedCommit::Outcome>(
      [&proposal](Callback<ProposedCommit::Outcome> done) { proposal.Await(std::move(done)); });
}

void BranchWriter::AwaitEnd(const std::shared_ptr<ProposedCommit>& proposal) {
  if (proposal != nullptr && !proposal->outcome()) {
    static_cast<void>(Await(*proposal));  // Its own writer reports it.
  }
}

Status CheckWrittenName(std::string_view name) {
  if (git::IsValidRefName(name) && !git::HasLongRefComponent(name)) {
    return Ok();
  }
  return Error(Code::kInvalidArgument,
               fmt::format("'{}' cannot be the full name of a reference", Printable(name)));
}

// `kind` is the word for the references below `prefix`, and the request's field that names one.
Result<Written> WriteInQueue(Worker& worker, const RequestContext& context,
                             const RepositoryHandle& repository, const BranchWrite& write,
                             std::string_view prefix, std::string_view kind) {
  const Services& services = worker.services();
  QUORATE_TRY(Authorize(services.deps.node.access(), context, Action::kPush, repository->name()));
  QUORATE_TRY(AboutField(kind, CheckWrittenName(write.branch)));
  if (!write.branch.starts_with(prefix)) {
    return FieldError(kind, fmt::format("{} is not a {}", Printable(write.branch), kind));
  }
  const CommitQueues::Place place(services.commit_queues, {repository.get(), write.branch});
  return BranchWriter(worker, context, repository, write, place.queue()).Run();
}

}  // namespace

Result<std::string> NameWrite(RequestContext& context, cluster::Repository& repository) {
  if (!context.named_transaction.empty()) {
    context.forwarded_transaction = QUORATE_TRY(ParseTransactionId(context.named_transaction));
  } else if (!context.forwarded_transaction) {
    context.forwarded_transaction = repository.transactions().NewTransactionId().bytes;
  }
  return *context.forwarded_transaction;
}

Result<Written> WriteBranch(Worker& worker, const RequestContext& context,
                            const RepositoryHandle& repository, const BranchWrite& write) {
  return WriteInQueue(worker, context, repository, write, "refs/heads/", "branch");
}

Result<Written> WriteTagRef(Worker& worker, const RequestContext& context,
                            const RepositoryHandle& repository, const BranchWrite& write) {
  QUORATE_CHECK(!write.is_light);
  return WriteInQueue(worker, context, repository, write, "refs/tags/", "tag");
}

Result<Written> WriteRefs(Worker& worker, const RequestContext& context,
                          const RepositoryHandle& repository,
                          std::vector<git::PushCommand> commands) {
  const std::unique_ptr<Draft> draft = QUORATE_TRY(Draft::Open(worker, context, repository));
  std::set<std::string_view> names;
  for (git::PushCommand& command : commands) {
    QUORATE_TRY(command.deletes() ? Ok() : CheckWrittenName(command.ref));
    command.repeats = !names.insert(command.ref).second;
    const auto info = QUORATE_TRY(draft->repo().FindInfo(command.new_id));
    if (info && info->type != git::ObjectType::kCommit && command.ref.starts_with("refs/heads/")) {
      return Error(Code::kInvalidArgument,
                   fmt::format("{} is not a commit", command.new_id.ToHex()));
    }
  }
  PushOutcome outcome = QUORATE_TRY(
      PushDraft(*draft, repository, AtomicRequest(std::move(commands)), /*gate=*/nullptr));
  QUORATE_TRY(StatusOfPush(outcome));
  return Written{.lsn = outcome.lsn, .messages = std::move(outcome.messages)};
}

}  // namespace quorate::service
