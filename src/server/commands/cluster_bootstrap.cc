#include "server/commands/cluster_bootstrap.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <memory>
#include <optional>
#include <utility>

#include "base/host_port.h"
#include "cli/common/terminal.h"
#include "cluster/rpc/init_call.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/prometheus_metrics.h"
#include "env/posix/spdlog_logger.h"
#include "env/wait.h"
#include "peer/tcp_links.h"
#include "server/config/config.h"
#include "server/config/join_addresses.h"

namespace quorate::server {
namespace {

using cluster::internal::InitResponse;

// The node first asks all addresses of its `join`, and its archive.
constexpr std::chrono::seconds kInitTimeout(90);

// Calls nodes as one that belongs to no cluster.
class InitCaller {
 public:
  explicit InitCaller(const BootstrapArguments& arguments) : arguments_(arguments) {}

  Status Open() {
    peer::TcpOptions options{.listen = "127.0.0.1:0", .tls = std::nullopt};
    if (!arguments_.certificate.ca.empty()) {
      options.tls = peer::TlsOptions{.files = arguments_.certificate};
    }
    peer::Handlers handlers{
        .on_message = [](auto&&...) {}, .on_call = [](auto&&...) {}, .on_change = [](auto&&...) {}};
    links_ = QUORATE_TRY(peer::TcpLinks::Start(std::move(options), {files_, logger_, metrics_}, {},
                                               std::move(handlers)));
    return Ok();
  }

  // Returns the first answer, or else the first error. One address after the other, because two requests at once both fail.
  Result<InitResponse> AskAny() {
    std::optional<Error> first;
    for (const std::string& entry : SplitList(arguments_.join)) {
      for (const std::string& address : ResolveAll(entry)) {
        Result<InitResponse> answer = Ask(address);
        if (answer || answer.error().code() == Code::kAlreadyExists) {
          return answer;
        }
        first = first.value_or(answer.error());
      }
    }
    return first.value_or(Error(Code::kInvalidArgument, "--join names no node"));
  }

 private:
  Result<InitResponse> Ask(const std::string& address) {
    const auto answer = QUORATE_TRY(env::Await<Result<peer::Links::Answer>>([&](auto done) {
      links_->CallAddress(address, std::string(cluster::internal::kInit),
                          EncodeFields(arguments_.nodes), kInitTimeout, std::move(done));
    }));
    const auto response = DecodeFields<InitResponse>(answer.bytes);
    if (!response) {
      return Error(Code::kUnavailable, fmt::format("the answer of {} cannot be read", address));
    }
    return *response;
  }

  const BootstrapArguments& arguments_;
  env::PosixClock clock_;
  env::PosixFileSystem files_;
  env::SpdlogLogger logger_{clock_, {.level = env::Severity::kError}};
  env::PrometheusMetrics metrics_;
  std::unique_ptr<peer::TcpLinks> links_;
};

}  // namespace

// It asks until all nodes have joined: a founder that restarts before that may need the request again.
Status ClusterBootstrap(const BootstrapArguments& arguments) {
  for (const std::string& entry : SplitList(arguments.join)) {
    QUORATE_TRY(ParseHostPort(entry));
  }
  InitCaller caller(arguments);
  QUORATE_TRY(caller.Open());
  env::Retry retry({.pause = std::chrono::milliseconds(500),
                    .timeout = std::chrono::seconds(arguments.wait_seconds)});
  bool founded = false;
  std::string reported;
  do {
    const Result<InitResponse> answer = caller.AskAny();
    if (!answer && answer.error().code() == Code::kAlreadyExists) {
      return answer.error();
    }
    founded = founded || (answer && answer->founded);
    if (answer && answer->nodes >= arguments.nodes) {
      cli::Print("{}; nodes: {}\n", founded ? "founded the cluster" : "the cluster exists already",
                 answer->nodes);
      return Ok();
    }
    const std::string reason =
        answer ? fmt::format("the cluster exists, and {} of {} nodes have joined", answer->nodes,
                             arguments.nodes)
               : answer.error().message();
    if (std::exchange(reported, reason) != reason) {
      cli::Print("waiting: {}\n", reason);
      std::fflush(stdout);
    }
  } while (retry.Pause());
  return Error(Code::kUnavailable,
               fmt::format("gave up after {} seconds: {}", arguments.wait_seconds, reported));
}

}  // namespace quorate::server
