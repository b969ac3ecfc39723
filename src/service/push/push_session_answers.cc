// Turns the last attempt of a push into its outcome.
#include <memory>
#include <optional>
#include <utility>

#include "base/fault_point.h"
#include "net/hop.h"
#include "service/authenticate.h"
#include "service/commands/name_preparation.h"
#include "service/push/first_push.h"
#include "service/push/push_session_impl.h"
#include "txn/usage.h"

namespace quorate::service {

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

// A typing error in the URL would otherwise go unnoticed.
std::string PushSession::DescribeCreation() const {
  if (push_->changed_nothing() || gate_ != nullptr || push_->request().is_import) {
    return "";
  }
  if (has_created_) {
    return "note: this push created the new repository " + repository_->name() + "\n";
  }
  return push_->found_only_lfs_files() && services_.options.create_on_push
             ? "note: this is the first push to the new repository " + repository_->name() + "\n"
             : "";
}

Awaitable<void> PushSession::MakeReport() {
  outcome_.progress = push_->TakeProgress();
  outcome_.messages =
      push_->messages() + DescribeCreation() + ExpiryWarning(services_, context_.caller);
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
  } else if (cluster::Node& node = services_.deps.node;
             node.access().IsPrepared(repository_->name())) {
    // Not at the creation, because a refused first push removes its repository again.
    auto end = [&node, actor = context_.actor, name = repository_->name()] {
      EndPreparationEarly(node, actor, name);
      return true;
    };
    co_await net::OnPool(services_.deps.git, std::move(end));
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

}  // namespace quorate::service
