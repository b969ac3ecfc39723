// The attempts of a push, from the check of its pack to its commit.
#include <memory>
#include <optional>
#include <utility>

#include "base/fault_point.h"
#include "net/hop.h"
#include "service/push/push_session_impl.h"
#include "service/push/pusher.h"

namespace quorate::service {

// The pack may build on objects of a push that is committed but not applied yet. Waits until
// everything that was committed before this push is applied, or for a tentative attempt everything of
// which this node knows.
Awaitable<Status> PushSession::WaitForApplied() {
  if (repository_->transactions().CurrentLsn()) {
    tentative_ = false;
    co_return Ok();
  }
  const env::StageTimer timer(source_.client().times(), env::Stage::kReplication);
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
  const env::StageTimer timer(source_.client().times(), env::Stage::kChecks);
  const std::chrono::nanoseconds began = services_.deps.clock.Monotonic();
  intake_.WriteRest(*push_, /*keep=*/repeatable_);
  push_->FinishPack();
  services_.metrics.push_index_seconds.Observe(
      std::chrono::duration<double>(services_.deps.clock.Monotonic() - began).count());
}

// Blocks.
Result<std::optional<txn::Transaction>> PushSession::Stage() {
  env::StageTimes& times = source_.client().times();
  const env::StageTimer timer(times, env::Stage::kChecks);
  Push::Pusher pusher = PusherOf(services_, context_, runs_scripts_);
  if (pusher.scripts) {
    pusher.scripts = [&times, run = std::move(pusher.scripts)](const hooks::Scripts::Push& push) {
      const std::chrono::nanoseconds began = times.elapsed();
      Result<hooks::Scripts::Verdict> verdict = run(push);
      const std::chrono::nanoseconds taken = times.elapsed() - began;
      times.Add(env::Stage::kScripts, taken);
      times.Add(env::Stage::kChecks, -taken);
      return verdict;
    };
  }
  pusher.is_tentative = tentative_;
  pusher.gate = gate_;
  push_->CloseQuarantine();
  return push_->Stage(pusher);
}

Awaitable<void> PushSession::Commit() {
  constexpr int kRestagingsMax = 20;  // Each needs another pruning, lock or change of the rules.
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
    Attempt attempt = co_await MakeAttempt();
    for (int left = kRestagingsMax; left > 0 && MustRestage(attempt); --left) {
      auto start = [this](Callback<Attempt> done) {
        pool_.Post([this, done = std::move(done)]() mutable { StageAndCommit(std::move(done)); });
      };
      attempt = co_await WaitWithTicks<Attempt>(std::move(start));
    }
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
  intake_.GiveUpPlace();  // The pack is indexed.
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
    env::StageTimes& times = source_.client().times();
    return repository_->transactions().Commit(
        std::move(transaction), [done = std::move(done), &times, began = times.elapsed()](
                                    Result<txn::CommitOutcome> outcome) mutable {
          times.Add(env::Stage::kReplication, times.elapsed() - began);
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

// The same for a push that cannot begin again. It keeps its checked pack.
bool PushSession::MustRestage(const Attempt& attempt) const {
  return !gone_ && !repeatable_ && attempt.proposed && !attempt.outcome &&
         txn::IsOutdated(attempt.outcome.error());
}

// The next attempt begins with the commands and the bytes of the pack.
Awaitable<void> PushSession::ForgetAttempt() {
  auto again = std::make_unique<Push>(repository_, push_->request(), push_->transaction(),
                                      given_id_ ? txn::NamedBy::kClient : txn::NamedBy::kServer);
  co_await DropPush(std::exchange(push_, std::move(again)));
}

}  // namespace quorate::service
