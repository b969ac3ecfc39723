#include "http/git/new_url.h"

#include <fmt/format.h>

#include <optional>
#include <string>

#include "base/host_port.h"
#include "base/percent.h"
#include "http/common/server_url.h"
#include "service/authorize.h"
#include "service/layer.h"

namespace quorate::http {

std::string DescribeNewUrl(const Frontend& frontend, const Exchange& exchange,
                           const service::RequestContext& context, const std::string& name) {
  const access::AccessTable& table = frontend.services.deps.node.access();
  const std::string present = table.PresentName(name);
  if (present == name || !service::Authorize(table, context, service::Action::kRead, present)) {
    return "";
  }
  const HttpOptions& options = frontend.options;
  const std::string web =
      options.url.empty() ? RequestedUrl(options, exchange.head()) : options.url;
  // The server does not learn how a client has reached sshd, so it names the address that the web UI shows.
  const std::string& host = options.public_host.empty() ? options.host : options.public_host;
  const std::optional<std::string> ssh =
      context.caller.over_ssh ? SshBase(options, JoinHostPort(host, frontend.port)) : std::nullopt;
  return fmt::format(
      "{0} was renamed to {1}. The old URL still works. To use the new one:\n"
      "  git remote set-url origin {2}{3}.git\n",
      name, present, ssh.value_or(web + "/"), PercentEncode(present, "/"));
}

}  // namespace quorate::http
