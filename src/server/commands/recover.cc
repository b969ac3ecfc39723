#include "server/commands/recover.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iostream>
#include <utility>

#include "base/bytes.h"
#include "cli/cluster/fetch_status.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "cluster/disk/data_directory.h"
#include "cluster/recovery/recovery.h"
#include "cluster/recovery/recovery_file.h"
#include "env/posix/file_system.h"
#include "env/posix/spdlog_logger.h"
#include "env/wait.h"
#include "server/commands/recovery_text.h"
#include "server/data/private_directory.h"
#include "server/data/stopped_node.h"

namespace quorate::server {
namespace {

using cluster::ListedNode;
using cluster::NodeSummary;
using cluster::RecoveryPlan;
using cluster::Survivors;

Result<Survivors> ReadSurvivors(const RecoverArguments& arguments) {
  env::PosixFileSystem files;
  Survivors survivors;
  for (const std::string& path : arguments.summaries) {
    if (const Status added = survivors.Add(QUORATE_TRY(files.ReadFile(path))); !added) {
      return Error(added.error().code(), path + " " + added.error().message());
    }
  }
  QUORATE_TRY(survivors.Choose(QUORATE_TRY(cluster::ParseChoices(arguments.histories))));
  return survivors;
}

std::string ReadAnswer() {
  std::fflush(stdout);
  std::string answer;
  std::getline(std::cin, answer);
  return answer;
}

// Prints the plan. While it needs a choice, asks for one if it `may_ask`, and prints it again.
Result<RecoveryPlan> PlanWithChoices(Survivors& survivors, const RecoverArguments& arguments,
                                     bool may_ask) {
  std::vector<cluster::HistoryChoice> choices =
      QUORATE_TRY(cluster::ParseChoices(arguments.histories));
  for (;;) {
    QUORATE_TRY(survivors.Choose(choices));
    RecoveryPlan plan = QUORATE_TRY(survivors.Plan());
    PrintRecoveryPlan(plan);
    const Status decided = plan.CheckDecided();
    if (decided) {
      return plan;
    }
    std::string answer;
    if (may_ask && plan.uncompared.empty()) {
      cli::Print("\nType NODE or REPOSITORY=NODE to choose, or nothing to stop: ");
      answer = ReadAnswer();
      cli::Print("\n");
    }
    const Result<cluster::HistoryChoice> choice = cluster::HistoryChoice::Parse(answer);
    if (!choice) {
      return Error(Code::kConflict, "nothing was changed: " + decided.error().message());
    }
    choices.push_back(*choice);
  }
}

// Only "yes" continues. Without a terminal, the end of the input is a no.
bool Confirm() {
  cli::Print(
      "\nThis cannot be undone. Nodes that are given up must never be started again with their "
      "data.\nType yes to continue: ");
  return ReadAnswer() == "yes";
}

// Until it is part of the new cluster, and that has a leader.
Status WaitUntilRecovered(cli::ApiClient& client, const std::string& cluster) {
  env::Retry retry({.pause = std::chrono::milliseconds(200), .timeout = std::chrono::minutes(10)});
  do {
    const Result<cli::Json> now = cli::FetchCluster(client);
    const cli::Json partitions =
        now ? now->value("partitions", cli::Json::array()) : cli::Json::array();
    if (now && now->value("id", "") == cluster && !partitions.empty() &&
        partitions.front().value("leader", 0) != 0) {
      return Ok();
    }
  } while (retry.Pause());
  return Error(Code::kUnavailable,
               "the recovery was begun, but the node does not serve again. Its log has the reason");
}

// How far the survivors have compared the result with the plan.
struct Comparison {
  std::uint64_t unchecked = 0;
  std::vector<NodeId> silent{};
  std::vector<std::string> differences{};
};

Comparison AskForComparison(cli::ApiClient& client, const RecoveryPlan& plan) {
  const Result<cli::Json> answer = cli::Ask(client, "GET", "/api/v1/cluster/recovery/result");
  const cli::Json nodes = answer ? answer->value("nodes", cli::Json::array()) : cli::Json::array();
  Comparison comparison;
  for (const ListedNode& survivor : plan.survivors) {
    const auto report = std::find_if(nodes.begin(), nodes.end(), [&survivor](const cli::Json& one) {
      return one.value("id", std::uint64_t{0}) == survivor.node.value && one.contains("unchecked");
    });
    if (report == nodes.end()) {
      comparison.silent.push_back(survivor.node);
      continue;
    }
    comparison.unchecked += report->value("unchecked", std::uint64_t{0});
    for (const cli::Json& one : report->value("differences", cli::Json::array())) {
      comparison.differences.push_back(one.value("repository", "") + " " + one.value("what", ""));
    }
  }
  return comparison;
}

// Waits as long as the survivors make progress.
Status CompareWithPlan(cli::ApiClient& client, const RecoveryPlan& plan) {
  constexpr int kAsksWithoutProgressMax = 150;
  Comparison now = AskForComparison(client, plan);
  for (int asks = 0;
       (now.unchecked > 0 || !now.silent.empty()) && asks < kAsksWithoutProgressMax;) {
    env::Sleep(std::chrono::milliseconds(200));
    const Comparison before = std::exchange(now, AskForComparison(client, plan));
    asks = now.unchecked < before.unchecked && now.silent == before.silent ? 0 : asks + 1;
  }
  for (const std::string& difference : now.differences) {
    cli::Print("{}\n", difference);
  }
  if (!now.differences.empty()) {
    return Error(Code::kCorruption,
                 "the result of the recovery differs from its plan. Keep all data directories, and "
                 "see `quorate cluster status`");
  }
  if (now.unchecked > 0 || !now.silent.empty()) {
    return Error(
        Code::kUnavailable,
        fmt::format(
            "the survivors run as a new cluster, but the result is not compared with all of "
            "the plan yet. Repositories that do not answer: {}. Nodes that do not answer: "
            "{}. Do not recover again. Keep all data directories until `quorate cluster "
            "health --wait` succeeds",
            now.unchecked, ListNodeIds(now.silent)));
  }
  cli::Print("The result agrees with the plan.\n");
  return Ok();
}

Result<NodeSummary> SummarizeStopped(StoppedNode& node, const std::string& data) {
  env::PosixFileSystem files;
  NodeSummary summary = QUORATE_TRY(cluster::Summarize(node.store(), node.logs()));
  QUORATE_TRY(cluster::NoteDamagedReplicas(node.store(), node.logs(), files, data, summary));
  return summary;
}

}  // namespace

Status RecoverCluster(cli::ApiClient& client, const RecoverArguments& arguments) {
  constexpr const char* kPath = "/api/v1/cluster/recovery";
  const cli::Json answer = QUORATE_TRY(cli::Ask(client, "GET", kPath));
  Survivors survivors;
  for (const cli::Json& summary : answer.value("summaries", cli::Json::array())) {
    QUORATE_TRY(survivors.Add(summary.dump()));
  }
  const bool yes = arguments.yes;
  const bool has_terminal = ::isatty(STDIN_FILENO) != 0;
  const RecoveryPlan plan =
      QUORATE_TRY(PlanWithChoices(survivors, arguments, !yes && has_terminal));
  if (!yes && !has_terminal) {
    return Error(Code::kInvalidArgument,
                 "nothing was changed: without a terminal, only --yes confirms");
  }
  if (!yes && !Confirm()) {
    return Error(Code::kCancelled, "nothing was changed");
  }
  cli::Json request = {{"survivors", cli::Json::array()}};
  for (const ListedNode& survivor : plan.survivors) {
    request["survivors"].push_back(survivor.node.value);
  }
  for (const cluster::HistoryChoice& choice : survivors.choices()) {
    request["histories"].push_back(choice.ToString());
  }
  const cli::Json begun = QUORATE_TRY(cli::Ask(client, "POST", kPath, request.dump()));
  cli::Print("\nThe survivors restart as a new cluster.\n");
  std::fflush(stdout);
  QUORATE_TRY(WaitUntilRecovered(client, begun.value("id", "")));
  QUORATE_TRY(plan.uncompared.empty() ? CompareWithPlan(client, plan) : Ok());
  cli::Print("The cluster is recovered. This node serves again.\n");
  return Ok();
}

Status FinishRecovery(const std::string& data, bool accept_damaged_wal, env::Logger& logger) {
  env::PosixFileSystem files;
  const auto recovery = QUORATE_TRY(cluster::LoadRecovery(data, files));
  if (!recovery || !recovery->decided) {  // The running node finds out what became of it.
    return Ok();
  }
  {
    StoppedNode node;
    QUORATE_TRY(node.Open(data, {.accept_damaged_wal = accept_damaged_wal}));
    QUORATE_TRY(cluster::FinishRecovery(recovery->survivors, node.store(), node.logs(), logger));
  }
  return cluster::RemoveRecovery(data, files);
}

Status RecoverSummary(const RecoverArguments& arguments) {
  QUORATE_TRY(BecomeOwnerOf(arguments.data));
  StoppedNode node;
  QUORATE_TRY(node.Open(arguments.data, {.read_only = true}));
  fmt::print("{}\n", cluster::EncodeSummary(QUORATE_TRY(SummarizeStopped(node, arguments.data))));
  return Ok();
}

Status RecoverPlan(const RecoverArguments& arguments) {
  Survivors survivors = QUORATE_TRY(ReadSurvivors(arguments));
  PrintRecoveryPlan(QUORATE_TRY(survivors.Plan()));
  return Ok();
}

Status RecoverApply(const RecoverArguments& arguments) {
  Survivors survivors = QUORATE_TRY(ReadSurvivors(arguments));
  QUORATE_TRY(BecomeOwnerOf(arguments.data));  // Only now: the summaries may be root's.
  StoppedNode node;
  QUORATE_TRY(node.Open(arguments.data, {}));
  const NodeSummary now = QUORATE_TRY(SummarizeStopped(node, arguments.data));
  if (now.cluster == survivors.cluster()) {
    cli::Print("node {} is recovered already\n", now.node.value);
    return Ok();
  }
  const NodeSummary* const given = survivors.Find(now.node);
  if (given == nullptr) {
    return Error(Code::kInvalidArgument,
                 fmt::format("no summary is that of node {}, whose data this is", now.node.value));
  }
  if (given->cluster != now.cluster) {
    return Error(
        Code::kConflict,
        fmt::format("node {} belongs to another cluster than its summary. If it is "
                    "recovered already, that was with other summaries or another --history",
                    now.node.value));
  }
  if (cluster::EncodeSummary(*given) != cluster::EncodeSummary(now)) {
    return Error(Code::kConflict, fmt::format("node {} has run since its summary was made. Create "
                                              "all summaries again, while all nodes are stopped",
                                              now.node.value));
  }
  const RecoveryPlan plan = QUORATE_TRY(PlanWithChoices(survivors, arguments, !arguments.yes));
  if (!arguments.yes && !Confirm()) {
    return Error(Code::kCancelled, "nothing was changed");
  }
  QUORATE_TRY(cluster::Recover(plan, survivors.cluster(), node.store(), node.logs()));
  cli::Print("node {} is recovered. Start it when all survivors are.\n", now.node.value);
  std::string options;
  for (const cluster::HistoryChoice& choice : survivors.choices()) {
    options += " --history " + choice.ToString();
  }
  if (!plan.forks.empty()) {
    cli::Print("Each survivor needs the same choice:{}\n", options);
  }
  return Ok();
}

}  // namespace quorate::server
