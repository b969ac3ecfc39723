#include "service/commands/webhook_commands.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "cluster/meta/cluster_version.h"
#include "hooks/allowed_hosts.h"
#include "hooks/target.h"
#include "hooks/webhook_state.h"
#include "service/commands/await.h"
#include "service/commands/change_access.h"
#include "txn/blocking.h"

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

}  // namespace

Status AddWebhook(const Services& services, const RequestContext& context, const std::string& name,
                  access::Webhook webhook) {
  cluster::Node& node = services.deps.node;
  QUORATE_TRY(hooks::CheckWebhookUrl(webhook.url));
  webhook.scope = QUORATE_TRY(access::ParseScope(webhook.scope));
  if (node.version_in_use() >= cluster::kVersionOfServiceLayer) {
    webhook.owner = context.caller.user.empty() ? access::kNoOwner : context.caller.user;
  }
  const bool is_allowed = hooks::IsAllowed(webhook.url, services.options.webhook_hosts);
  const AccessChange change{.action = is_allowed ? Action::kManageWebhooks : Action::kCallAnyHost,
                            .scope = webhook.scope,
                            .what = fmt::format("add webhook {} for {}", name, webhook.scope)};
  QUORATE_TRY(
      ChangeAccess(services, context, change, [&](access::AccessChanges& changes) -> Status {
        QUORATE_TRY(node.access().CheckRoomForWebhook());
        return changes.AddWebhook(name, webhook);
      }));
  return Ok();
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
  const access::Webhook webhook = QUORATE_TRY(FindManaged(services, context, name)).webhook;
  if (!access::Covers(webhook.scope, repository_name)) {
    // The caller administers the scope, and may know nothing of other repositories.
    return Error(Code::kNotFound, fmt::format("{} has no webhook {}", repository_name, name));
  }
  const auto find = [&](cluster::FindDone done) {
    services.deps.node.FindRepository(repository_name, std::move(done));
  };
  const RepositoryHandle repository = QUORATE_TRY(Await<Result<RepositoryHandle>>(find));
  const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository->transactions()));
  const hooks::WebhookState state =
      QUORATE_TRY(hooks::ReadState(snapshot, repository->id(), StoredName(name), webhook));
  if (Lsn{from} > snapshot.lsn().Next()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the last entry of {} is {}", repository_name, snapshot.lsn().value));
  }
  return hooks::WriteState(*repository, StoredName(name), webhook,
                           {.delivered = from > 0 ? Lsn{from - 1} : state.delivered});
}

}  // namespace quorate::service
