#include "service/commands/webhook_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "access/ownership.h"
#include "base/field_error.h"
#include "cluster/common/versions.h"
#include "cluster/meta/event_feed.h"
#include "env/wait.h"
#include "git/rules/held_refs.h"
#include "hooks/allowed_hosts.h"
#include "hooks/authorization.h"
#include "hooks/target.h"
#include "hooks/webhook_state.h"
#include "http_client/url.h"
#include "service/commands/change_access.h"
#include "txn/blocking.h"
#include "txn/changes.h"

namespace quorate::service {
namespace {

// Webhooks are stored in lower case. The name of a script has its scope, in which capitals count.
std::string StoredName(const std::string& name) {
  const Result<std::string> parsed = access::ParseName(name);
  return parsed ? *parsed : name;
}

// Only administrators of the whole server learn that a name is free.
Result<hooks::Target> FindManaged(const Services& services, const RequestContext& context,
                                  const std::string& name) {
  const access::AccessTable& table = services.deps.node.access();
  auto targets = hooks::TargetsOf(table);
  const auto found = targets.find(StoredName(name));
  if (found == targets.end()) {
    QUORATE_TRY(Authorize(table, context, Action::kManageUsers));
    return Error(Code::kNotFound, "there is no webhook " + name);
  }
  QUORATE_TRY(Authorize(table, context, Action::kManageWebhooks, found->second.webhook.scope));
  return std::move(found->second);
}

// The events of one repository for one target.
struct Queue {
  hooks::Target target;
  RepositoryHandle repository;
  txn::Snapshot snapshot;
  hooks::WebhookState state;
};

Result<Queue> FindQueue(const Services& services, const RequestContext& context,
                        const std::string& name, const std::string& repository_name) {
  hooks::Target target = QUORATE_TRY(FindManaged(services, context, name));
  if (!hooks::Reaches(services.deps.node.access(), target, repository_name)) {
    // The caller administers the scope, and may know nothing of other repositories.
    return Error(Code::kNotFound, fmt::format("{} has no webhook {}", repository_name, name));
  }
  const auto find = [&](cluster::FindDone done) {
    services.deps.node.repositories().Find(repository_name, std::move(done));
  };
  RepositoryHandle repository = QUORATE_TRY(env::Await<Result<RepositoryHandle>>(find));
  txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository->transactions()));
  hooks::WebhookState state =
      QUORATE_TRY(hooks::ReadState(snapshot, repository->id(), StoredName(name), target.webhook,
                                   services.deps.node.wall_clock()));
  return Queue{.target = std::move(target),
               .repository = std::move(repository),
               .snapshot = std::move(snapshot),
               .state = std::move(state)};
}

// Validates the webhook. Returns the action that storing it is.
Result<Action> AdmitWebhook(const Services& services, const RequestContext& context,
                            const access::Webhook& webhook) {
  QUORATE_TRY(AboutField("url", hooks::CheckWebhookUrl(webhook.url)));
  QUORATE_TRY(hooks::CheckAuthorization(webhook));
  const bool is_allowed = hooks::IsAllowed(webhook.url, services.options.webhook_hosts);
  const Action action = is_allowed ? Action::kManageWebhooks : Action::kCallAnyHost;
  if (Status may = is_allowed ? Ok() : Authorize(services.deps.node.access(), context, action);
      !may) {
    return FieldError("url", "the host is not in [webhooks] allow: " + may.error().message(),
                      may.error().code());
  }
  return action;
}

void TakeOwnership(const RequestContext& context, access::Webhook& webhook) {
  webhook.owner = context.caller.user.empty() ? access::kNoOwner : context.caller.user;
}

// Returns the position after which a new subscriber gets the feed.
Result<std::string> SubscribeToFeed(cluster::Node& node) {
  QUORATE_TRY(node.version().Require(cluster::kVersionOfEventFeed));
  return cluster::FindEndOfFeed(QUORATE_TRY(txn::AwaitSnapshot(node.meta())));
}

}  // namespace

// A node that is down learns of the hook before it serves clients again.
Status CheckNodesFollowCatalog(const Services& services) {
  cluster::Node& node = services.deps.node;
  if (node.version().in_use() < cluster::kVersionOfEventStarts) {
    return Ok();
  }
  const std::vector<NodeId> missed = node.metadata().ShareAccess();
  for (const cluster::NodeDescription& other : node.membership().DescribeNodes()) {
    if (other.alive && std::ranges::count(missed, other.id) > 0) {
      return Error(Code::kUnavailable,
                   fmt::format("node {} runs but does not follow the catalog, so a new hook would "
                               "miss its pushes. Try again, or stop that node",
                               other.id.value));
    }
  }
  return Ok();
}

Status AddWebhook(const Services& services, const RequestContext& context, const std::string& name,
                  access::Webhook webhook, bool gets_feed) {
  webhook.scope = QUORATE_TRY(AboutField("scope", access::ParseScope(webhook.scope)));
  QUORATE_TRY(AboutField("name", access::ParseName(name)));
  const Action action = QUORATE_TRY(AdmitWebhook(services, context, webhook));
  TakeOwnership(context, webhook);
  const AccessChange change{.action = action,
                            .scope = webhook.scope,
                            .what = fmt::format("add webhook {} for {}", name, webhook.scope)};
  QUORATE_TRY(
      ChangeAccess(services, context, change, [&](access::AccessChanges& changes) -> Status {
        QUORATE_TRY(services.deps.node.access().CheckWebhookLimit());
        QUORATE_TRY(CheckNodesFollowCatalog(services));
        webhook.feed_after = gets_feed ? QUORATE_TRY(SubscribeToFeed(services.deps.node)) : "";
        return AboutField("name", changes.AddWebhook(name, webhook), Code::kAlreadyExists);
      }));
  return Ok();
}

