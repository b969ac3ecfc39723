#include "hooks/allowed_hosts.h"

#include <absl/strings/match.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/host_port.h"
#include "http_client/local_addresses.h"
#include "http_client/url.h"

namespace quorate::hooks {

bool IsAllowed(const std::string& url, const AllowedHosts& allowed) {
  const Result<HostPort> endpoint = http_client::EndpointOf(url);
  if (!endpoint) {
    return false;
  }
  const std::string with_port = JoinHostPort(endpoint->host, endpoint->port);
  const std::string as_in_url = with_port.substr(0, with_port.rfind(':'));  // IPv6 has brackets.
  return std::ranges::any_of(allowed, [&](const std::string& entry) {
    return absl::EqualsIgnoreCase(entry, with_port) || absl::EqualsIgnoreCase(entry, as_in_url) ||
           absl::EqualsIgnoreCase(entry, endpoint->host);
  });
}

Status CheckWebhookUrl(const std::string& url) {
  if (url.size() > kUrlBytesMax) {
    return Error(Code::kInvalidArgument,
                 fmt::format("the URL of a webhook may have at most {} bytes", kUrlBytesMax));
  }
  if (url.contains("//" + std::string(http_client::kHiddenCredential))) {
    return Error(Code::kInvalidArgument,
                 "listings hide the user and password of a URL; write the URL with them");
  }
  if (url.contains(http_client::kHiddenQuery)) {
    return Error(Code::kInvalidArgument, "listings hide the query of a URL; write the URL with it");
  }
  const HostPort endpoint = QUORATE_TRY(http_client::EndpointOf(url));
  if (endpoint.port == 0) {
    return Error(Code::kInvalidArgument, "a webhook cannot call port 0");
  }
  if (http_client::IsMulticast(endpoint.host)) {
    return Error(
        Code::kInvalidArgument,
        fmt::format("a webhook cannot call the multicast or broadcast address {}", endpoint.host));
  }
  return Ok();
}

std::optional<std::string> WarningFor(const std::string& url, const AllowedHosts& allowed) {
  const Result<HostPort> endpoint = http_client::EndpointOf(url);
  const bool local = endpoint && (absl::EqualsIgnoreCase(endpoint->host, "localhost") ||
                                  http_client::IsLocal(endpoint->host, {}));
  if (!local || IsAllowed(url, allowed)) {
    return std::nullopt;
  }
  return "the webhook will not be called: " + NotAllowedMessage(endpoint->host);
}

std::string NotAllowedMessage(const std::string& host) {
  return host +
         " is an address of this machine, or a link-local one; add it to [webhooks] allow in the "
         "configuration to permit it";
}

}  // namespace quorate::hooks
