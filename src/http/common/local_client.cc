#include "http/common/local_client.h"

#include <cstddef>
#include <string>
#include <string_view>

#include "base/host_port.h"
#include "http/common/browser_site.h"
#include "http/common/client_address.h"
#include "http/transport/uri.h"

namespace quorate::http {
namespace {

// RFC 6761 reserves all names below localhost for loopback, so no site can own one.
bool NamesLoopback(std::string_view authority) {
  const std::string_view host = WithoutPort(authority);
  const std::string_view last_label = host.substr(host.rfind('.') + 1);
  return EqualsIgnoringCase(last_label, "localhost") ||
         HostPort{.host = std::string(host)}.IsLoopback();
}

// A parameter of the header Forwarded (RFC 7239), such as `for="[::1]:4711"` or `proto=https`.
bool IsLocalParameter(std::string_view parameter) {
  const std::size_t equals = parameter.find('=');
  const std::string_view name = parameter.substr(0, equals);
  std::string_view value = parameter.substr(equals + 1);
  if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) {
    value = value.substr(1, value.size() - 2);
  }
  return EqualsIgnoringCase(name, "proto") || EqualsIgnoringCase(name, "by") ||
         NamesLoopback(value);
}

bool HoldsForEachItem(std::string_view list, bool (*holds)(std::string_view)) {
  constexpr std::string_view kSeparators = ",; \t";
  for (std::size_t at = list.find_first_not_of(kSeparators); at < list.size();) {
    const std::size_t end = list.find_first_of(kSeparators, at);
    if (!holds(list.substr(at, end - at))) {
      return false;
    }
    at = list.find_first_not_of(kSeparators, end);
  }
  return true;
}

// A client of a proxy can choose its Host, but the proxy appends the true address.
bool ProxiesReportOnlyLoopback(const RequestHead& head) {
  for (const char* name : {"X-Forwarded-For", "X-Forwarded-Host", "X-Real-IP"}) {
    if (!HoldsForEachItem(head.FindList(name), NamesLoopback)) {
      return false;
    }
  }
  return HoldsForEachItem(head.FindList("Forwarded"), IsLocalParameter);
}

// The site that has the link cannot read the answer.
bool FollowsLink(const RequestHead& head) {
  return head.Find("Origin").empty() && head.Find("Sec-Fetch-Mode") == "navigate";
}

}  // namespace

bool IsLocalClient(const HttpOptions& options, const net::Peer& peer, const RequestHead& head) {
  if (!peer.account.empty()) {
    return true;
  }
  return HostPort{.host = peer.address}.IsLoopback() && !head.Repeats("Host") &&
         NamesLoopback(head.Find("Host")) && ProxiesReportOnlyLoopback(head) &&
         (!DeclaresOtherSite(options, head) || FollowsLink(head));
}

}  // namespace quorate::http
