#include "server/serve.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <pthread.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <optional>

#include "archive/archiver.h"
#include "base/fault_point.h"
#include "cluster/node.h"
#include "env/posix/child.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/mounts.h"
#include "env/posix/prometheus_metrics.h"
#include "env/posix/random.h"
#include "env/posix/spdlog_logger.h"
#include "env/posix/thread_pool.h"
#include "env/posix/timers.h"
#include "hooks/webhooks.h"
#include "http/server.h"
#include "oidc/fetch.h"
#include "oidc/issuers.h"
#include "peer/certificates.h"
#include "peer/tcp_links.h"
#include "server/listen_check.h"
#include "server/local_node.h"
#include "server/notify.h"
#include "server/recover.h"
#include "server/restart.h"
#include "server/version.h"

namespace quorate::server {
namespace {

using std::chrono::milliseconds;

// Why a node stops.
enum class End : std::uint8_t {
  kProcess,       // A signal ends the process.
  kRecovery,      // It is to be recovered, and to serve again.
  kOldDirectory,  // It is to copy the directory, and to serve again.
};

// Blocks SIGTERM and SIGINT in this thread and in all threads that it starts, so that only Wait()
// receives them. With `hangup` also SIGHUP, which then does not end the process.
class StopSignals {
 public:
  explicit StopSignals(bool hangup) {
    sigemptyset(&set_);
    if (hangup) {
      sigaddset(&set_, SIGHUP);
    }
    sigaddset(&set_, SIGTERM);
    sigaddset(&set_, SIGINT);
    sigaddset(&set_, SIGUSR1);
    pthread_sigmask(SIG_BLOCK, &set_, nullptr);
  }

  // Whether Wait() would return at once.
  static bool Pending() {
    sigset_t pending;
    sigpending(&pending);
    return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
  }

  // Has Wait() return. Any thread.
  void Reopen(End why) {
    reopen_ = why;
    ::kill(::getpid(), SIGUSR1);
  }

  // Returns at the first signal to stop. A second one then has its default effect and ends the process.
  // After Reopen(), signals remain blocked for the next StopSignals.
  End Wait(const std::function<void()>& on_hangup) {
    int signal = 0;
    while (sigwait(&set_, &signal) == 0 && (signal == SIGHUP || signal == SIGUSR1)) {
      if (signal == SIGHUP) {
        on_hangup();
      } else if (reopen_ != End::kProcess) {
        return reopen_;
      }
    }
    std::signal(SIGTERM, SIG_DFL);
    std::signal(SIGINT, SIG_DFL);
    sigdelset(&set_, SIGUSR1);  // A late Reopen() must not kill the process.
    pthread_sigmask(SIG_UNBLOCK, &set_, nullptr);
    return End::kProcess;
  }

