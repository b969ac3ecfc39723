#include "hooks/webhooks.h"

#include <algorithm>
#include <functional>

#include "access/ownership.h"
#include "base/catch_exceptions.h"
#include "cluster/common/unsafe_options.h"
#include "env/wait.h"
#include "git/config/import_marks.h"
#include "git/rules/held_refs.h"
#include "hooks/delivery.h"
#include "hooks/push_event.h"
#include "hooks/redirect.h"
#include "hooks/refusal.h"
#include "txn/blocking.h"

namespace quorate::hooks {
namespace {

using changefeed::FollowProgress;

constexpr std::size_t kChangesAtOnce = 20;
// Then a task stores its position, and gives its thread to the next repository.
constexpr std::chrono::seconds kTaskTime(10);
constexpr std::int64_t kMemoSeconds = 3600;  // Beyond the next attempt.

PushedRef DescribeMove(const std::string& server_url, const cluster::Repository& repository,
                       const txn::CommittedChange& change, const txn::CommittedChange::Move& move,
                       const DefaultBranch& branch) {
  return {.server_url = server_url,
          .repository = repository.name(),
          .repository_id = repository.partition().value,
          .format = repository.format(),
          .ref = move.name,
          .before = TipOf(move.before),
          .after = TipOf(move.after),
          .default_branch = branch.name,
          .default_tip = branch.tip,
          .actor = change.actor,
          .transaction = change.transaction_id,
          .lsn = change.lsn};
}

}  // namespace

struct Webhooks::Task {
  cluster::Repository& repository;
  const txn::Snapshot& snapshot;
  const std::string& name;
  const Target& target;
  const std::chrono::nanoseconds deadline;
  const std::pair<Lsn, std::uint64_t> begun_at;  // The position in `snapshot`.
  WebhookState state;
  std::optional<DefaultBranch> branch{};  // After the change that was begun last.
  std::int64_t retry_after = 0;
};

std::shared_ptr<const TargetIndex> Webhooks::CurrentTargets() {
  const MutexLock lock(mutex_);
  if (newest_targets_ == nullptr || !newest_targets_->is_current()) {
    newest_targets_ = std::make_shared<const TargetIndex>(deps_.node.access());
  }
  return newest_targets_;
}

bool Webhooks::Prepare() {
  const std::shared_ptr<const TargetIndex> before = std::exchange(targets_, CurrentTargets());
  resumed_.clear();
  if (before != nullptr && before != targets_) {
    resumed_ = before->paused();
    std::erase_if(resumed_, [this](const std::string& name) {
      return targets_->Find(name) == nullptr || targets_->paused().contains(name);
    });
  }
  const MutexLock lock(mutex_);
  std::erase_if(memos_, [now = Now()](const auto& memo) { return memo.second.expires_unix < now; });
  return targets_->has_active();
}

std::vector<std::string> Webhooks::NamesFor(const std::string& repository) const {
  return targets_->ListActive(repository);
}

// Many webhooks may have one URL.
std::string Webhooks::ReceiverOf(const std::string& name) const {
  const Target& target = *targets_->Find(name);
  return target.script ? name : target.webhook.url;
}

Result<FollowProgress> Webhooks::Follow(const std::string& repository_name,
                                        const std::string& name) {
  const std::shared_ptr<const TargetIndex> targets = CurrentTargets();
  const Target* const target = targets->Find(name);
  const std::shared_ptr<cluster::Repository> repository =
      deps_.node.repositories().FindOpen(repository_name);
  if (repository == nullptr || target == nullptr || access::AwaitsAdoption(target->webhook) ||
      !Reaches(deps_.node.access(), *target, repository->name())) {
    // The next round knows that the repository was closed, or the webhook removed or paused.
    return FollowProgress{};
  }
  if (!repository->transactions().status().leading) {
    return FollowProgress{};  // The leader changed while the task waited for a thread.
  }
  // Without the position that the last task has committed, this one would repeat its events.
  const txn::Snapshot snapshot = QUORATE_TRY(env::Await<Result<txn::Snapshot>>(
      [&repository](auto done) { repository->transactions().ReadKnown(std::move(done)); }));
  const WebhookState stored = QUORATE_TRY(
      ReadState(snapshot, repository->id(), name, target->webhook, deps_.node.wall_clock()));
  if (stored.next_unix > Now()) {
    // The next entry may be that of `webhook redeliver`.
    return FollowProgress{.next_unix = stored.next_unix, .paused_at = snapshot.lsn()};
  }
  Task task{.repository = *repository,
            .snapshot = snapshot,
            .name = name,
            .target = *target,
            .deadline = deps_.clock.Monotonic() + kTaskTime,
            .begun_at = stored.position(),
            .state = stored};
  Recall(task);
  const auto changes = QUORATE_TRY(txn::ReadChanges(
      snapshot, {.repository = repository->id(), .name = name, .acknowledged = stored.delivered},
      kChangesAtOnce, txn::ChangeKinds::kWithoutLfs));
  if (changes.empty()) {
    return FollowProgress{.seen = snapshot.lsn()};
  }
  const Status sent = CatchExceptions([&] { return Deliver(task, changes); });
  if (loop_.stopping()) {
    return FollowProgress{};
  }
  if (!sent && QUORATE_INJECTED(cluster::injected_bugs, give_up_webhooks)) {
    task.state.MoveTo(changes.back().lsn);
  } else if (!sent) {
    NoteFailure(task, sent.error());
  }
  QUORATE_TRY(Store(task));
  return FollowProgress{
      .next_unix = task.state.next_unix,
      .paused_at = snapshot.lsn(),
      .contact = sent ? changefeed::Contact::kSucceeded : changefeed::Contact::kFailed};
}

Status Webhooks::Deliver(Task& task, const std::vector<txn::CommittedChange>& changes) {
  for (const txn::CommittedChange& change : changes) {
    if (git::IsUncheckedImport(
            QUORATE_TRY(task.snapshot.PushOptionsOf(task.repository.id(), change.lsn)))) {
      task.branch.reset();
    } else if (task.target.script) {
      QUORATE_TRY(SkipIfRefused(task, change.lsn, RunScript(task, change)));
    } else if (const bool whole = QUORATE_TRY(SendChange(task, change)); !whole) {
      break;
    }
    task.state.MoveTo(change.lsn);
    if (deps_.clock.Monotonic() > task.deadline) {
      break;
    }
  }
  return Ok();
}

Status Webhooks::SkipIfRefused(Task& task, Lsn change, Status sent) {
  if (sent || !IsRefusal(sent.error()) || !task.target.webhook.skips_refused) {
    return sent;
  }
  task.state.NoteSkipped(change, sent.error().message());
  task.retry_after = 0;
  deps_.logger.Info("webhook event refused, and skipped", {{"webhook", task.name},
                                                           {"repository", task.repository.name()},
                                                           {"lsn", change.value},
                                                           {"reason", sent.error().message()}});
  return Ok();
}

void Webhooks::NoteFailure(Task& task, const Error& error) {
  WebhookState& state = task.state;
  const std::size_t seed = std::hash<std::string>()(task.repository.name() + task.name);
  state.failed_unix = Now();
  state.next_unix = state.failed_unix + PauseAfter(state.attempts, task.retry_after, seed);
  state.attempts += 1;
  state.reason = error.message();
  const auto* const redirect = dynamic_cast<const RedirectDetail*>(error.detail());
  state.redirect = redirect == nullptr ? "" : redirect->url;
  if (IsRefusal(error)) {
    state.reason +=
        " (later events wait: skip this event, or all that are refused with \"on_refusal\": "
        "\"skip\")";
  }
  deps_.logger.Warn("webhook not delivered", {{"webhook", task.name},
                                              {"repository", task.repository.name()},
                                              {"attempts", state.attempts},
                                              {"reason", state.reason}});
}

Status Webhooks::Store(const Task& task) {
  WebhookState written = task.state;
  const Status stored =
      WriteState(task.repository, task.name, task.target.webhook, written, &task.snapshot);
  const bool is_raced = !stored && stored.error().code() == Code::kConflict;
  QUORATE_TRY(is_raced ? StoreAfterCommand(task, written) : stored);
  const MutexLock lock(mutex_);
  memos_[{task.repository.name(), task.name}] = {
      .partition = task.repository.partition(),
      .created_unix_micros = task.target.webhook.created_unix_micros,
      .written = written,
      .branch = task.branch,
      .expires_unix = std::max(Now(), written.next_unix) + kMemoSeconds};
  return Ok();
}

// `webhook redeliver` or `webhook skip` has changed the state during the task. The events that the task has delivered must not
// be sent again, unless the command has gone back before them.
Status Webhooks::StoreAfterCommand(const Task& task, WebhookState& written) {
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(task.repository.transactions()));
  const WebhookState stored = QUORATE_TRY(ReadState(snapshot, task.repository.id(), task.name,
                                                    task.target.webhook, deps_.node.wall_clock()));
  if (stored.position() < task.begun_at || stored.position() >= written.position()) {
    return Error(Code::kConflict, "a command has moved the webhook");
  }
  if (stored.skipped.count > written.skipped.count) {
    written.skipped = stored.skipped;
  }
  return WriteState(task.repository, task.name, task.target.webhook, written, &snapshot);
}

