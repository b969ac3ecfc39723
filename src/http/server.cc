#include "http/server.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>

#include "http/internal/child_gate.h"
#include "http/internal/connection.h"
#include "http/internal/http_metrics.h"
#include "http/internal/pack_cache.h"
#include "http/internal/routes.h"
#include "http/internal/services.h"
#include "http/ref_cache.h"
#include "http/view_cache.h"
#include "net/certificate_watch.h"
#include "net/listener.h"

namespace quorate::http {
namespace {

constexpr int kJobsMax = 2;  // Each takes a thread of the `git` pool, and git processes.

TransportOptions TransportOptionsOf(const HttpOptions& options) {
  TransportOptions transport;
  transport.listener.host = options.host;
  transport.listener.port = options.port;
  transport.listener.socket = options.socket;
  transport.listener.ssh_socket = options.ssh_socket;
  transport.listener.ssh_account = options.ssh_account;
  transport.listener.threads =
      options.threads > 0 ? options.threads
                          : static_cast<int>(std::max(1U, std::thread::hardware_concurrency()));
  transport.listener.connections_max = options.connections_max;
  transport.listener.threads_name = "http";
  transport.drain_bytes_max = options.drain_bytes_max;
  transport.idle_timeout = options.idle_timeout;
  transport.header_timeout = options.header_timeout;
  transport.read_timeout = options.read_timeout;
  transport.body_grace = options.read_timeout;
  transport.write_timeout = options.write_timeout;
  transport.pace_grace = options.slow_client_grace;
  return transport;
}

}  // namespace

class HttpServer::Impl {
 public:
  Impl(HttpOptions options, HttpDeps deps) : options_(std::move(options)), deps_(std::move(deps)) {}

  Status Open();
  std::uint16_t port() const { return listener_->port(); }
  void ReadCertificate() {
    if (certificate_ != nullptr) {
      certificate_->ReadAgain();
    }
  }
  void Stop(std::chrono::milliseconds drain) {
    stopping_.store(true);
    listener_->Stop(drain, [this] {
      deps_.logger.Warn("stopping: requests still wait; they are answered with an error", {});
      deps_.node.GiveUp();
    });
  }

 private:
  const HttpOptions options_;
  const HttpDeps deps_;
  HttpMetrics metrics_{deps_.metrics};
  RefCache refs_{options_.ref_cache_bytes_max, metrics_.ref_cache_hits, metrics_.ref_cache_misses};
  ChildGate children_{{.running_max = options_.children_max,
                       .waiting_max = options_.children_waiting_max,
                       .wait_max = options_.child_wait},
                      deps_.clock,
                      metrics_.children_running};
  // A gate of its own: pushes must not wait for slow fetches, nor fetches for slow pushes.
  ChildGate indexers_{{.running_max = options_.children_max,
                       .waiting_max = options_.children_waiting_max,
                       .wait_max = options_.child_wait,
                       .what = "large pushes"},
                      deps_.clock,
                      metrics_.indexers_running};
  std::shared_ptr<net::CertificateWatch> certificate_;  // Null without TLS.
  std::unique_ptr<ViewCache> views_;
  std::shared_ptr<PackCache> packs_;
  std::atomic<bool> stopping_ = false;
  std::atomic<std::uint16_t> port_ = 0;
  std::counting_semaphore<> jobs_{kJobsMax};
  std::unique_ptr<Services> services_;
  std::unique_ptr<net::Listener> listener_;  // Declared last: its threads use all other members.
};

Status HttpServer::Impl::Open() {
  views_ =
      QUORATE_TRY(ViewCache::Open(options_.views_directory, options_.views_max, deps_.files,
                                  deps_.git, metrics_.view_cache_hits, metrics_.view_cache_misses));
  packs_ = QUORATE_TRY(PackCache::Open(
      {.directory = options_.views_directory + "/packs",  // Views are called <number>.git.
       .bytes_max = options_.pack_cache_bytes_max,
       .answer_bytes_max = options_.pack_cache_answer_bytes_max,
       .age_max = options_.pack_cache_age_max},
      {.files = deps_.files,
       .pool = deps_.cache,
       .clock = deps_.clock,
       .logger = deps_.logger,
       .bytes = metrics_.pack_cache_bytes,
       .spare_bytes = [&node = deps_.node] { return node.SpareBytes(); }},
      deps_.timers, metrics_.pack_cache_hits, metrics_.pack_cache_misses));
  deps_.node.OnErased([weak = std::weak_ptr<PackCache>(packs_)] {
    if (const std::shared_ptr<PackCache> packs = weak.lock()) {
      packs->ForgetAll();
    }
  });
  services_ =
      std::make_unique<Services>(Services{options_, deps_, metrics_, refs_, *views_, *packs_,
                                          children_, indexers_, stopping_, port_, jobs_});
  if (!options_.certificate.empty()) {
    certificate_ = QUORATE_TRY(net::CertificateWatch::Start(
        {.ca = "", .cert = options_.certificate, .key = options_.key},
        {.files = deps_.files, .pool = deps_.git, .timers = deps_.timers, .logger = deps_.logger},
        [&node = deps_.node](std::string fingerprint) {
          node.AnnounceCertificate(std::move(fingerprint));
        }));
  }
  TransportDeps transport{.clock = deps_.clock,
                          .logger = deps_.logger,
                          .connections = metrics_.connections,
                          .connections_refused = metrics_.connections_refused,
                          .bytes_in = metrics_.bytes_in,
                          .bytes_out = metrics_.bytes_out};
  if (certificate_ != nullptr) {
    transport.tls = [watch = certificate_] { return watch->context(); };
  }
  Handler handler = [services = services_.get()](Exchange& exchange) {
    return Route(*services, exchange);
  };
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
