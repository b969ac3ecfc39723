#include "service/push/push_session.h"

#include <memory>
#include <optional>
#include <utility>

#include "base/fault_point.h"
#include "cluster/common/unsafe_options.h"
#include "git/config/import_marks.h"
#include "net/hop.h"
#include "service/admission/admission.h"
#include "service/authorize.h"
#include "service/fork_guard.h"
#include "service/push/first_push.h"
#include "service/push/import_push.h"
#include "service/push/push_session_impl.h"
#include "service/push/transaction_name.h"
#include "service/read_repository.h"
#include "txn/usage.h"

namespace quorate::service {
namespace {

// What a command takes on its way through validation, the log and the state.
constexpr std::size_t kBytesPerCommand = 2600;
constexpr std::size_t kFreeCommandsMax = 1000;

}  // namespace

Awaitable<void> PushSession::Run(PushTarget target, git::PushRequest request) {
  const std::chrono::nanoseconds began = target.began;
  gate_ = target.gate;
  const Status prepared = co_await Prepare(std::move(target), request);
  if (!prepared) {
    co_await RefuseUnprepared(request, prepared.error());
    co_return;
  }
  const std::optional<std::size_t> only_deletes =
      request.expects_pack() ? std::nullopt : std::optional(request.commands.size());
  NameTransaction(std::move(request));
  // The first attempt of a forwarded push has a new id. If a repeat overtakes it, the commit finds that.
  Status looked = Ok();
  if (may_be_old_ || context_.may_be_committed) {
    looked = co_await LookForEarlierAttempt();
  }
  // A full disk refuses new pushes. A repeated push needs no space and still gets its answer.
  const cluster::RepositoryManager& repositories = services_.deps.node.repositories();
  const Status writable = only_deletes ? repositories.CheckMayDelete(*only_deletes)
                                       : repositories.CheckWritable(*repository_);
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
  const Action action = *repository == nullptr                ? Action::kCreate
                        : git::IsImport(request.push_options) ? Action::kWriteAny
                                                              : Action::kPush;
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
    repository = co_await CreateForPush(services_, context_, target.name,
                                        request.format.value_or(git::ObjectFormat::kSha1));
    has_created_ = true;
  }
  if (!repository) {
    co_return std::move(repository).error();
  }
  // CreateForPush() also finds a repository that has had the name meanwhile.
  if (action == Action::kCreate && (*repository)->name() != target.name) {
    co_return Error(Code::kUnavailable, target.name + " has just been renamed; push again");
  }
  if (request.format && request.format != (*repository)->format()) {
    repository = co_await AdoptFormat(services_, context_, source_.client(), *std::move(repository),
                                      request);
    if (!repository) {
      co_return std::move(repository).error();
    }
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
  const env::StageTimer timer(source_.client().times(), env::Stage::kReplication);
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

Awaitable<PushOutcome> RunPush(const Services& services, const RequestContext& context,
                               PushTarget target, git::PushRequest request, Source& pack,
                               ProgressSink& progress) {
  PushSession session(services, context, pack, progress);
  const bool is_import = git::IsImport(request.push_options);
  co_await session.Run(std::move(target), std::move(request));
  PushOutcome outcome = session.TakeOutcome();
  if (is_import &&
      (outcome.lost_race || (outcome.failure && IsTransientImportError(*outcome.failure)))) {
    outcome.messages += git::kImportRetryHint;
  }
  co_return outcome;
}

}  // namespace quorate::service
