#include "hooks/webhook_proxy.h"

#include <optional>

namespace quorate::hooks {

std::string ProxyFor(const access::Webhook& webhook, const WebhookProxy& proxy,
                     const AllowedHosts& allowed, const access::AccessTable& table) {
  // To the proxy, a loopback or link-local address is its own machine.
  const bool is_local = WarningFor(webhook.url, {}).has_value();
  if (proxy.url.empty() || is_local || IsAllowed(webhook.url, proxy.except)) {
    return "";
  }
  // Without an owner: only an administrator could add a host that `allow` lacked.
  const std::optional<access::User> owner = table.FindUser(webhook.owner);
  return !owner || owner->administrator || IsAllowed(webhook.url, allowed) ? proxy.url : "";
}

}  // namespace quorate::hooks
