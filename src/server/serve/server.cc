#include "server/serve/server.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "base/host_port.h"
#include "cluster/cluster_admin.h"
#include "cluster/common/paused_tasks.h"
#include "env/thread.h"
#include "env/wait.h"
#include "git/command.h"
#include "gitlab/self_check.h"
#include "oidc/fetch.h"
#include "server/commands/recover.h"
#include "server/config/gitlab_options.h"
#include "server/config/join_addresses.h"
#include "server/config/lfs_options.h"
#include "server/config/sign_in_options.h"
#include "server/data/local_node.h"
#include "server/data/private_directory.h"
#include "server/data/restore_test_process.h"
#include "server/data/unused_directory.h"
#include "server/process/notify.h"
#include "server/process/restart.h"
#include "server/process/version.h"
#include "server/serve/joining.h"
#include "server/serve/part_options.h"

namespace quorate::server {
namespace {

using std::chrono::milliseconds;

// Members call a node that they miss every second. An older cluster is no accident, whatever calls it.
constexpr std::chrono::minutes kNewFor(10);

// A load balancer must avoid a node that leaves, was removed, or is cut off.
Status CheckServes(const cluster::Membership& membership) {
  const cluster::Membership::State state = membership.FindState();
  if (state == cluster::Membership::State::kStays) {
    return membership.CheckReady();
  }
  return Error(Code::kUnavailable,
               state == cluster::Membership::State::kLeaves
                   ? "this node is leaving its cluster"
                   : "this node was removed from its cluster; it can join again with an "
                     "empty data directory");
}

// An orderly stop would write and send more, or wait for a disk that does not answer.
void EndAtOnce(const Error& why) {
  fmt::print(stderr, "quorate: {}\n", why.message());
  std::_Exit(1);
}

// A call that hangs on a lost mount may outlive the server.
env::FileSystem& FilesOfTargets() {
  static env::PosixFileSystem files;
  return files;
}

Status ApplyUnsafeKeys(const Config& config, env::Logger& logger) {
  if (!config.fault_points.empty()) {
    QUORATE_TRY(ArmFaultPoints(config.fault_points));
    logger.Warn("fault points armed: this server will fail on purpose",
                {{"points", config.fault_points}});
  }
  if (!config.paused_tasks.empty()) {
    if (Status paused = cluster::SetPausedTasks(SplitList(config.paused_tasks)); !paused) {
      return std::move(paused).error().Wrap("unsafe.paused_tasks");
    }
    logger.Warn("background tasks paused: this server is for tests only",
                {{"tasks", config.paused_tasks}});
  }
  return Ok();
}

}  // namespace

Server::Server(Config& config, Deps deps)
    : config_(config),
      deps_(deps),
      metrics_(config.partition_metrics
                   ? std::vector<std::string>()
                   : std::vector<std::string>{"quorate_partition_applied_lsn"}),
      executor_(Threads(config), metrics_) {
  curl_global_init(CURL_GLOBAL_DEFAULT);  // Before threads use it.
}

Server::~Server() {
  Stop();
}

Result<std::unique_ptr<Server>> Server::Start(Config& config, const Options& options, Deps deps) {
  std::unique_ptr<Server> server(new Server(config, deps));
  QUORATE_TRY(CheckBeforeJoining(config, server->files_, server->children_));
  QUORATE_TRY(FindOwnAddress(config));
  server->http_options_ = QUORATE_TRY(HttpOptionsOf(config, deps.logger));
  const Status opened = server->StartNode(options);
  server->StopWaiting();
  QUORATE_TRY(opened);
  server->service_options_ = QUORATE_TRY(ServiceOptionsOf(config));
  server->service_options_.views_directory = server->node().views_directory();
  // Its port may have been chosen just now.
  server->http_options_.peer_address = IsConfiguredForPeers(config) ? config.peer : "";
  QUORATE_TRY(server->StartLfsBucket());
  QUORATE_TRY(server->StartArchiver());
  server->StartWorkers();
  server->StartFirstAdministrator();
  QUORATE_TRY(server->StartIssuers());
  QUORATE_TRY(server->StartServices());
  QUORATE_TRY(server->StartHttp());
  QUORATE_TRY(server->StartGitLab());
  server->StartWebhooks();
  server->StartMirrors();
  return server;
}

milliseconds Server::AnnounceStop() {
  stop_notice_.Give();
  if (!stop_notice_.IsWatched() || config_.announce_stop_ms == 0) {
    return {};
  }
  deps_.logger.Info("stop announced: /readyz answers 503, and the node still serves",
                    {{"milliseconds", static_cast<std::uint64_t>(config_.announce_stop_ms)}});
  return milliseconds(config_.announce_stop_ms);
}

Status Server::CheckReady() const {
  QUORATE_TRY(stop_notice_.Check());
  QUORATE_TRY(CheckServes(node_->membership()));
  return administrator_ ? administrator_->Check() : Ok();
}

void Server::Stop() {
  stopping_ = true;
  for (; !running_.empty(); running_.pop_back()) {
    deps_.logger.Log(env::Severity::kDebug, "stopping a part", {{"part", running_.back().name}});
    running_.back().stop();
  }
}

void Server::OnStop(std::string_view name, std::function<void()> stop) {
  running_.push_back({.name = name, .stop = std::move(stop)});
}

Status Server::StartNode(const Options& options) {
  QUORATE_TRY(ApplyUnsafeKeys(config_, deps_.logger));
  QUORATE_TRY(CreatePrivateDirectory(config_.data));
  if (const auto reason =
          QUORATE_TRY(GiveWay(config_, options.mistaken_by, files_, deps_.logger))) {
    // An exit would only make a service manager start it again.
    init_.Close(Error(Code::kConflict, *reason));
    QUORATE_TRY(StartWaiting(*reason));
    env::Sleep(env::kForever, options.cancelled);
    return Error(Code::kCancelled, "the node is stopping");
  }
  const bool is_new = !files_.Exists(config_.data + "/VERSION") ||
                      IsUnusedDirectory(config_.data, NameGeneratedAdministrator(config_));
  QUORATE_TRY(FinishRecovery(config_.data, config_.accept_damaged_wal, deps_.logger));
  cluster::NodeOptions node_options = NodeOptionsOf(config_);
  if (!options.mistaken_by.empty()) {
    node_options.join = {options.mistaken_by};
  }
  node_options.cancelled = options.cancelled;
  node_options.on_recovery = options.on_recovery;
  node_options.on_old_directory = options.on_old_directory;
  node_options.copies_directory = options.copies_directory;
  node_options.on_old_copy = [this] {
    if (!stopping_) {  // Otherwise the next start does the same.
      RestartProcess();
    }
  };
  node_options.on_fatal = EndAtOnce;
  node_options.resolve = ResolveAll;
  node_options.init = &init_;
  node_options.check_no_former_cluster = [this] {
    return CheckArchiveHasNoCluster(config_, files_);
  };
  node_options.on_waiting = [this] {
    return StartWaiting(
        "this node waits for the nodes of `join`. For a new cluster, run `quorate cluster init` on "
        "one node");
  };
  node_options.leave_notice = [this] {
    return milliseconds(stop_notice_.IsWatched() ? config_.announce_stop_ms : 0);
  };
  node_options.describe_process = [this] { return DescribeProcess(); };
  node_options.probe_port = std::bind_front(&net::PortProber::Probe, &prober_);
  const LinkEvents events{.on_mistaken =
                              [this, report = options.on_mistaken](const std::string& member) {
                                init_.NoteCaller(member);
                                if (MayBeMistake()) {
                                  report(member);
                                }
                              },
                          .certificate = certificates_.EventsFor("peer")};
  node_options.links =
      LinksOf(config_, events, {.files = files_, .logger = deps_.logger, .metrics = metrics_});
  node_ = QUORATE_TRY(
      cluster::Node::Open(std::move(node_options), {.core = executor_[Tasks::kCore],
                                                    .storage = executor_[Tasks::kStorage],
                                                    .log = executor_[Tasks::kLog],
                                                    .remote = executor_[Tasks::kRemote],
                                                    .watch = executor_[Tasks::kWatch],
                                                    .files = files_,
                                                    .mounts = mounts_,
                                                    .children = children_,
                                                    .clock = deps_.clock,
                                                    .wall = wall_,
                                                    .timers = timers_,
                                                    .random = random_,
                                                    .logger = deps_.logger,
                                                    .metrics = metrics_}));
  OnStop("node", [this] { node_->Stop(); });
  if (is_new && options.mistaken_by.empty()) {
    new_until_ = deps_.clock.Monotonic() + kNewFor;
  }
  CloseToOthers(config_.data);
  if (IsOpenToOthers(config_.data)) {
    deps_.logger.Warn("other accounts may enter the data directory; close it with chmod o-rwx",
                      {{"data", config_.data}});
  }
  return Ok();
}

bool Server::MayBeMistake() const {
  return deps_.clock.Monotonic() < new_until_.load() &&
         node_->membership().DescribeNodes().size() <= 1;
}

// Only once the node holds the lock of its data directory: the socket may belong to another process before that.
Status Server::StartWaiting(std::string reason) {
  if (waiting_ == nullptr) {
    waiting_ = QUORATE_TRY(http::WaitingServer::Start(http_options_, std::move(reason),
                                                      {.init = init_,
                                                       .files = files_,
                                                       .clock = deps_.clock,
                                                       .logger = deps_.logger,
                                                       .metrics = metrics_}));
    http_options_.port = waiting_->port();
    // Otherwise `systemctl start` would wait for `cluster init`.
    NotifyManager("READY=1\nSTATUS=waiting for other nodes");
  }
  return Ok();
}

void Server::StopWaiting() {
  init_.Close(Error(Code::kUnavailable, "the node is starting or stopping; try again"));
  waiting_.reset();
}

// The pools on which requests block.
void Server::StartWorkers() {
  scripts_.emplace(hooks::ScriptOptions{.directory = service_options_.views_directory + "/scripts",
                                        .path_variable = service_options_.path_variable,
                                        .time_max = milliseconds(config_.hooks_ms)},
                   hooks::Scripts::Deps{
                       .files = files_, .children = children_, .pool = executor_[Tasks::kScripts]});
  OnStop("workers", [this] {
    executor_.Stop({Tasks::kLfsHashes, Tasks::kLfsWaits, Tasks::kLfsBytes, Tasks::kQueries,
                    Tasks::kCommands, Tasks::kStatus, Tasks::kScripts, Tasks::kGit, Tasks::kCache});
  });
}

void Server::StartFirstAdministrator() {
  if (config_.admin_token_file.empty()) {
    return;
  }
  const cluster::PeriodicTasks::Deps tasks = node_->TasksOn(executor_[Tasks::kCommands]);
  FirstAdministrator& administrator =
      administrator_.emplace(config_, node_->metadata(), files_, tasks);
  administrator.Start();
  OnStop("administrator", [&administrator] { administrator.Stop(); });
}

Status Server::StartIssuers() {
  if (config_.issuers.empty() && config_.sign_in_issuer.empty()) {
    return Ok();
  }
  const auto find_robot = [this](const std::string& robot, const std::string& job) {
    return node_->access().FindRobot(robot, job);
  };
  const auto fetch = [this](const std::string& url, const std::string& ca_file) {
    return oidc::Fetch(url, ca_file, oidc_cancelled_.get_token());
  };
  const oidc::Issuers::Deps keys{.pool = executor_[Tasks::kOidc],
                                 .reading = executor_[Tasks::kOidcKeys],
                                 .timers = timers_,
                                 .clock = deps_.clock,
                                 .files = files_,
                                 .logger = deps_.logger,
                                 .metrics = metrics_,
                                 .find_robot = find_robot,
                                 .fetch = fetch};
  OnStop("issuers", [this] {
    oidc_cancelled_.request_stop();
    executor_.Stop({Tasks::kSignIn, Tasks::kOidcKeys, Tasks::kOidc});
  });
  if (!config_.issuers.empty()) {
    issuers_.emplace(config_.issuers, keys).Start();
  }
  return config_.sign_in_issuer.empty() ? Ok() : StartProvider(keys);
}

Status Server::StartProvider(const oidc::Issuers::Deps& keys) {
  oidc::ProviderOptions options = QUORATE_TRY(ProviderOptionsOf(config_, files_));
  const auto send = [this](const http_client::Request& request) {
    return oidc::Send(request, config_.sign_in_ca_file,
                      config_.sign_in_issuer.starts_with("http://"), oidc_cancelled_.get_token());
  };
  const oidc::Provider::Deps deps{
      .keys = keys, .calls = executor_[Tasks::kSignIn], .random = random_, .send = send};
  provider_.emplace(std::move(options), deps).Start();
  return Ok();
}

Status Server::StartServices() {
  layer_ = QUORATE_TRY(
      service::ServiceLayer::Open(service_options_, {.node = *node_,
                                                     .git = executor_[Tasks::kGit],
                                                     .cache = executor_[Tasks::kCache],
                                                     .commands = executor_[Tasks::kCommands],
                                                     .timers = timers_,
                                                     .children = children_,
                                                     .files = files_,
                                                     .clock = deps_.clock,
                                                     .logger = deps_.logger,
                                                     .metrics = metrics_,
                                                     .scripts = &*scripts_,
                                                     .issuers = issuers_ ? &*issuers_ : nullptr,
                                                     .queries = executor_[Tasks::kQueries],
                                                     .lfs_bytes = executor_[Tasks::kLfsBytes],
                                                     .lfs_hashes = executor_[Tasks::kLfsHashes],
                                                     .lfs_waits = executor_[Tasks::kLfsWaits],
                                                     .provider = provider_ ? &*provider_ : nullptr,
                                                     .lfs_bucket = lfs_bucket_.get()}));
  OnStop("services", [this] {
    layer_->GiveUp();
    if (mirrors_) {
      mirrors_->Stop();
      executor_.Stop({Tasks::kMirrors});
    }
    layer_.reset();  // Frees the caches while the workers still run.
  });
  return Ok();
}

Status Server::StartHttp() {
  http_options_.certificate_events = certificates_.EventsFor("https");
  http_ = QUORATE_TRY(http::HttpServer::Start(
      http_options_, {.layer = *layer_,
                      .ready = [this] { return CheckReady(); },
                      .caught_up = [this] { return node_->membership().CheckCaughtUp(); },
                      .on_probe = [this] { stop_notice_.NoteProbe(); },
                      .on_scrape =
                          [this] {
                            executor_.UpdateMetrics();
                            scrape_metrics_.Update(*node_, *restore_tests_,
                                                   CheckReady().has_value());
                          },
                      .status = &executor_[Tasks::kStatus],
                      .restore_tests = restore_tests_.get(),
                      .before_giving_up = [this] { FinishArchive(); }}));
  OnStop("http", [this] {
    if (!http_has_stopped_) {
      http_->Stop(milliseconds(config_.drain_ms));
    }
    http_.reset();  // Closes its sockets.
  });
  node_->membership().Announce(config_.advertise_http.empty()
                                   ? JoinHostPort(http_options_.public_host, http_->port())
                                   : config_.advertise_http);
  config_.http = JoinHostPort(http_options_.host, http_->port());
  url_ = (http_options_.certificate.empty() ? "http://" : "https://") + config_.http;
  return Ok();
}

Status Server::StartGitLab() {
  const env::Clock& clock = deps_.clock;
  if (!ServesGitLab(config_)) {
    node_->admin().SetProbe(cluster::ProbeTopic::kGitLab, [&clock](const std::string& salt) {
      return gitlab::CheckSelf(nullptr, clock, salt);
    });
    return Ok();
  }
  gitlab::GitLabOptions options =
      QUORATE_TRY(GitLabOptionsOf(config_, files_, children_, git::SearchPath()));
  options.version = kVersion;
  options.threads = Threads(config_);
  if (options.rails.url.empty() || options.rails.secret.empty()) {
    deps_.logger.Warn(
        "GitLab cannot be asked about pushes without gitlab.url and gitlab.secret_file");
  }
  node_->admin().SetProbe(cluster::ProbeTopic::kGitLab, [this, options](const std::string& salt) {
    std::vector<std::string> problems;
    {
      const MutexLock lock(gitlab_mutex_);
      if (gitlab_ != nullptr) {
        problems = gitlab_->DescribeUnknownFields();
      }
    }
    return gitlab::CheckSelf(&options, deps_.clock, salt, std::move(problems));
  });
  const std::string host = options.host;
  const auto ready = [this] {
    stop_notice_.NoteProbe();
    return CheckReady();
  };
  const auto finish_archive = [this] { FinishArchive(); };
  auto started = QUORATE_TRY(
      gitlab::GitLabServer::Start(std::move(options), {.layer = *layer_,
                                                       .random = random_,
                                                       .outbox_pool = executor_[Tasks::kOutbox],
                                                       .ready = ready,
                                                       .before_giving_up = finish_archive}));
  deps_.logger.Info("serving GitLab",
                    {{"listen", host.empty() ? "" : JoinHostPort(host, started->port())},
                     {"socket", config_.gitlab_socket}});
  OnStop("gitlab", [this, server = started.get()] {
    // Both drain at once: the first that runs out of time makes the node give up all requests.
    env::Thread http("http-stop", [this] { http_->Stop(milliseconds(config_.drain_ms)); });
    server->Stop(milliseconds(config_.drain_ms));
    http = {};
    http_has_stopped_ = true;
    executor_.Stop({Tasks::kOutbox});
    const MutexLock lock(gitlab_mutex_);
    gitlab_.reset();
  });
  const MutexLock lock(gitlab_mutex_);
  gitlab_ = std::move(started);
  return Ok();
}

cluster::ProcessDescription Server::DescribeProcess() {
  cluster::ProcessDescription process{.release = kVersion,
                                      .conditions = certificates_.FindConditions(),
                                      .stopping = !stop_notice_.Check()};
  if (const offload::LfsBucket* const bucket = started_lfs_bucket_) {
    process.conditions.append_range(bucket->FindConditions());
  }
  const MutexLock lock(gitlab_mutex_);
  if (gitlab_ != nullptr) {
    gitlab_->Describe(process);
  }
  return process;
}

void Server::ReadCertificate() {
  http_->ReadCertificate();
  const MutexLock lock(gitlab_mutex_);
  if (gitlab_ != nullptr) {
    gitlab_->ReadCertificate();
  }
}

void Server::StartWebhooks() {
  const hooks::WebhooksOptions options{
      .url = http_options_.url.empty() ? url_ : http_options_.url,
      .allowed = SplitList(config_.webhook_hosts),
      .proxy = {.url = config_.webhook_proxy, .except = SplitList(config_.webhook_no_proxy)}};
  const hooks::Webhooks::Deps deps{.node = *node_,
                                   .scripts = *scripts_,
                                   .pool = executor_[Tasks::kHooks],
                                   .clock = deps_.clock,
                                   .logger = deps_.logger,
                                   .metrics = metrics_};
  webhooks_.emplace(options, deps).Start();
  feed_webhooks_.emplace(options, deps).Start();
  OnStop("webhooks", [this] {
    feed_webhooks_->Stop();
    webhooks_->Stop();
    executor_.Stop({Tasks::kHooks});
  });
}

void Server::StartMirrors() {
  mirror::Mirrors& mirrors = mirrors_.emplace(
      mirror::HostOptions{
          .allowed = service_options_.webhook_hosts,
          .proxy = {.url = config_.webhook_proxy, .except = SplitList(config_.webhook_no_proxy)},
          .resolve = ResolveAllNow},
      layer_->services(), executor_[Tasks::kMirrors]);
  mirrors.Start();
  // A run may share the hash or the repair of a large LFS file with a request, so "services" waits for the runs.
  OnStop("mirrors", [&mirrors] { mirrors.BeginStop(); });
}

archive::RestoreTestRunner Server::NewRestoreTestRunner(std::string_view purpose) {
  // Several nodes may share the folder.
  const std::string directory = fmt::format(
      "{}/{}-{}-{}",
      config_.backup_scratch.empty() ? node_->views_directory() : config_.backup_scratch, purpose,
      HexEncode(node_->metadata().cluster_id), node_->id().value);
  static_cast<void>(files_.RemoveAll(directory));  // After a crash. Each restore test retries.
  return RestoreTestInChild(
      {.archive = service_options_.archive,
       .directory = directory,
       .reserve = {.bytes = static_cast<std::uint64_t>(config_.free_disk_bytes),
                   .files = static_cast<std::uint64_t>(config_.free_disk_files)},
       .bytes_per_second = static_cast<std::uint64_t>(config_.backup_trial_bytes_per_second)},
      archive_cancelled_.get_token());
}

// Before the archiver, whose last round may read from the bucket.
Status Server::StartLfsBucket() {
  offload::Options options = QUORATE_TRY(LfsOptionsOf(config_));
  options.archive = service_options_.archive;
  lfs_bucket_ = QUORATE_TRY(
      offload::LfsBucket::Start(std::move(options), {.node = *node_,
                                                     .files = FilesOfTargets(),
                                                     .jobs = executor_[Tasks::kLfsJobs],
                                                     .fetches = executor_[Tasks::kLfsFetches],
                                                     .clock = deps_.clock,
                                                     .logger = deps_.logger,
                                                     .metrics = metrics_}));
  started_lfs_bucket_ = lfs_bucket_.get();
  OnStop("lfs bucket", [this] {
    lfs_bucket_->Stop();
    executor_.Stop({Tasks::kLfsFetches, Tasks::kLfsJobs});
  });
  return Ok();
}

// Before the parts that take pushes, so that it stops after them and archives their last one.
Status Server::StartArchiver() {
  restore_tests_ = std::make_shared<archive::RestoreTestIndex>(
      node_->metadata());  // Other nodes may write an archive.
  if (service_options_.archive.target.empty()) {
    return Ok();
  }
  const auto open = [this] {
    return archive::ArchiveFiles::Open(service_options_.archive, FilesOfTargets(),
                                       std::to_string(node_->id().value),
                                       archive_cancelled_.get_token());
  };
  archive::ArchiveFiles archived = QUORATE_TRY(open());
  archive::ArchiveFiles tested = QUORATE_TRY(open());
  env::StrandPool& pool = executor_[Tasks::kArchive];
  archiver_.emplace(std::move(archived), service_options_.archive_keep,
                    archive::Archiver::Deps{.node = *node_,
                                            .pool = pool,
                                            .timers = timers_,
                                            .clock = deps_.clock,
                                            .random = random_,
                                            .logger = deps_.logger,
                                            .metrics = metrics_,
                                            .restore_test = NewRestoreTestRunner("expiry"),
                                            .cancelled = archive_cancelled_,
                                            .read_from_bucket = lfs_bucket_->NewReader()});
  archiver_->Start();
  const milliseconds interval(config_.backup_rehearsal_interval_ms);
  restore_tester_.emplace(
      std::move(tested),
      archive::RestoreTester::Options{.interval = std::chrono::ceil<std::chrono::seconds>(interval),
                                      .has_expiry = service_options_.archive_keep.count() > 0},
      archive::RestoreTester::Deps{.metadata = node_->metadata(),
                                   .repositories = node_->repositories(),
                                   .restore_test = NewRestoreTestRunner("rehearsal"),
                                   .tasks = node_->TasksOn(pool),
                                   .cancelled = archive_cancelled_.get_token(),
                                   .index = restore_tests_});
  restore_tester_->Start();
  OnStop("archive", [this] {
    FinishArchive();
    archive_cancelled_.request_stop();
    lfs_bucket_->Cancel();  // The archiver may be reading from there.
    archiver_->Stop();
    restore_tester_->Stop();
    executor_.Stop({Tasks::kArchive});
  });
  return Ok();
}

// The last round needs transactions, so it must precede Node::GiveUp().
void Server::FinishArchive() {
  static constexpr std::chrono::seconds kLastRound(10);
  std::call_once(archive_finished_, [this] {
    // Without a URL the start has failed, and there was no push. A removed node has no replica.
    if (archiver_ && !url_.empty() &&
        node_->membership().FindState() != cluster::Membership::State::kRemoved) {
      archiver_->Finish(kLastRound);
    }
  });
}

}  // namespace quorate::server
