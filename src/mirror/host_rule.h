// HostRule applies the webhooks' rule for hosts to all that a mirror calls: its URL, and the links of its LFS server.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "access/access_table.h"
#include "access/mirrors.h"
#include "base/host_port.h"
#include "base/result.h"
#include "hooks/allowed_hosts.h"
#include "hooks/webhook_proxy.h"
#include "http_client/http_client.h"
#include "service/remote/remote.h"

namespace quorate::mirror {

struct HostOptions {
  hooks::AllowedHosts allowed{};
  hooks::WebhookProxy proxy{};
  // From HOST:PORT to each ADDRESS:PORT. Returns its argument if it finds none. Blocks.
  std::function<std::vector<std::string>(const std::string&)> resolve{};
};

// A URL for the functions of hooks/allowed_hosts.h, whatever the protocol is.
std::string UrlOfEndpoint(const HostPort& endpoint);

// Its calls block. kInvalidArgument: the host may not be called.
class HostRule {
 public:
  // All outlive it.
  HostRule(const HostOptions& options, const access::AccessTable& table,
           const access::Mirror& mirror)
      : options_(options), table_(table), mirror_(mirror) {}

  struct GitRoute {
    service::Remote remote;
    std::string proxy{};
  };
  // Git gets the address that was checked, so a second answer of DNS cannot lead it elsewhere. Successive values of
  // `attempt` choose the addresses of the host in turn.
  Result<GitRoute> ForGit(std::size_t attempt) const;
  Result<http_client::ClientOptions> ForRequests(const HostPort& endpoint) const;

 private:
  Result<bool> IsListed(const HostPort& endpoint) const;
  std::string ProxyOf(const HostPort& endpoint) const;
  Result<std::string> ChooseAddress(const HostPort& endpoint, std::size_t attempt) const;

  const HostOptions& options_;
  const access::AccessTable& table_;
  const access::Mirror& mirror_;
};

}  // namespace quorate::mirror
