#include "mirror/host_rule.h"

#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/network_range.h"
#include "http_client/local_addresses.h"

namespace quorate::mirror {

std::string UrlOfEndpoint(const HostPort& endpoint) {
  return "http://" + JoinHostPort(endpoint.host, endpoint.port);
}

Result<bool> HostRule::IsListed(const HostPort& endpoint) const {
  const bool is_listed = hooks::IsAllowed(UrlOfEndpoint(endpoint), options_.allowed);
  if (!is_listed && !mirror_.calls_any_host) {
    return Error(Code::kInvalidArgument, JoinHostPort(endpoint.host, endpoint.port) +
                                             " is not in [webhooks] allow, and no administrator of "
                                             "the server has added this mirror");
  }
  return is_listed;
}

std::string HostRule::ProxyOf(const HostPort& endpoint) const {
  return hooks::ProxyFor({.url = UrlOfEndpoint(endpoint)}, options_.proxy, options_.allowed,
                         table_);
}

Result<std::string> HostRule::ChooseAddress(const HostPort& endpoint, std::size_t attempt) const {
  const std::vector<std::string> own = QUORATE_TRY(http_client::OwnAddresses());
  std::vector<std::string> addresses;
  for (const std::string& found : options_.resolve(JoinHostPort(endpoint.host, endpoint.port))) {
    std::string address = QUORATE_TRY(ParseHostPort(found)).host;
    if (!NetworkRange::Parse(address)) {
      return Error(Code::kUnavailable, "cannot resolve " + endpoint.host);
    }
    if (!http_client::IsLocal(address, own)) {
      addresses.push_back(std::move(address));
    }
  }
  if (addresses.empty()) {
    return Error(Code::kInvalidArgument, hooks::NotAllowedMessage(endpoint.host));
  }
  return addresses[attempt % addresses.size()];
}

Result<HostRule::GitRoute> HostRule::ForGit(std::size_t attempt) const {
  GitRoute route{.remote = {.url = mirror_.url, .known_hosts = mirror_.known_hosts}};
  const service::RemoteAccess access = QUORATE_TRY(service::AccessOf(route.remote));
  if (access.scheme == "ssh") {
    route.remote.ssh_key = mirror_.credential;
  } else {
    route.proxy = ProxyOf(access.endpoint);
    route.remote.authorization =
        mirror_.credential.empty() ? "" : "Basic " + Base64Encode(mirror_.credential);
  }
  if (!QUORATE_TRY(IsListed(access.endpoint)) && route.proxy.empty()) {
    route.remote.resolved_address = QUORATE_TRY(ChooseAddress(access.endpoint, attempt));
  }
  return route;
}

Result<http_client::ClientOptions> HostRule::ForRequests(const HostPort& endpoint) const {
  http_client::ClientOptions options{.proxy = ProxyOf(endpoint)};
  if (!QUORATE_TRY(IsListed(endpoint)) && options.proxy.empty()) {
    std::vector<std::string> own = QUORATE_TRY(http_client::OwnAddresses());
    options.may_connect = [own = std::move(own)](std::string_view address) {
      return !http_client::IsLocal(address, own);
    };
  }
  return options;
}

}  // namespace quorate::mirror