Result<access::Webhook> ChangeWebhook(const Services& services, const RequestContext& context,
                                      const std::string& name, const WebhookChange& change) {
  const hooks::Target target = QUORATE_TRY(FindManaged(services, context, name));
  if (target.script) {
    return Error(Code::kInvalidArgument, name + " is a script, which `quorate hook set` changes");
  }
  const access::Webhook& former = target.webhook;
  access::Webhook webhook = former;
  // A client may return the URL as a listing has shown it.
  if (change.url && *change.url != http_client::HideCredential(former.url)) {
    webhook.url = *change.url;
  }
  webhook.secret = change.secret.value_or(former.secret);
  webhook.authorization = change.authorization.value_or(former.authorization);
  webhook.skips_refused = change.skips_refused.value_or(former.skips_refused);
  if (!change.authorization) {
    QUORATE_TRY(AboutField("url", hooks::CheckWebhookUrl(webhook.url)));
    const bool is_administrator =
        Authorize(services.deps.node.access(), context, Action::kCallAnyHost).has_value();
    QUORATE_TRY(hooks::CheckAuthorizationMayMove(former, webhook.url, is_administrator));
  }
  const Action action = QUORATE_TRY(AdmitWebhook(services, context, webhook));
  const bool subscribes = change.gets_feed == true && former.feed_after.empty();
  if (subscribes || change.gets_feed == false) {
    webhook.feed_after = subscribes ? QUORATE_TRY(SubscribeToFeed(services.deps.node)) : "";
  }
  // The owner decides whether it may use the proxy, and which events it gets.
  if (webhook.url != former.url || subscribes || access::AwaitsAdoption(former)) {
    TakeOwnership(context, webhook);
  }
  QUORATE_TRY(
      ChangeAccess(services, context,
                   {.action = action, .scope = webhook.scope, .what = "change webhook " + name},
                   [&](access::AccessChanges& changes) {
                     return changes.ReplaceWebhook(name, former, webhook);
                   }));
  return webhook;
}

Status RemoveWebhook(const Services& services, const RequestContext& context,
                     const std::string& name) {
  const hooks::Target target = QUORATE_TRY(FindManaged(services, context, name));
  const AccessChange change{.action = Action::kManageWebhooks,
                            .scope = target.webhook.scope,
                            .what = "remove webhook " + name};
  QUORATE_TRY(ChangeAccess(services, context, change, [&name](access::AccessChanges& changes) {
    return changes.RemoveWebhook(name);
  }));
  return Ok();
}

Status Redeliver(const Services& services, const RequestContext& context, const std::string& name,
                 const std::string& repository_name, std::uint64_t from) {
  Queue queue = QUORATE_TRY(FindQueue(services, context, name, repository_name));
  if (Lsn{from} > queue.snapshot.lsn().Next()) {
    return Error(Code::kInvalidArgument, fmt::format("the last entry of {} is {}", repository_name,
                                                     queue.snapshot.lsn().value));
  }
  const access::Webhook& webhook = queue.target.webhook;
  if (const std::optional<std::string> owner = access::FindDeletedOwner(webhook.owner)) {
    return Error(
        Code::kConflict,
        fmt::format(
            "webhook {0} is paused, because its owner {1} was deleted; adopt it to resume it",
            StoredName(name), *owner));
  }
  hooks::WebhookState& state = queue.state;
  if (from > 0) {
    state.MoveTo(Lsn{from - 1});
    return hooks::WriteState(*queue.repository, StoredName(name), webhook, state);
  }
  if (state.attempts == 0) {
    return Ok();
  }
  state.MoveTo(state.delivered, state.moves_delivered);
  const Status written =
      hooks::WriteState(*queue.repository, StoredName(name), webhook, state, &queue.snapshot);
  // After a conflict an attempt has just been made, and the older position would repeat its events.
  return !written && written.error().code() == Code::kConflict ? Ok() : written;
}

Result<Lsn> SkipEvent(const Services& services, const RequestContext& context,
                      const std::string& name, const std::string& repository_name) {
  Queue queue = QUORATE_TRY(FindQueue(services, context, name, repository_name));
  hooks::WebhookState& state = queue.state;
  const auto next = QUORATE_TRY(txn::ReadChanges(
      queue.snapshot,
      {.repository = queue.repository->id(), .name = name, .acknowledged = state.delivered}, 1,
      txn::ChangeKinds::kWithoutLfs));
  if (state.attempts == 0 || next.empty()) {
    return Error(Code::kConflict,
                 fmt::format("no event of {} has failed for {}", repository_name, name));
  }
  const txn::CommittedChange& change = next.front();
  // A move of HEAD is not an event, and neither is a hold.
  std::uint64_t failed = state.moves_delivered;
  while (failed < change.moves.size() &&
         (change.moves[failed].name == "HEAD" || git::IsHeldRef(change.moves[failed].name))) {
    ++failed;
  }
  state.NoteSkipped(change.lsn, "skipped by " + context.actor);
  if (queue.target.script) {
    state.MoveTo(change.lsn);
  } else {
    state.MoveTo(state.delivered, failed + 1);
  }
  QUORATE_TRY(hooks::WriteState(*queue.repository, StoredName(name), queue.target.webhook, state,
                                &queue.snapshot));
  return change.lsn;
}

}  // namespace quorate::service