// Another leader, `webhook redeliver`, or a new repository or webhook of the same name makes the memo void.
void Webhooks::Recall(Task& task) {
  const MutexLock lock(mutex_);
  const auto found = memos_.extract({task.repository.name(), task.name});
  if (found.empty()) {
    return;
  }
  const Memo& memo = found.mapped();
  if (memo.written == task.state && memo.partition == task.repository.partition() &&
      memo.created_unix_micros == task.target.webhook.created_unix_micros) {
    task.branch = memo.branch;
  }
}

Result<std::optional<std::int64_t>> Webhooks::FindDue(const cluster::StoredRepository& repository,
                                                      const std::string& name) {
  const std::shared_ptr<const TargetIndex> targets = CurrentTargets();
  const Target* const target = targets->Find(name);
  if (target == nullptr) {
    return std::optional<std::int64_t>();
  }
  const WebhookState state = QUORATE_TRY(ReadState(repository.snapshot, repository.id, name,
                                                   target->webhook, deps_.node.wall_clock()));
  const auto change = QUORATE_TRY(repository.snapshot.FindChangeAfter(
      repository.id, state.delivered, txn::ChangeKinds::kWithoutLfs));
  return change ? std::optional(state.next_unix) : std::nullopt;
}

Status Webhooks::RunScript(Task& task, const txn::CommittedChange& change) {
  Scripts::Push push{
      .repository = task.repository,
      .snapshot = task.snapshot,
      .user = change.actor.substr(0, change.actor.find('/')),
      .transaction = change.transaction_id,
      .options = QUORATE_TRY(task.snapshot.PushOptionsOf(task.repository.id(), change.lsn)),
      .committed = change.lsn};
  const git::ObjectId none = git::ObjectId::Zero(task.repository.format());
  for (const txn::CommittedChange::Move& move : change.moves) {
    if (move.name != "HEAD" && !git::IsHeldRef(move.name)) {
      push.moves.push_back({.ref = move.name,
                            .before = move.before ? move.before->id : none,
                            .after = move.after ? move.after->id : none});
    }
  }
  return push.moves.empty() ? Ok()
                            : deps_.scripts.Tell({.event = "post-receive",
                                                  .scope = task.target.webhook.scope,
                                                  .script = task.target.script},
                                                 push);
}

