#include "http/server.h"

#include <atomic>
#include <utility>

#include "http/api/usage_api.h"
#include "http/common/frontend.h"
#include "http/common/http_metrics.h"
#include "http/common/kept_connections.h"
#include "http/dispatch.h"
#include "http/transport/connection.h"
#include "http/transport_options.h"
#include "net/certificate_watch.h"
#include "net/listener.h"
#include "service/commands/user_traces.h"

namespace quorate::http {

class HttpServer::Impl {
 public:
  Impl(HttpOptions options, HttpDeps deps) : options_(std::move(options)), deps_(std::move(deps)) {}
  ~Impl() { kept_connections_.Stop(); }

  Status Open();
  std::uint16_t port() const { return listener_->port(); }
  void ReadCertificate() {
    if (certificate_ != nullptr) {
      certificate_->ReadAgain();
    }
  }
  void Stop(std::chrono::milliseconds drain) {
    deps_.layer.BeginStop();
    kept_connections_.Stop();
    listener_->Stop(drain, [this] {
      deps_.layer.GiveUp();
      deps_.before_giving_up();
      node_deps_.logger.Warn("stopping: requests still wait; they are answered with an error", {});
      node_deps_.node.GiveUp();
    });
  }

 private:
  Awaitable<void> Answer(Exchange& exchange);

  const HttpOptions options_;
  const HttpDeps deps_;
  const service::ServiceDeps& node_deps_ = deps_.layer.services().deps;
  HttpMetrics metrics_{node_deps_.metrics};
  std::shared_ptr<net::CertificateWatch> certificate_;  // Null without TLS.
  std::atomic<std::uint16_t> port_ = 0;
  KeptConnections kept_connections_{node_deps_.clock};
  const Frontend frontend_{.services = deps_.layer.services(),
                           .options = options_,
                           .deps = deps_,
                           .port = port_,
                           .kept_connections = kept_connections_};
  std::unique_ptr<net::Listener> listener_;  // Declared last: its threads use all other members.
};

Awaitable<void> HttpServer::Impl::Answer(Exchange& exchange) {
  co_await Dispatch(frontend_, exchange);
  metrics_.CountRequest(exchange.notes().service, exchange.response().status());
  // Git gives up here, and never sends the push.
  if (exchange.response().status() == 503 &&
      exchange.notes().service == "info/refs git-receive-pack") {
    frontend_.services.metrics.CountPush("unavailable");
  }
}

Status HttpServer::Impl::Open() {
  if (!options_.certificate.empty()) {
    certificate_ = QUORATE_TRY(net::CertificateWatch::Start(
        {.ca = "",
         .cert = options_.certificate,
         .key = options_.key,
         .events = options_.certificate_events},
        {.files = node_deps_.files,
         .pool = node_deps_.git,
         .timers = node_deps_.timers,
         .logger = node_deps_.logger},
        [&node = node_deps_.node](std::string fingerprint) {
          node.membership().AnnounceCertificate(std::move(fingerprint));
        }));
  }
  ShareUsage(frontend_.services);
  service::ShareUserTraces(frontend_.services);
  TransportDeps transport = metrics_.ForTransport(node_deps_.clock, node_deps_.logger);
  if (certificate_ != nullptr) {
    transport.tls = [watch = certificate_] { return watch->context(); };
  }
  Handler handler = [this](Exchange& exchange) { return Answer(exchange); };
  listener_ = QUORATE_TRY(Listen(TransportOptionsOf(options_), transport, std::move(handler)));
  port_.store(listener_->port());
  return Ok();
}

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}

HttpServer::~HttpServer() = default;

Result<std::unique_ptr<HttpServer>> HttpServer::Start(HttpOptions options, HttpDeps deps) {
  auto impl = std::make_unique<Impl>(std::move(options), std::move(deps));
  QUORATE_TRY(impl->Open());
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

std::uint16_t HttpServer::port() const {
  return impl_->port();
}

void HttpServer::ReadCertificate() {
  impl_->ReadCertificate();
}

void HttpServer::Stop(std::chrono::milliseconds drain) {
  impl_->Stop(drain);
}

}  // namespace quorate::http
