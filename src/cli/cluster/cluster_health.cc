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

namespace quorate::cli {
namespace {

Status ReadVerdict(const Json& status, std::uint64_t stop) {
  if (stop != 0) {
    const std::string dependent = QUORATE_TRY(ReadNeededBy(status, stop));
    return dependent.empty()
               ? Ok()
               : Error(Code::kUnavailable,
                       fmt::format("node {} may not be stopped now: {} would have no majority",
                                   LabelOfNode(*FindNode(status, stop)), dependent));
  }
  const Json health = status.value("health", Json::object());
  if (MemberOf(health, "healthy") == true) {
    return Ok();
  }
  const auto errors = health.value("troubles", std::vector<std::string>());
  return Error(Code::kUnavailable,
               fmt::format("the cluster is not healthy: {}", fmt::join(errors, "; ")));
}

void PrintVerdict(const Json& status, const HealthArguments& arguments, bool passes) {
  Json health = MemberOf(status, "health");
  if (arguments.json) {
    health["conditions"] = status.value("conditions", Json::array());
    PrintJson(health);
  } else if (arguments.stop == 0) {
    Print("{}{}\n", passes ? "the cluster is healthy; " : "", Text(health, "stops"));
    Print("{}\n", Text(health, "tolerance"));
    for (const Json& one : MemberOf(status, "conditions")) {
      Print("{} {}: {}\n  {}\n", Text(one, "severity"), Text(one, "code"), Text(one, "text"),
            Text(one, "remedy"));
    }
    // A server of release 0.4.0 sends no conditions.
    for (const Json& advice : status.contains("conditions") ? Json() : MemberOf(status, "advice")) {
      Print("{}\n", advice.get<std::string>());
    }
  } else if (passes) {
    Print("node {} may be stopped now\n", LabelOfNode(*FindNode(status, arguments.stop)));
  }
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
    const Result<Json> status = FetchCluster(client, {.health = true});
    Status verdict = status ? ReadVerdict(*status, arguments.stop) : status.error();
    if (!verdict && IsTransientStatusError(verdict.error()) &&
        std::chrono::steady_clock::now() < deadline) {
      if (!arguments.json &&
          std::exchange(reported, verdict.error().message()) != verdict.error().message()) {
        Print("waiting: {}\n", reported);
        std::fflush(stdout);
      }
      env::Sleep(std::chrono::milliseconds(500));
      continue;
    }
    if (status) {
      PrintVerdict(*status, arguments, verdict.has_value());
    }
    return verdict;
  }
}

}  // namespace quorate::cli
