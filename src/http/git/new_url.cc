#include "http/git/new_url.h"

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "base/host_port.h"
#include "base/percent.h"
#include "http/common/server_url.h"
#include "service/authorize.h"
#include "service/layer.h"

namespace quorate::http {
namespace {

// The server does not learn how a client has reached sshd. Like the page, it takes the host of its own URL.
std::string SshUrlOfServer(const HttpOptions& options) {
  const std::string& own = options.public_host.empty() ? options.host : options.public_host;
  const std::string url = options.url.empty() ? "http://" + JoinHostPort(own, 1) : options.url;
  std::string_view host = std::string_view(url).substr(url.find("://") + 3);
  host = host.substr(0, host.starts_with('[') ? host.find(']') + 1 : host.find_first_of(":/"));
  return fmt::format("ssh://git@{}", host);
}

}  // namespace

std::string DescribeNewUrl(const Frontend& frontend, const Exchange& exchange,
                           const service::RequestContext& context, const std::string& name) {
  const access::AccessTable& table = frontend.services.deps.node.access();
  const std::string present = table.PresentName(name);
  if (present == name || !service::Authorize(table, context, service::Action::kRead, present)) {
    return "";
  }
  const HttpOptions& options = frontend.options;
  const std::string server = context.caller.over_ssh ? SshUrlOfServer(options)
                             : options.url.empty()   ? RequestedUrl(options, exchange.head())
                                                     : options.url;
  return fmt::format(
      "{0} was renamed to {1}. The old URL still works. To use the new one:\n"
      "  git remote set-url origin {2}/{3}.git\n",
      name, present, server, PercentEncode(present, "/"));
}

}  // namespace quorate::http
