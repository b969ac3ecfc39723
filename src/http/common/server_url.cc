#include "http/common/server_url.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "http/transport/uri.h"
#include "http_client/url.h"

namespace quorate::http {

std::string RequestedUrl(const HttpOptions& options, const RequestHead& head) {
  const std::string_view schemes = head.Find("x-forwarded-proto");  // Each proxy may add one.
  const bool secure = !options.certificate.empty() ||
                      EqualsIgnoringCase(schemes.substr(0, schemes.find(',')), "https");
  const std::string_view prefix = head.Find("x-forwarded-prefix");
  return fmt::format("{}://{}{}", secure ? "https" : "http", head.Find("host"),
                     prefix.substr(0, prefix.find_last_not_of('/') + 1));
}

std::optional<std::string> SshBase(const HttpOptions& options, std::string_view host) {
  if (options.ssh_socket.empty()) {
    return std::nullopt;
  }
  if (!options.ssh_url.empty()) {
    return options.ssh_url + (options.ssh_url.ends_with('/') ? "" : "/");
  }
  const Result<HostPort> web =
      http_client::EndpointOf(options.url.empty() ? fmt::format("http://{}", host) : options.url);
  if (!web) {
    return std::nullopt;
  }
  const bool is_ipv6 = web->host.contains(':');
  return fmt::format("ssh://{}@{}/", options.ssh_account,
                     is_ipv6 ? "[" + web->host + "]" : web->host);
}

}  // namespace quorate::http
