// Adds, changes and removes webhooks, and has their events delivered again. The administrators of a scope
// manage its webhooks. All calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "access/records.h"
#include "base/result.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Precedes the addition of a webhook or a script for `post-receive`. kUnavailable: a running node does not follow the catalog,
// so the hook would not get the pushes that this node accepts.
Status CheckNodesFollowCatalog(const Services& services);

// Only administrators of the whole server may have it call a host that `[webhooks] allow` lacks.
Status AddWebhook(const Services& services, const RequestContext& context, const std::string& name,
                  access::Webhook webhook, bool gets_feed = false);

// An absent member stays as it is. An empty `secret` or `authorization` removes the stored one.
struct WebhookChange {
  std::optional<std::string> url{};
  std::optional<std::string> secret{};
  std::optional<std::string> authorization{};
  std::optional<bool> skips_refused{};
  std::optional<bool> gets_feed{};
};
// The webhook keeps its position in every repository. The caller needs the right to add the result, which it returns.
// The caller adopts the webhook of a deleted user.
Result<access::Webhook> ChangeWebhook(const Services& services, const RequestContext& context,
                                      const std::string& name, const WebhookChange& change);

Status RemoveWebhook(const Services& services, const RequestContext& context,
                     const std::string& name);

// Sets the webhook back to the entry `from` of a repository; 0: only ends the pause after a failure. The leader of the
// repository notices. kConflict: the webhook awaits its adoption.
Status Redeliver(const Services& services, const RequestContext& context, const std::string& name,
                 const std::string& repository_name, std::uint64_t from);

// Gives up the event that has failed, and returns its entry. kConflict: none has.
Result<Lsn> SkipEvent(const Services& services, const RequestContext& context,
                      const std::string& name, const std::string& repository_name);

}  // namespace quorate::service
