// The state of RunPush(). push_session.cc prepares the push, push_session_commit.cc makes its attempts, and
// push_session_answers.cc words the outcome.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "service/admission/admission.h"
#include "service/push/held_commit.h"
#include "service/push/pack_intake.h"
#include "service/push/push.h"
#include "service/push/push_session.h"

namespace quorate::service {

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
  bool MustRestage(const Attempt& attempt) const;
  Awaitable<void> ForgetAttempt();
  Awaitable<void> Conclude(const Attempt& attempt);
  Awaitable<void> AnswerFailure(bool proposed, const Error& error);
  Awaitable<void> Answer();
  Awaitable<void> MakeReport();
  std::string DescribeCreation() const;
  Awaitable<void> EndUnchanged();
  Awaitable<void> DropPush(std::unique_ptr<Push> push);
  Awaitable<void> AnswerUnavailable(const Error& error);
  void AnswerUnknown(const Error& error);
  Awaitable<void> EndWithoutAnswer(Error why);
  Awaitable<void> EndAbandoned() { return EndWithoutAnswer(ClientGone()); }
  Awaitable<void> EndBrokenOff() {
    return EndWithoutAnswer(
        RequestFault(Error(Code::kInvalidArgument, "the request ends too early")));
  }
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
  bool gone_ = false;                        // The client closed the connection.
  bool has_created_ = context_.has_created;  // The repository was missing when the push arrived.
  bool runs_scripts_ = false;
  bool repeatable_ = false;  // All of the pack is in memory, and no script has seen the push.
  bool tentative_ = false;   // Others may know of commits that this attempt does not.
  std::chrono::nanoseconds staged_at_{0};
  HeldCommit commit_;
};

}  // namespace quorate::service
