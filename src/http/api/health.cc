#include "http/api/health.h"

#include <utility>

#include "http/api/provider_api.h"
#include "http/common/server_url.h"
#include "http/common/text_answers.h"
#include "http/transport/uri.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

// For the pool that a load balancer uses when no node is ready.
bool OffersStaleReads(const Request& request) {
  return FindQueryValue(request.query, "stale") == "true" &&
         request.node().membership().FindStaleAge(request.node().meta());
}

// A mistyped value must not let an orchestrator stop the next node.
bool AsksForReplicas(const Request& request) {
  return FindQueryValue(request.query, "replicas").value_or("false") != "false";
}

}  // namespace

Awaitable<void> ShowReady(Request& request, Exchange& exchange) {
  Status ready = Ok();
  if (request.frontend.deps.on_probe && exchange.peer().account.empty()) {
    request.frontend.deps.on_probe();
  }
  if (request.services.stopping.load()) {
    ready = Error(Code::kUnavailable, "stopping");
  } else if (request.frontend.deps.ready && !OffersStaleReads(request)) {
    ready = request.frontend.deps.ready();
  }
  if (ready && request.frontend.deps.caught_up && AsksForReplicas(request)) {
    ready = request.frontend.deps.caught_up();
  }
  if (ready) {
    co_await SendText(exchange, 200, "ready");
  } else {
    co_await SendText(exchange, 503, ready.error().message());
  }
}

Awaitable<void> ShowAlive(Request& /*request*/, Exchange& exchange) {
  return SendText(exchange, 200, "alive");
}

Awaitable<void> ShowMetrics(Request& request, Exchange& exchange) {
  const service::ServiceDeps& deps = request.services.deps;
  auto render = [&deps, &update = request.frontend.deps.on_scrape] {
    if (update) {
      update();
    }
    return deps.metrics.Render();
  };
  const std::string text = co_await net::OnPool(request.status_pool(), std::move(render));
  ResponseHead head;
  head.content_type = "text/plain; version=0.0.4; charset=utf-8";
  co_await SendWhole(exchange, std::move(head), text);
}

Result<Json> ShowServer(Request& request) {
  const auto ssh_base = SshBase(request.frontend.options, request.host);
  return Json{{"version", service::kAgent.substr(service::kAgent.find('/') + 1)},
              {"ssh", !request.frontend.options.ssh_socket.empty()},
              {"ssh_base", ssh_base ? Json(*ssh_base) : Json()},
              {"has_users", request.node().access().has_users()},
              {"url", request.frontend.options.url},
              {"provider", ProviderJson(request)}};
}

}  // namespace quorate::http
