#include "gitlab/server.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/host_port.h"
#include "env/wait.h"
#include "gitlab/backend.h"
#include "gitlab/connection_gate.h"
#include "gitlab/dispatch.h"
#include "grpc/server.h"
#include "net/certificate_watch.h"

namespace quorate::gitlab {

static_assert(GitLabServer::kOutboxThreads == Outbox::kThreads);

class GitLabServer::Impl {
 public:
  Impl(GitLabOptions options, GitLabDeps deps, std::optional<RailsRoute> route)
      : options_(std::move(options)),
        deps_(std::move(deps)),
        rails_(std::move(route), options_.rails.secret, node_deps_.clock, node_deps_.metrics) {}

  ~Impl() { gate_.Stop(); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  Status Open();
  std::uint16_t port() const { return listener_->port(); }
  void Describe(cluster::ProcessDescription& process);
  const UnknownFields& unknown_fields() const { return backend_.unknown_fields; }
  void ReadCertificate() {
    if (certificate_ != nullptr) {
      certificate_->ReadAgain();
    }
  }
  void Stop(std::chrono::milliseconds drain);

 private:
  // The watch of the certificate may outlive the server.
  struct Fingerprint {
    Mutex mutex;
    std::string value QUORATE_GUARDED_BY(mutex);
  };

  const GitLabOptions options_;
  const GitLabDeps deps_;
  const service::ServiceDeps& node_deps_ = deps_.layer.services().deps;
  Rails rails_;
  Outbox outbox_{node_deps_, options_, rails_, deps_.outbox_pool};
  Quarantines quarantines_{node_deps_.node.id(), deps_.random};
  Referrals referrals_{node_deps_};
  Backend backend_{.services = deps_.layer.services(),
                   .options = options_,
                   .random = deps_.random,
                   .rails = rails_,
                   .outbox = outbox_,
                   .quarantines = quarantines_,
                   .referrals = referrals_,
                   .ready = deps_.ready};
  const std::shared_ptr<Fingerprint> fingerprint_ = std::make_shared<Fingerprint>();
  std::shared_ptr<net::CertificateWatch> certificate_;  // Null without TLS.
  ConnectionGate gate_{node_deps_.node.membership(), quarantines_, node_deps_.logger};
  std::unique_ptr<net::Listener> listener_;  // Declared last: its threads use all other members.
};

Status GitLabServer::Impl::Open() {
  grpc::ServerOptions server{.listener = {.host = options_.host,
                                          .port = options_.port,
                                          .socket = options_.socket,
                                          .socket_is_open = true,
                                          .threads = options_.threads,
                                          .threads_name = "grpc",
                                          .connections_max = options_.connections_max},
                             .limits = options_.limits};
  server.admits = [this] { return gate_.Admits(); };
  if (!options_.certificate.empty()) {
    certificate_ = QUORATE_TRY(
        net::CertificateWatch::Start({.ca = "", .cert = options_.certificate, .key = options_.key},
                                     {.files = node_deps_.files,
                                      .pool = node_deps_.git,
                                      .timers = node_deps_.timers,
                                      .logger = node_deps_.logger},
                                     [fingerprint = fingerprint_](std::string value) {
                                       const MutexLock lock(fingerprint->mutex);
                                       fingerprint->value = std::move(value);
                                     }));
    server.tls = [watch = certificate_] { return watch->context(); };
  }
  const net::ListenerDeps deps{.clock = node_deps_.clock,
                               .logger = node_deps_.logger,
                               .connections = node_deps_.metrics.GetGauge(
                                   "quorate_gitlab_connections", "Open gRPC connections.", {}),
                               .connections_refused = node_deps_.metrics.GetCounter(
                                   "quorate_gitlab_connections_refused_total",
                                   "gRPC connections beyond limits.connections.", {})};
  listener_ =
      QUORATE_TRY(grpc::Listen(std::move(server), deps, [this](const grpc::ServerCall& served) {
        return Dispatch(backend_, served);
      }));
  gate_.Start(*listener_);
  outbox_.Start();
  return Ok();
}

void GitLabServer::Impl::Describe(cluster::ProcessDescription& process) {
  if (!options_.host.empty()) {
    const MutexLock lock(fingerprint_->mutex);
    const std::uint16_t advertised =
        options_.advertised_port != 0 ? options_.advertised_port : port();
    process.gitlab_address = Referrals::Describe(
        {JoinHostPort(options_.advertised_host, advertised), fingerprint_->value});
  }
  process.gitlab_writes = outbox_.InProgress();
  if (std::string warning = outbox_.Warning(); !warning.empty()) {
    // `gitlab_not_notified`: A node cannot tell GitLab of committed writes.
    process.conditions.push_back({"gitlab_not_notified", cluster::Severity::kWarning,
                                  std::move(warning), "Let the node reach GitLab's internal API."});
  }
}

void GitLabServer::Impl::Stop(std::chrono::milliseconds drain) {
  constexpr std::chrono::milliseconds kPause(10);
  backend_.stopping = true;
  gate_.Stop();
  // Without another node, GitLab needs its connections to call back: a balancer would give it no new one.
  if (backend_.writes > 0 && std::ranges::count(node_deps_.node.membership().DescribeNodes(), true,
                                                &cluster::NodeDescription::alive) > 1) {
    listener_->DrainConnections();
  }
  for (; backend_.writes > 0 && drain >= kPause; drain -= kPause) {
    env::Sleep(kPause);
  }
  listener_->Stop(std::max(drain, 10 * kPause), [this] {
    deps_.before_giving_up();
    node_deps_.logger.Warn("stopping: calls still wait; they are answered with an error", {});
    backend_.has_given_up = true;
    rails_.Stop();
    node_deps_.node.GiveUp();
  });
  rails_.Stop();
  outbox_.Stop();
}

GitLabServer::GitLabServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}

GitLabServer::~GitLabServer() = default;

Result<std::unique_ptr<GitLabServer>> GitLabServer::Start(GitLabOptions options, GitLabDeps deps) {
  std::optional<RailsRoute> route;
  if (!options.rails.url.empty()) {
    route = QUORATE_TRY(RouteTo(options.rails));
  }
  auto impl = std::make_unique<Impl>(std::move(options), std::move(deps), std::move(route));
  QUORATE_TRY(impl->Open());
  return std::unique_ptr<GitLabServer>(new GitLabServer(std::move(impl)));
}

std::uint16_t GitLabServer::port() const {
  return impl_->port();
}

void GitLabServer::Describe(cluster::ProcessDescription& process) const {
  impl_->Describe(process);
}

std::vector<std::string> GitLabServer::DescribeUnknownFields() const {
  return impl_->unknown_fields().Describe();
}

void GitLabServer::ReadCertificate() {
  impl_->ReadCertificate();
}

void GitLabServer::Stop(std::chrono::milliseconds drain) {
  impl_->Stop(drain);
}

}  // namespace quorate::gitlab