// Returns false if the time of the task ended within the change.
Result<bool> Webhooks::SendChange(Task& task, const txn::CommittedChange& change) {
  const DefaultBranch branch =
      QUORATE_TRY(DefaultBranchAfter(task.snapshot, task.repository.id(), change, task.branch));
  task.branch = branch;
  const FindObject find = [&task](const git::ObjectId& id, std::uint64_t size_max) {
    return task.repository.objects().Find(id, size_max);
  };
  const std::string proxy =
      ProxyFor(task.target.webhook, options_.proxy, options_.allowed, deps_.node.access());
  const std::uint64_t first = task.state.moves_delivered;
  for (std::uint64_t i = first; i < change.moves.size(); ++i) {
    const bool progressed = task.state.moves_delivered > first;
    if (progressed && deps_.clock.Monotonic() > task.deadline) {
      return false;
    }
    if (change.moves[i].name == "HEAD" || git::IsHeldRef(change.moves[i].name)) {
      continue;
    }
    const PushedRef push =
        DescribeMove(options_.url, task.repository, change, change.moves[i], branch);
    Status sent = sender_.Send({.webhook_name = task.name,
                                .webhook = task.target.webhook,
                                .push = push,
                                .find = find,
                                .first_attempt = task.state.attempts == 0,
                                .proxy = proxy},
                               loop_.stopping(), task.retry_after);
    QUORATE_TRY(SkipIfRefused(task, change.lsn, std::move(sent)));
    task.state.MoveTo(task.state.delivered, i + 1);
  }
  return true;
}

}  // namespace quorate::hooks
