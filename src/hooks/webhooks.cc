#include "hooks/webhooks.h"

#include <functional>

#include "base/catch_exceptions.h"
#include "hooks/default_branch.h"
#include "hooks/push_event.h"

namespace quorate::hooks {
namespace {

constexpr std::size_t kChangesAtOnce = 20;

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

std::vector<std::string> Webhooks::NamesFor(const std::string& repository) const {
  std::vector<std::string> names;
  for (const auto& [name, target] : targets_) {
    if (access::Covers(target.webhook.scope, repository)) {
      names.push_back(name);
    }
  }
  return names;
}

Result<changefeed::FollowProgress> Webhooks::Follow(const std::string& repository_name,
                                                    const std::string& name) {
  const std::map<std::string, Target> targets = TargetsOf(deps_.node.access());
  const auto target = targets.find(name);
  const std::shared_ptr<cluster::Repository> repository =
      deps_.node.FindOpenRepository(repository_name);
  if (repository == nullptr || target == targets.end() ||
      !access::Covers(target->second.webhook.scope, repository_name)) {
    // The next round knows that the repository was closed, or the webhook removed.
    return changefeed::FollowProgress{};
  }
  const txn::Snapshot snapshot = QUORATE_TRY(repository->transactions().LocalSnapshot());
  WebhookState state =
      QUORATE_TRY(ReadState(snapshot, repository->id(), name, target->second.webhook));
  if (state.next_unix > Now()) {
    // The next entry may be that of `webhook redeliver`.
    return changefeed::FollowProgress{.next_unix = state.next_unix, .paused_at = snapshot.lsn()};
  }
  const auto changes = QUORATE_TRY(txn::ReadChanges(
      snapshot, {.repository = repository->id(), .name = name, .acknowledged = state.delivered},
      kChangesAtOnce));
  if (changes.empty()) {
    return changefeed::FollowProgress{.seen = snapshot.lsn()};
  }
  Status sent;
  std::int64_t retry_after = 0;
  for (const txn::CommittedChange& change : changes) {
    sent = CatchExceptions([&] {
      return target->second.script ? RunScript(*repository, snapshot, target->second, change)
                                   : SendChange(*repository, snapshot, name, target->second, change,
                                                state.attempts == 0, retry_after);
    });
    if (!sent) {
      break;
    }
    state = {.delivered = change.lsn};
  }
  if (loop_.stopping()) {
    return changefeed::FollowProgress{};
  }
  if (!sent) {
    state.next_unix = Now() + PauseAfter(state.attempts, retry_after,
                                         std::hash<std::string>()(repository_name + name));
    state.attempts += 1;
    state.reason = sent.error().message();
    deps_.logger.Warn("webhook not delivered", {{"webhook", name},
                                                {"repository", repository_name},
                                                {"attempts", state.attempts},
                                                {"reason", state.reason}});
  }
  QUORATE_TRY(WriteState(*repository, name, target->second.webhook, state, &snapshot));
  return changefeed::FollowProgress{.next_unix = state.next_unix, .paused_at = snapshot.lsn()};
}

Result<std::optional<std::int64_t>> Webhooks::FindDue(
    const cluster::Node::StoredRepository& repository, const std::string& name) {
  const std::map<std::string, Target> targets = TargetsOf(deps_.node.access());
  const auto target = targets.find(name);
  if (target == targets.end()) {
    return std::optional<std::int64_t>();
  }
  const WebhookState state =
      QUORATE_TRY(ReadState(repository.snapshot, repository.id, name, target->second.webhook));
  const auto change =
      QUORATE_TRY(repository.snapshot.FindChangeAfter(repository.id, state.delivered));
  return change ? std::optional(state.next_unix) : std::nullopt;
}

Status Webhooks::RunScript(cluster::Repository& repository, const txn::Snapshot& snapshot,
                           const Target& target, const txn::CommittedChange& change) {
  Scripts::Push push{.repository = repository,
                     .snapshot = snapshot,
                     .user = change.actor.substr(0, change.actor.find('/')),
                     .transaction = change.transaction_id};
  const git::ObjectId none = git::ObjectId::Zero(repository.format());
  for (const txn::CommittedChange::Move& move : change.moves) {
    if (move.name != "HEAD") {
      push.moves.push_back({.ref = move.name,
                            .before = move.before ? move.before->id : none,
                            .after = move.after ? move.after->id : none});
    }
  }
  return push.moves.empty() ? Ok()
                            : deps_.scripts.Tell({.event = "post-receive",
                                                  .scope = target.webhook.scope,
                                                  .script = target.script},
                                                 push);
}

Status Webhooks::SendChange(cluster::Repository& repository, const txn::Snapshot& snapshot,
                            const std::string& name, const Target& target,
                            const txn::CommittedChange& change, bool first_attempt,
                            std::int64_t& retry_after) {
  const DefaultBranch branch =
      QUORATE_TRY(DefaultBranchAfter(snapshot, repository.id(), change, std::nullopt));
  const FindObject find = [&repository](const git::ObjectId& id, std::uint64_t size_max) {
    return repository.objects().Find(id, size_max);
  };
  for (const txn::CommittedChange::Move& move : change.moves) {
    if (move.name == "HEAD") {
      continue;
    }
    const PushedRef push = DescribeMove(options_.url, repository, change, move, branch);
    QUORATE_TRY(sender_.Send({.webhook_name = name,
                              .webhook = target.webhook,
                              .push = push,
                              .find = find,
                              .first_attempt = first_attempt},
                             loop_.stopping(), retry_after));
  }
  return Ok();
}

}  // namespace quorate::hooks
