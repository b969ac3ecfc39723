// Which webhooks go through `[webhooks] proxy`. The check of addresses cannot see through a proxy, so it is only for
// hosts that an administrator of the server has chosen.
#pragma once

#include <string>

#include "access/access_table.h"
#include "access/records.h"
#include "hooks/allowed_hosts.h"

namespace quorate::hooks {

struct WebhookProxy {
  std::string url{};  // Empty: there is none.
  AllowedHosts except{};
};

// Returns the URL of the proxy, or an empty one for a direct connection. Reads memory only.
std::string ProxyFor(const access::Webhook& webhook, const WebhookProxy& proxy,
                     const AllowedHosts& allowed, const access::AccessTable& table);

}  // namespace quorate::hooks
