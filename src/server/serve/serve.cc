#include "server/serve/serve.h"

#include <fmt/format.h>

#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "env/posix/clock.h"
#include "env/posix/spdlog_logger.h"
#include "server/process/file_limit.h"
#include "server/process/first_process.h"
#include "server/process/notify.h"
#include "server/process/stop_signals.h"
#include "server/process/version.h"
#include "server/serve/server.h"

namespace quorate::server {
namespace {

// The address of the node that has caused End::kMistaken. Safe from any thread.
class Caller {
 public:
  void Set(const std::string& address) {
    const MutexLock lock(mutex_);
    address_ = address;
  }
  std::string Get() const {
    const MutexLock lock(mutex_);
    return address_;
  }

 private:
  mutable Mutex mutex_;
  std::string address_ QUORATE_GUARDED_BY(mutex_);
};

env::SpdlogLoggerOptions LoggerOptions(const Config& config) {
  env::SpdlogLoggerOptions options{.level = env::Severity::kInfo,
                                   .json = config.log_format == "json"};
  if (config.log_level == "debug") {
    options.level = env::Severity::kDebug;
  } else if (config.log_level == "warning" || config.log_level == "warn") {
    options.level = env::Severity::kWarning;
  } else if (config.log_level == "error") {
    options.level = env::Severity::kError;
  }
  return options;
}

// At the limit of connections, idle ones give way. At the limit of files, nothing does.
void FitIntoFileLimit(Config& config, env::Logger& logger) {
  const std::uint64_t files = RaiseFileLimit();
  const std::int64_t connections = ConnectionsWithin(files, config.connections);
  if (connections < config.connections) {
    logger.Warn("limits.connections lowered: raise the limit of open files to twice its value",
                {{"files", files}, {"connections", static_cast<std::uint64_t>(connections)}});
    config.connections = connections;
  }
}

// What to type on a server without repositories.
std::string FirstStep(const Config& config, const Server& server) {
  const http::HttpOptions& options = server.http_options();
  const std::string& url = server.url();
  if (server.service_options().guests == service::ServiceOptions::Guests::kOfThisMachine &&
      !options.certificate.empty() && !options.socket.empty()) {
    return fmt::format("create the first user: quorate user create NAME --admin --server unix:{}",
                       options.socket);
  }
  return config.create_on_push
             ? fmt::format("a first push creates a repository: git push {}/group/project.git main",
                           url)
             : fmt::format("create a repository: quorate repo create group/project --server {}",
                           url);
}

void ReportReady(const Config& config, Server& server, env::Logger& logger) {
  fmt::print("quorate: serving {} from {}\n", server.url(), config.data);
  if (server.node().repositories().ListAfter({}, 1).empty() && server.node().id() == NodeId{1}) {
    fmt::print("quorate: {}\n", FirstStep(config, server));
  }
  std::fflush(stdout);
  NotifyManager("READY=1\nSTATUS=serving");
  logger.Info("serving", {{"url", server.url()}, {"data", config.data}, {"version", kVersion}});
}

void Reload(Server& server, env::Logger& logger) {
  logger.Info("reload: only certificates are read again; other settings need a restart");
  server.ReadCertificate();
}

// Runs one node until it stops. Sets the ports in `config` that were chosen. `before` is how the last run ended.
Result<End> Run(Config& config, End before, Caller& caller) {
  StopSignals signals;
  env::PosixClock clock;
  env::SpdlogLogger logger(clock, LoggerOptions(config));
  FitIntoFileLimit(config, logger);
  const Server::Options options{
      .cancelled = StopSignals::Pending,
      .on_recovery = [&signals] { signals.Reopen(End::kRecovery); },
      .on_old_directory = [&signals] { signals.Reopen(End::kOldDirectory); },
      .copies_directory = before == End::kOldDirectory,
      .on_mistaken =
          [&signals, &caller](const std::string& member) {
            caller.Set(member);
            signals.Reopen(End::kMistaken);
          },
      .mistaken_by = before == End::kMistaken ? caller.Get() : ""};
  Result<std::unique_ptr<Server>> started =
      Server::Start(config, options, {.clock = clock, .logger = logger});
  if (!started && started.error().code() == Code::kCancelled) {
    logger.Info("stopped before it was part of a cluster");
    return End::kProcess;
  }
  const std::unique_ptr<Server> server = QUORATE_TRY(std::move(started));
  ReportReady(config, *server, logger);

  const End end = signals.Wait({.on_hangup = [&server, &logger] { Reload(*server, logger); },
                                .announce_stop = [&server] { return server->AnnounceStop(); }});
  if (end == End::kProcess) {
    NotifyManager("STOPPING=1");
  } else if (end == End::kRecovery) {
    server->node().GiveUp();  // Without a majority, requests would wait in vain.
  }
  logger.Info("stopping: no new connections; requests under way may end");
  server->Stop();
  logger.Info("stopped");
  return end;
}

}  // namespace

Status Serve(const Config& config) {
  LeaveFirstProcess();
  Config own = config;
  Caller caller;
  End end = End::kProcess;
  do {
    end = QUORATE_TRY(Run(own, end, caller));
  } while (end != End::kProcess);
  return Ok();
}

}  // namespace quorate::server
