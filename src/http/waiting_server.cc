#include "http/waiting_server.h"

#include <chrono>
#include <string_view>
#include <utility>

#include "http/common/http_metrics.h"
#include "http/common/json_answers.h"
#include "http/common/local_client.h"
#include "http/common/text_answers.h"
#include "http/route_match.h"
#include "http/transport/connection.h"
#include "http/transport_options.h"
#include "net/hop.h"
#include "peer/certificates.h"

namespace quorate::http {

struct WaitingServer::Impl {
  Awaitable<void> Answer(Exchange& exchange);
  Awaitable<void> Initialize(Exchange& exchange);

  const HttpOptions options;
  const Deps deps;
  const Error waiting;
  HttpMetrics metrics{deps.metrics};
  std::unique_ptr<net::Listener> listener{};  // Declared last: its threads use all other members.
};

Awaitable<void> WaitingServer::Impl::Answer(Exchange& exchange) {
  const std::string_view target = exchange.head().target();
  const std::string_view path = target.substr(0, target.find('?'));
  exchange.notes().service = path == "/livez" || path == "/readyz" ? "health" : "other";
  if (path == "/livez") {
    co_await SendText(exchange, 200, "alive");
  } else if (path == "/api/v1/cluster/init" && exchange.head().method() == "POST") {
    co_await Initialize(exchange);
  } else if (path.starts_with("/api/v1/")) {
    co_await SendJsonError(exchange, waiting);
  } else {
    co_await SendError(exchange, waiting);
  }
}

// No user exists yet who could be asked for a token.
Awaitable<void> WaitingServer::Impl::Initialize(Exchange& exchange) {
  if (!IsLocalClient(options, exchange.peer(), exchange.head())) {
    const Error remote(Code::kPermissionDenied,
                       "run `quorate cluster init` on the machine of a node, through its admin "
                       "socket or a loopback address");
    co_return co_await SendJsonError(exchange, remote);
  }
  const std::string_view target = exchange.head().target();
  if (const std::size_t mark = target.find('?'); mark != std::string_view::npos) {
    const Result<RouteMatch> match =
        MatchRoute("POST", target.substr(0, mark), target.substr(mark + 1));
    if (!match) {
      co_return co_await SendJsonError(exchange, match.error());
    }
  }
  auto request = [this](cluster::InitRequest::Done done) { deps.init.Make({}, std::move(done)); };
  const Result<std::size_t> bootstrapped =
      co_await net::AwaitCallback<Result<std::size_t>>(std::move(request));
  if (!bootstrapped) {
    co_return co_await SendJsonError(exchange, bootstrapped.error());
  }
  const Json answer = {{"founded", *bootstrapped > 0}, {"nodes", *bootstrapped}};
  co_await SendJson(exchange, 200, answer);
}

WaitingServer::WaitingServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}

WaitingServer::~WaitingServer() {
  impl_->listener->Stop(std::chrono::seconds(1), [] {});
}

Result<std::unique_ptr<WaitingServer>> WaitingServer::Start(const HttpOptions& options,
                                                            std::string reason, const Deps& deps) {
  std::unique_ptr<Impl> impl(new Impl{
      .options = options, .deps = deps, .waiting = Error(Code::kUnavailable, std::move(reason))});
  TransportDeps transport = impl->metrics.ForTransport(deps.clock, deps.logger);
  if (!options.certificate.empty()) {
    peer::Certificates certificates({.ca = "", .cert = options.certificate, .key = options.key},
                                    deps.files);
    QUORATE_TRY(certificates.Load());
    transport.tls = [context = certificates.context()] { return context; };
  }
  TransportOptions limits = TransportOptionsOf(options);
  limits.listener.ssh_socket.clear();
  limits.listener.threads = 1;
  Handler handler = [&answering = *impl](Exchange& exchange) { return answering.Answer(exchange); };
  impl->listener = QUORATE_TRY(Listen(limits, transport, std::move(handler)));
  return std::unique_ptr<WaitingServer>(new WaitingServer(std::move(impl)));
}

std::uint16_t WaitingServer::port() const {
  return impl_->listener->port();
}

}  // namespace quorate::http
