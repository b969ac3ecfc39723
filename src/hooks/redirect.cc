#include "hooks/redirect.h"

#include <fmt/format.h>

#include "http_client/url.h"

namespace quorate::hooks {

std::string AdviseOnRedirect(std::string_view name, const access::Webhook& webhook,
                             const std::string& url) {
  const bool needs_header =
      !webhook.authorization.empty() && !http_client::HaveOneOrigin(webhook.url, url);
  const bool had_secrets =
      http_client::HasCredential(webhook.url) || webhook.url.find('?') != std::string::npos;
  return fmt::format(
      "it redirects to {0}; if the receiver is there, run `quorate webhook set {1} --url "
      "'{0}'{2}`{3}",
      url, name, needs_header ? " --authorization-file FILE" : "",
      had_secrets ? ", with the password or query that the URL needs" : "");
}

}  // namespace quorate::hooks
