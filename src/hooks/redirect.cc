#include "hooks/redirect.h"

#include <fmt/format.h>

#include "hooks/authorization.h"
#include "http_client/url.h"

namespace quorate::hooks {

std::string AdviseOnRedirect(const access::Webhook& webhook, const std::string& url,
                             bool is_administrator) {
  const bool needs_header = !CheckAuthorizationMayMove(webhook, url, is_administrator);
  const bool had_secrets = http_client::HasCredential(webhook.url) || webhook.url.contains('?');
  return fmt::format(R"(it redirects to {0}; if the receiver is there, set "url": "{0}"{1}{2})",
                     url, needs_header ? R"( and "authorization")" : "",
                     had_secrets ? ", with the password or query that the URL needs" : "");
}

}  // namespace quorate::hooks
