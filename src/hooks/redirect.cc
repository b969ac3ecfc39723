#include "hooks/redirect.h"

#include <fmt/format.h>

#include "base/shell_word.h"
#include "hooks/authorization.h"
#include "http_client/url.h"

namespace quorate::hooks {

std::string AdviseOnRedirect(std::string_view name, const access::Webhook& webhook,
                             const std::string& url, bool is_administrator) {
  const bool needs_header = !CheckAuthorizationMayMove(webhook, url, is_administrator);
  const bool had_secrets =
      http_client::HasCredential(webhook.url) || webhook.url.find('?') != std::string::npos;
  return fmt::format(
      "it redirects to {}; if the receiver is there, run `quorate webhook set {} --url {}{}`{}",
      url, name, ShellWord(url), needs_header ? " --authorization-file FILE" : "",
      had_secrets ? ", with the password or query that the URL needs" : "");
}

}  // namespace quorate::hooks
