#include "cli/cluster/cluster_health.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <set>
#include <utility>

#include "cli/cluster/status_json.h"
#include "cli/cluster/tolerance.h"
#include "cli/common/terminal.h"
#include "env/wait.h"

namespace quorate::cli {
namespace {

std::string DescribeStops(const Json& status) {
  std::vector<std::string> may_stop;
  for (const Json& node : MemberOf(status, "nodes")) {
    if (CheckMayStop(status, NumberOf(node, "id"))) {
      may_stop.push_back(LabelOfNode(node));
    }
  }
  return may_stop.empty()
             ? "no node may be stopped without an outage"
             : fmt::format("one of these nodes may be stopped now: {}", fmt::join(may_stop, ", "));
}

Result<std::vector<std::string>> AskForRecoveryTroubles(ApiClient& client) {
  std::vector<std::string> troubles;
  const Result<Json> result = Ask(client, "GET", "/api/v1/cluster/recovery/result");
  if (client.last_status() == 404) {
    return troubles;  // An earlier release.
  }
  if (!result) {
    return result.error();
  }
  for (const Json& node : MemberOf(*result, "nodes")) {
    if (node.contains("error") && !node.value("earlier_release", false)) {
      troubles.push_back(fmt::format("node {} has not reported on: recovery", Text(node, "id")));
    } else if (const Json& differences = MemberOf(node, "differences"); !differences.empty()) {
      troubles.push_back(
          fmt::format("node {} finds that the result of the recovery differs from its plan: {} {}",
                      Text(node, "id"), Text(differences.front(), "repository"),
                      Text(differences.front(), "what")));
    }
  }
  return troubles;
}

Status Validate(ApiClient& client, const Json& status, std::uint64_t stop) {
  if (stop != 0) {
    return CheckMayStop(status, stop);
  }
  std::vector<std::string> troubles = FindTroubles(status);
  if (troubles.empty()) {  // Otherwise a node that hangs would delay the verdict a second time.
    troubles = QUORATE_TRY(AskForRecoveryTroubles(client));
  }
  if (troubles.empty()) {
    return Ok();
  }
  return Error(Code::kUnavailable,
               fmt::format("the cluster is not healthy: {}", fmt::join(troubles, "; ")));
}

void AddFailedTrials(const Json& archive, std::vector<std::string>& troubles) {
  if (const Json& failing = MemberOf(MemberOf(archive, "rehearsals"), "failing");
      !failing.empty()) {
    troubles.push_back(
        fmt::format("{}{} cannot be restored from the archive ({})", Text(failing.front(), "what"),
                    failing.size() > 1 ? fmt::format(" and {} more", failing.size() - 1) : "",
                    Text(failing.front(), "reason")));
  }
  if (MemberOf(archive, "not_expired").is_string()) {
    troubles.push_back(
        fmt::format("old files of the archive do not expire ({})", Text(archive, "not_expired")));
  }
}

void AddBadLinks(const Json& node, std::vector<std::string>& troubles) {
  for (const Json& link : MemberOf(node, "links")) {
    if (link.value("flapping", false)) {
      troubles.push_back(
          fmt::format("node {} keeps losing contact with node {} ({} times in five minutes)",
                      LabelOfNode(node), Text(link, "node"), Text(link, "losses")));
    }
    for (const Json& port : MemberOf(link, "ports")) {
      if (!port.value("reachable", true)) {
        troubles.push_back(fmt::format("node {} does not reach the {} port {} of node {}",
                                       LabelOfNode(node), Text(port, "protocol"),
                                       Text(port, "address"), Text(link, "node")));
      }
    }
  }
}

// A node that starts, or waits for `cluster init`, may answer later. A wrong token or node stays wrong.
bool MayPass(const Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kInternal;
}

}  // namespace

std::string TroubleOf(const Json& partition) {
  if (!partition.value("available", true)) {
    return "no majority";
  }
  if (NumberOf(partition, "leader") == 0) {
    return "no leader";
  }
  if (NumberOf(partition, "replicas_missing") > 0) {
    return "too few replicas";
  }
  if (partition.value("fenced", false)) {
    return "a fenced replica";
  }
  const Json& replicas = MemberOf(partition, "replicas");
  const auto lags = [](const Json& replica) {
    return replica.value("votes", false) && Lags(replica);
  };
  return std::any_of(replicas.begin(), replicas.end(), lags) ? "a replica that is behind" : "";
}

std::vector<std::string> FindTroubles(const Json& status) {
  std::vector<std::string> troubles;
  const auto broken = FindBroken(status);
  for (const Json& node : MemberOf(status, "nodes")) {
    const auto found = broken.find(NumberOf(node, "id"));
    const std::string name = "node " + LabelOfNode(node);
    if (found == broken.end()) {
      troubles.push_back(name + " does not answer");
    } else if (const std::string hindrance = HindranceOf(node); !hindrance.empty()) {
      troubles.push_back(fmt::format("{} {}", name, hindrance));
    } else if (!found->second.empty()) {
      troubles.push_back(
          fmt::format("{} has {} fenced or damaged replicas", name, found->second.size()));
    } else if (!MemberOf(node, "unreachable").empty()) {
      troubles.push_back(fmt::format("{} does not reach node {}", name, List(node, "unreachable")));
    }
    if (!MemberOf(node, "disputed_partitions").empty()) {
      troubles.push_back(
          fmt::format("{} cannot prune partition {}: a second check contradicts its plan", name,
                      List(node, "disputed_partitions")));
    }
    for (const Json& problem : MemberOf(node, "problems")) {
      troubles.push_back(fmt::format("{}: {}", name, problem.get<std::string>()));
    }
    for (const Json& trouble : MemberOf(node, "troubles")) {
      troubles.push_back(fmt::format("{} {}", name, trouble.get<std::string>()));
    }
    AddBadLinks(node, troubles);
  }
  if (const Json& failing = MemberOf(MemberOf(status, "archive"), "failing"); !failing.empty()) {
    troubles.push_back(fmt::format("not archived: {} ({})", Text(failing.front(), "what"),
                                   Text(failing.front(), "reason")));
  }
  AddFailedTrials(MemberOf(status, "archive"), troubles);
  std::map<std::string, std::pair<std::string, std::uint64_t>> by_trouble;
  for (const Json& partition : MemberOf(status, "partitions")) {
    if (std::string trouble = TroubleOf(partition); !trouble.empty()) {
      auto& [first, count] = by_trouble[std::move(trouble)];
      first = count == 0 ? NameOf(partition) : first;
      count += CountOf(partition);
    }
  }
  for (const auto& [trouble, partitions] : by_trouble) {
    const auto& [first, count] = partitions;
    troubles.push_back(count == 1
                           ? fmt::format("{} has {}", first, trouble)
                           : fmt::format("{} and {} more have {}", first, count - 1, trouble));
  }
  return troubles;
}

Status ClusterHealth(ApiClient& client, const HealthArguments& arguments) {
  const auto deadline = std::chrono::steady_clock::now() + arguments.wait;
  std::string reported;
  for (;;) {
    const Result<Json> status = FetchCluster(client);
    Status verdict = status ? Validate(client, *status, arguments.stop) : status.error();
    if (!verdict && MayPass(verdict.error()) && std::chrono::steady_clock::now() < deadline) {
      if (std::exchange(reported, verdict.error().message()) != verdict.error().message()) {
        Print("waiting: {}\n", reported);
        std::fflush(stdout);
      }
      env::Sleep(std::chrono::milliseconds(500));
      continue;
    }
    if (status && arguments.stop == 0) {
      Print("{}{}\n", verdict ? "the cluster is healthy; " : "", DescribeStops(*status));
      Print("{}\n", DescribeTolerance(*status));
      for (const Json& advice : MemberOf(*status, "advice")) {
        Print("{}\n", advice.get<std::string>());
      }
    } else if (verdict) {
      Print("node {} may be stopped now\n", LabelOfNode(*status, arguments.stop));
    }
    return verdict;
  }
}

}  // namespace quorate::cli