 private:
  std::atomic<End> reopen_{End::kProcess};
  sigset_t set_{};
};

env::SpdlogLoggerOptions LoggerOptions(const Config& config) {
  env::SpdlogLoggerOptions options{.level = env::Severity::kInfo,
                                   .json = config.log_format == "json"};
  if (config.log_level == "debug") {
    options.level = env::Severity::kDebug;
  } else if (config.log_level == "warning") {
    options.level = env::Severity::kWarning;
  } else if (config.log_level == "error") {
    options.level = env::Severity::kError;
  }
  return options;
}

// Several single nodes may run on one machine with the same default port. Then only the first can
// become a cluster. Sets `config.peer` if it names no port, so that a node that opens again keeps its port.
cluster::MakeLinks LinksOf(Config& config, const peer::TcpDeps& deps) {
  if (config.log_mode == "local") {
    return nullptr;
  }
  return [&config, deps](peer::Identity& self,
                         peer::Handlers handlers) -> Result<std::unique_ptr<peer::Links>> {
    const HostPort address = QUORATE_TRY(ParseHostPort(config.peer));
    const std::string host = address.host == "localhost" ? "127.0.0.1" : address.host;
    peer::TcpOptions options{.listen = JoinHostPort(host, address.port), .tls = std::nullopt};
    if (!config.peer_ca.empty()) {
      options.tls = peer::TlsOptions{
          .files = {.ca = config.peer_ca, .cert = config.peer_cert, .key = config.peer_key}};
    }
    Result<std::unique_ptr<peer::TcpLinks>> links =
        peer::TcpLinks::Start(std::move(options), deps, self, std::move(handlers));
    if (!links && links.error().code() == Code::kUnavailable && !config.peer_given) {
      deps.logger.Warn("no other node can join this one",
                       {{"peer", config.peer}, {"reason", links.error().message()}});
      return std::unique_ptr<peer::Links>();
    }
    std::unique_ptr<peer::TcpLinks> made = QUORATE_TRY(std::move(links));
    if (address.port == 0) {
      self.peer_address = JoinHostPort(host, made->port());
      config.peer = self.peer_address;
    }
    return std::unique_ptr<peer::Links>(std::move(made));
  };
}

std::string SocketOf(const Config& config, env::Logger& logger) {
  if (!config.socket.empty()) {
    return config.socket == "none" ? "" : config.socket;
  }
  std::string path = config.data + "/admin.sock";
  if (path.size() < sizeof(sockaddr_un::sun_path)) {
    return path;
  }
  logger.Warn("no admin socket: its path would be too long. Name a shorter one with --socket",
              {{"path", path}});
  return "";
}

archive::ArchivePlace ArchivePlaceOf(const Config& config) {
  return {.target = config.backup_target.empty() ? config.backup_folder : config.backup_target,
          .key_file = config.backup_key_file,
          .bucket = {.endpoint = config.backup_s3_endpoint,
                     .region = config.backup_s3_region,
                     .credentials = config.backup_s3_credentials}};
}

// Who loses the data directory must not lose the archive with it.
Status CheckArchiveIsElsewhere(const std::string& target, const std::string& data) {
  if (target.empty() || archive::IsBucket(target)) {
    return Ok();
  }
  std::error_code failed;
  const std::filesystem::path folder = std::filesystem::weakly_canonical(target, failed);
  const std::filesystem::path inside =
      folder.lexically_relative(std::filesystem::weakly_canonical(data, failed));
  return !inside.empty() && *inside.begin() != ".."
             ? Status(Error(Code::kInvalidArgument,
                            fmt::format("backup.target: {} lies in the data directory; an archive "
                                        "belongs on another disk",
                                        target)))
             : Ok();
}

// A load balancer sends nobody to a node that was removed, or that is cut off.
Status CheckServes(const cluster::Node& node) {
  const std::vector<cluster::NodeDescription> nodes = node.DescribeNodes();
  const bool removed =
      !nodes.empty() &&
      std::ranges::find(nodes, node.id(), &cluster::NodeDescription::id) == nodes.end();
  return removed ? Status(Error(Code::kUnavailable,
                                "this node was removed from its cluster; it can join again with an "
                                "empty data directory"))
                 : node.CheckContact();
}

Result<HostPort> AddressOf(const Config& config) {
  HostPort address = QUORATE_TRY(ParseHostPort(config.http));
  address.host = address.host == "localhost" ? "127.0.0.1" : address.host;
  return address;
}

Result<http::HttpOptions> HttpOptionsOf(const Config& config, const cluster::Node& node,
                                        env::Logger& logger) {
  const HostPort address = QUORATE_TRY(AddressOf(config));
  http::HttpOptions options;
  options.host = address.host;
  options.port = address.port;
  options.socket = SocketOf(config, logger);
  options.ssh_socket = config.ssh_socket;
  options.ssh_account = config.ssh_account;
  options.proxy_header = config.proxy_header;
  options.proxies = QUORATE_TRY(ProxiesOf(config));
  options.webhook_hosts = SplitList(config.webhook_hosts);
  options.archive = ArchivePlaceOf(config);
  QUORATE_TRY(CheckArchiveIsElsewhere(options.archive.target, config.data));
  options.certificate = config.tls_certificate;
  options.key = config.tls_key;
  options.users_required = !config.tls_certificate.empty() && !config.insecure;
  options.threads = Threads(config);
  options.connections_max = static_cast<std::size_t>(config.connections);
  options.idle_timeout = milliseconds(config.idle_ms);
  options.header_timeout = milliseconds(config.header_ms);
  options.read_timeout = milliseconds(config.body_ms);
  options.write_timeout = milliseconds(config.body_ms);
  options.slow_client_grace = milliseconds(config.slow_client_ms);
  options.create_on_push = config.create_on_push;
  options.ref_cache_bytes_max = static_cast<std::size_t>(config.advertisement_bytes);
  options.views_max = static_cast<std::size_t>(config.views);
  options.pack_cache_bytes_max = static_cast<std::uint64_t>(config.pack_cache_bytes);
  options.pack_cache_answer_bytes_max = static_cast<std::uint64_t>(config.pack_cache_answer_bytes);
  options.pack_cache_age_max = milliseconds(config.pack_cache_age_ms);
  options.children_max = static_cast<std::size_t>(config.children);
  options.in_process_fetch_objects_max =
      static_cast<std::uint32_t>(config.in_process_fetch_objects);
  options.views_directory = node.views_directory();
  options.peer_address = config.peer;
  if (const char* path = std::getenv("PATH"); path != nullptr) {  // NOLINT(concurrency-mt-unsafe)
    options.path_variable = path;
  }
  return options;
}

std::string Url(const http::HttpOptions& options, std::uint16_t port) {
  return (options.certificate.empty() ? "http://" : "https://") + JoinHostPort(options.host, port);
}

// What to type on a server without repositories.
std::string FirstStep(const Config& config, const http::HttpOptions& options,
                      const std::string& url) {
  if (options.users_required && !options.socket.empty()) {
    return fmt::format("create the first user: quorate user create NAME --admin --server unix:{}",
                       options.socket);
  }
  return config.create_on_push
             ? fmt::format("a first push creates a repository: git push {}/group/project.git main",
                           url)
             : fmt::format("create a repository: quorate repo create group/project --server {}",
                           url);
}

// A server that listens everywhere is reached where other nodes reach it.
std::string AddressForOthers(const Config& config, const http::HttpOptions& options,
                             std::uint16_t port) {
  const bool everywhere = options.host == "0.0.0.0" || options.host == "::";
  const Result<HostPort> peer =
      ParseHostPort(config.advertise.empty() ? config.peer : config.advertise);
  return JoinHostPort(everywhere && peer ? peer->host : options.host, port);
}

// An orderly stop would write and send more, or wait for a disk that does not answer.
void EndAtOnce(const Error& why) {
  fmt::print(stderr, "quorate: {}\n", why.message());
  std::_Exit(1);
}

// Runs one node until it stops. Sets the ports in `config` that were chosen. `before` is how the last run ended.
Result<End> Run(Config& config, End before) {
  StopSignals signals(/*hangup=*/!config.tls_certificate.empty());
  env::PosixClock clock;
  env::SpdlogLogger logger(clock, LoggerOptions(config));
  env::PrometheusMetrics metrics(config.partition_metrics
                                     ? std::vector<std::string>()
                                     : std::vector<std::string>{"quorate_partition_applied_lsn"});
  env::PosixRandom random;
  env::PosixFileSystem files;
  env::PosixMounts mounts;
  env::PosixChildLauncher children;
  const archive::ArchivePlace archive_place = ArchivePlaceOf(config);
  if (!archive_place.target.empty()) {  // A mistake in its name ends the start.
    QUORATE_TRY(archive::ArchiveFiles::Open(archive_place, files));
  }
  if (!config.fault_points.empty()) {
    QUORATE_TRY(ArmFaultPoints(config.fault_points));
    logger.Warn("fault points armed: this server will fail on purpose",
                {{"points", config.fault_points}});
  }

  env::PosixTimers timers;
  env::ThreadPool core({.name = "core", .threads = Threads(config)});
  env::ThreadPool storage({.name = "storage", .threads = StorageThreads(config)});
  env::ThreadPool log({.name = "log", .threads = 1});
  env::ThreadPool remote({.name = "remote", .threads = 12});
  // More threads than processors: the tasks mostly wait for child processes and disks.
  env::ThreadPool git({.name = "git", .threads = Threads(config) + 14});
  // Of its own, so that a slow disk under the pack cache delays only the cache.
  env::ThreadPool cache({.name = "cache", .threads = 4});
  env::ThreadPool hooks({.name = "hooks", .threads = hooks::Webhooks::kThreads});
  env::ThreadPool archiving({.name = "archive", .threads = 3});
  env::ThreadPool scripting({.name = "scripts", .threads = 16});
  curl_global_init(CURL_GLOBAL_DEFAULT);  // Before threads use it.

  QUORATE_TRY(FinishRecovery(config.data, config.accept_damaged_wal, logger));
  // Before the node joins a cluster, which would then have a member that does not run.
  const HostPort address = QUORATE_TRY(AddressOf(config));
  QUORATE_TRY(CheckCanListen(address));
  if (!config.tls_certificate.empty()) {
    peer::Certificates certificates(
        {.ca = "", .cert = config.tls_certificate, .key = config.tls_key}, files);
    QUORATE_TRY(certificates.Load());
  }
  cluster::NodeOptions node_options = NodeOptionsOf(config);
  node_options.cancelled = StopSignals::Pending;
  node_options.on_recovery = [&signals] { signals.Reopen(End::kRecovery); };
  node_options.on_old_directory = [&signals] { signals.Reopen(End::kOldDirectory); };
  node_options.copies_directory = before == End::kOldDirectory;
  std::atomic<bool> stopping = false;
  node_options.on_old_copy = [&stopping] {
    if (!stopping) {  // Otherwise the next start does the same.
      RestartProcess();
    }
  };
  node_options.on_fatal = EndAtOnce;
  node_options.links = LinksOf(config, {.files = files, .logger = logger, .metrics = metrics});
  Result<std::unique_ptr<cluster::Node>> opened =
      cluster::Node::Open(std::move(node_options), {.core = core,
                                                    .storage = storage,
                                                    .log = log,
                                                    .remote = remote,
                                                    .files = files,
                                                    .mounts = mounts,
                                                    .children = children,
                                                    .clock = clock,
                                                    .timers = timers,
                                                    .random = random,
                                                    .logger = logger,
                                                    .metrics = metrics});
  if (!opened && opened.error().code() == Code::kCancelled) {
    logger.Info("stopped before it was part of a cluster");
    return End::kProcess;
  }
  const std::unique_ptr<cluster::Node> node = QUORATE_TRY(std::move(opened));
  const http::HttpOptions http_options = QUORATE_TRY(HttpOptionsOf(config, *node, logger));
  hooks::Scripts scripts({.directory = http_options.views_directory + "/scripts",
                          .path_variable = http_options.path_variable,
                          .time_max = milliseconds(config.hooks_ms)},
                         {.files = files, .children = children, .pool = scripting});
  std::optional<env::ThreadPool> judging_jobs;  // Never blocks: slow issuers delay no answers.
  std::optional<env::ThreadPool> reading_keys;
  std::optional<oidc::Issuers> issuers;
  if (!config.issuers.empty()) {
    judging_jobs.emplace(env::ThreadPoolOptions{.name = "oidc", .threads = 1});
    reading_keys.emplace(env::ThreadPoolOptions{.name = "oidc-keys", .threads = 2});
    issuers.emplace(
        config.issuers,
        oidc::Issuers::Deps{.pool = *judging_jobs,
                            .reading = *reading_keys,
                            .timers = timers,
                            .clock = clock,
                            .files = files,
                            .logger = logger,
                            .metrics = metrics,
                            .find_robot =
                                [&node](const std::string& robot, const std::string& job) {
                                  return node->access().FindRobot(robot, job);
                                },
                            .fetch = oidc::Fetch});
  }
  Result<std::unique_ptr<http::HttpServer>> http =
      http::HttpServer::Start(http_options, {.node = *node,
                                             .git = git,
                                             .cache = cache,
                                             .timers = timers,
                                             .children = children,
                                             .files = files,
                                             .clock = clock,
                                             .logger = logger,
                                             .metrics = metrics,
                                             .ready = [&node] { return CheckServes(*node); },
                                             .scripts = &scripts,
                                             .issuers = issuers ? &*issuers : nullptr});
  if (!http) {
    node->Stop();
    return std::move(http).error();
  }

  if (issuers) {
    issuers->Start();
  }
  node->Announce(AddressForOthers(config, http_options, (*http)->port()));
  const std::string url = Url(http_options, (*http)->port());
  config.http = JoinHostPort(address.host, (*http)->port());
  hooks::Webhooks webhooks({.url = config.webhook_url.empty() ? url : config.webhook_url,
                            .allowed = SplitList(config.webhook_hosts)},
                           {.node = *node,
                            .scripts = scripts,
                            .pool = hooks,
                            .timers = timers,
                            .clock = clock,
                            .logger = logger,
                            .metrics = metrics});
  webhooks.Start();
  std::optional<archive::Archiver> archiver;
  std::stop_source archive_cancelled;
  Result<archive::ArchiveFiles> archive_files = archive::ArchiveFiles::Open(
      archive_place, files, fmt::format("{}", node->id().value), archive_cancelled.get_token());
  if (!archive_place.target.empty() && archive_files) {
    archiver.emplace(*std::move(archive_files), archive::Archiver::Deps{.node = *node,
                                                                        .pool = archiving,
                                                                        .files = files,
                                                                        .timers = timers,
                                                                        .clock = clock,
                                                                        .random = random,
                                                                        .logger = logger,
                                                                        .metrics = metrics});
    archiver->Start();
    node->SetArchive([&archiver] { return archiver->Describe(); });
  }
  fmt::print("quorate: serving {} from {}\n", url, config.data);
  if (const auto known = node->ListRepositories(); known && known->empty()) {
    fmt::print("quorate: {}\n", FirstStep(config, http_options, url));
  }
  std::fflush(stdout);
  NotifyManager("READY=1");
  logger.Info("serving", {{"url", url}, {"data", config.data}, {"version", kVersion}});

  const End end = signals.Wait([&http] { (*http)->ReadCertificate(); });
  stopping = true;
  if (end == End::kProcess) {
    NotifyManager("STOPPING=1");
  } else if (end == End::kRecovery) {
    node->GiveUp();  // Without a majority, requests would wait in vain.
  }
  logger.Info("stopping: no new connections; requests under way may end");
  // Each part stops before the parts that it uses.
  node->SetArchive(nullptr);
  archive_cancelled.request_stop();
  if (archiver) {
    archiver->Stop();
  }
  archiving.Stop();
  webhooks.Stop();
  hooks.Stop();
  (*http)->Stop(milliseconds(config.drain_ms));
  http->reset();
  if (reading_keys) {
    reading_keys->Stop();
    judging_jobs->Stop();
  }
  scripting.Stop();
  git.Stop();
  cache.Stop();
  node->Stop();
  logger.Info("stopped");
  return end;
}

}  // namespace

Status Serve(const Config& config) {
  Config own = config;
  End end = End::kProcess;
  do {
    end = QUORATE_TRY(Run(own, end));
  } while (end != End::kProcess);
  return Ok();
}

}  // namespace quorate::server
