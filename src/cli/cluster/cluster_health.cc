#include "cli/cluster/cluster_health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "cli/cluster/fetch_status.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "env/wait.h"
#include "health/status_json.h"
#include "health/tolerance.h"
#include "health/verdict.h"

namespace quorate::cli {
namespace {

Result<Json> FetchRecoveryResult(ApiClient& client) {
  Result<Json> result = Ask(client, "GET", "/api/v1/cluster/recovery/result");
  if (client.last_status() == 404) {
    return Json::object();  // An earlier release.
  }
  return result;
}

// The status with its member `health`. Releases up to 0.3.0 leave the verdict to the command.
Result<Json> FetchJudgedCluster(ApiClient& client) {
  Json status = QUORATE_TRY(FetchClusterAndHealth(client));
  if (!status.contains("health")) {
    Json verdict =
        QUORATE_TRY(health::Judge(status, [&client] { return FetchRecoveryResult(client); }));
    status["health"] = std::move(verdict);
  }
  return status;
}

Status Validate(const Json& status, std::uint64_t stop) {
  if (stop != 0) {
    return health::CheckMayStop(status, stop);
  }
  const Json& verdict = MemberOf(status, "health");
  if (MemberOf(verdict, "healthy") == true) {
    return Ok();
  }
  const auto troubles = verdict.value("troubles", std::vector<std::string>());
  return Error(Code::kUnavailable,
               fmt::format("the cluster is not healthy: {}", fmt::join(troubles, "; ")));
}

// A node that starts, or waits for `cluster init`, may answer later. A wrong token or node stays wrong.
bool IsTransientStatusError(const Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kInternal;
}

}  // namespace

Status ClusterHealth(ApiClient& client, const HealthArguments& arguments) {
  const auto deadline = std::chrono::steady_clock::now() + arguments.wait;
  std::string reported;
  for (;;) {
    const Result<Json> status =
        arguments.stop == 0 ? FetchJudgedCluster(client) : FetchCluster(client);
    Status verdict = status ? Validate(*status, arguments.stop) : status.error();
    if (!verdict && IsTransientStatusError(verdict.error()) &&
        std::chrono::steady_clock::now() < deadline) {
      if (std::exchange(reported, verdict.error().message()) != verdict.error().message()) {
        Print("waiting: {}\n", reported);
        std::fflush(stdout);
      }
      env::Sleep(std::chrono::milliseconds(500));
      continue;
    }
    if (status && arguments.stop == 0) {
      Print("{}{}\n", verdict ? "the cluster is healthy; " : "",
            Text(status->at("health"), "stops"));
      Print("{}\n", Text(status->at("health"), "tolerance"));
      for (const Json& advice : MemberOf(*status, "advice")) {
        Print("{}\n", advice.get<std::string>());
      }
    } else if (verdict) {
      Print("node {} may be stopped now\n", health::LabelOfNode(*status, arguments.stop));
    }
    return verdict;
  }
}

}  // namespace quorate::cli
