// Server: all parts of one running node, with their threads.
//
// Start() starts the parts in the order of their dependencies. Each part registers how it stops.
// Stop() stops them in reverse order, and so does a start that fails half way. The HTTP server and
// the service layer are destroyed at once. The others remain until all have stopped, because the node
// may still call them.
//
// One thread calls all methods. They block.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "archive/restore/restore_tester.h"
#include "archive/write/archiver.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/node.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/posix/child.h"
#include "env/posix/file_system.h"
#include "env/posix/mounts.h"
#include "env/posix/prometheus_metrics.h"
#include "env/posix/random.h"
#include "env/posix/timers.h"
#include "env/wall_clock.h"
#include "gitlab/server.h"
#include "hooks/scripts.h"
#include "hooks/webhooks.h"
#include "http/server.h"
#include "http/waiting_server.h"
#include "mirror/mirrors.h"
#include "net/port_prober.h"
#include "offload/lfs_bucket.h"
#include "oidc/issuers.h"
#include "oidc/provider.h"
#include "server/config/config.h"
#include "server/process/executor.h"
#include "server/process/stop_notice.h"
#include "server/serve/certificate_expiry.h"
#include "server/serve/first_administrator.h"
#include "server/serve/scrape_metrics.h"
#include "service/events/feed_webhooks.h"
#include "service/layer.h"

namespace quorate::server {

class Server {
 public:
  // Both outlive the server.
  struct Deps {
    env::Clock& clock;
    env::Logger& logger;
  };
  // cluster::NodeOptions describes the members.
  struct Options {
    std::function<bool()> cancelled = [] { return false; };
    std::function<void()> on_recovery = [] {};
    std::function<void()> on_old_directory = [] {};
    bool copies_directory = false;
    // This node has just bootstrapped a cluster, and a member of another one expects a node of its own at this address. The
    // server is to be stopped, and started again with the member's address. Any thread; must not block.
    std::function<void(const std::string& member)> on_mistaken = [](const std::string&) {};
    std::string mistaken_by{};
  };

  // `config` outlives the server. It gets the ports that were chosen, so that the next Server keeps
  // them. kCancelled: `options.cancelled` ended the wait for a cluster.
  static Result<std::unique_ptr<Server>> Start(Config& config, const Options& options, Deps deps);
  ~Server();  // Calls Stop().

  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  cluster::Node& node() { return *node_; }
  const service::ServiceOptions& service_options() const { return service_options_; }
  const http::HttpOptions& http_options() const { return http_options_; }
  const std::string& url() const { return url_; }

  // Reads the certificate for HTTPS again. REQUIRES: Stop() was not called.
  void ReadCertificate();

  // From now on /readyz answers 503. Returns how long the node should continue serving, so that load balancers notice.
  std::chrono::milliseconds AnnounceStop();

  // Lets running requests end, for `config.drain_ms` at most. A second call does nothing.
  void Stop();

 private:
  struct RunningPart {
    std::string_view name;
    std::function<void()> stop;
  };

  Server(Config& config, Deps deps);

  Status StartNode(const Options& options);
  Status StartWaiting(std::string reason);
  void StopWaiting();
  bool MayBeMistake() const;
  void StartWorkers();
  void StartFirstAdministrator();
  Status StartIssuers();
  Status StartProvider(const oidc::Issuers::Deps& keys);
  Status StartServices();
  Status StartHttp();
  Status StartGitLab();
  cluster::ProcessDescription DescribeProcess();
  Status CheckReady() const;
  void StartWebhooks();
  void StartMirrors();
  Status StartLfsBucket();
  Status StartArchiver();
  void FinishArchive();
  archive::RestoreTestRunner NewRestoreTestRunner(std::string_view purpose);
  void OnStop(std::string_view name, std::function<void()> stop);

  Config& config_;
  const Deps deps_;
  std::vector<RunningPart> running_;  // In the order of their start.
  std::atomic<bool> stopping_ = false;
  // Until then the cluster that this node has bootstrapped counts as new.
  std::atomic<std::chrono::nanoseconds> new_until_{std::chrono::nanoseconds::min()};
  env::WallClock wall_{deps_.clock};
  StopNotice stop_notice_{deps_.clock};

  env::PrometheusMetrics metrics_;
  env::PosixRandom random_;
  env::PosixFileSystem files_;
  env::PosixMounts mounts_;
  env::PosixChildLauncher children_;
  env::PosixTimers timers_;
  net::PortProber prober_;
  CertificateExpiry certificates_{deps_.clock, deps_.logger, metrics_};
  ScrapeMetrics scrape_metrics_{deps_.clock, metrics_};

  Executor executor_;

  // Other nodes ask about these as long as the node runs.
  Mutex gitlab_mutex_;
  std::unique_ptr<gitlab::GitLabServer> gitlab_ QUORATE_GUARDED_BY(gitlab_mutex_);
  std::atomic<const offload::LfsBucket*> started_lfs_bucket_ = nullptr;

  // The parts, in the order of their start.
  cluster::InitRequest init_;
  std::unique_ptr<http::WaitingServer> waiting_;  // Only while the node waits for others.
  std::unique_ptr<cluster::Node> node_;
  service::ServiceOptions service_options_;
  http::HttpOptions http_options_;
  std::unique_ptr<offload::LfsBucket> lfs_bucket_;
  std::stop_source archive_cancelled_;
  std::shared_ptr<archive::RestoreTestIndex> restore_tests_;
  std::optional<archive::Archiver> archiver_;
  std::once_flag archive_finished_;
  std::optional<archive::RestoreTester> restore_tester_;
  std::optional<hooks::Scripts> scripts_;
  std::optional<FirstAdministrator> administrator_;
  std::stop_source oidc_cancelled_;
  std::optional<oidc::Issuers> issuers_;
  std::optional<oidc::Provider> provider_;
  std::unique_ptr<service::ServiceLayer> layer_;
  std::unique_ptr<http::HttpServer> http_;
  bool http_has_stopped_ = false;
  std::string url_;
  std::optional<hooks::Webhooks> webhooks_;
  std::optional<service::FeedWebhooks> feed_webhooks_;
  std::optional<mirror::Mirrors> mirrors_;
};

}  // namespace quorate::server
