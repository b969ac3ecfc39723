#include "hooks/authorization.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/field_error.h"
#include "http_client/url.h"

namespace quorate::hooks {

Status CheckAuthorization(const access::Webhook& webhook) {
  const std::string_view value = webhook.authorization;
  if (value.empty()) {
    return Ok();
  }
  // A line end would begin another header.
  if (std::ranges::any_of(value, [](unsigned char c) { return c < ' ' || c > '~'; })) {
    return FieldError("authorization",
                      "the Authorization header must be one line of printable ASCII");
  }
  if (value.substr(0, value.find(' ')).ends_with("uthorization:")) {
    return FieldError("authorization",
                      "give the value of the Authorization header without its name: Bearer TOKEN");
  }
  if (http_client::HasCredential(webhook.url)) {
    return FieldError(
        "authorization",
        "a user or password in the URL is an Authorization header too; give only one of them");
  }
  return Ok();
}

Status CheckAuthorizationMayMove(const access::Webhook& former, const std::string& url,
                                 bool is_administrator) {
  const bool is_same_server = http_client::HaveOneOrigin(former.url, url);
  if (former.authorization.empty() || url == former.url || (is_same_server && is_administrator)) {
    return Ok();
  }
  return FieldError(
      "authorization",
      fmt::format("the stored Authorization header is not sent to another {}; give it "
                  "again with \"authorization\", or remove it with \"authorization\": null",
                  is_same_server ? "path" : "host, port or protocol"));
}

}  // namespace quorate::hooks
