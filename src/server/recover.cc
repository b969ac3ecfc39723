#include "server/recover.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iostream>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "cli/answers.h"
#include "cli/terminal.h"
#include "cluster/disk/data_directory.h"
#include "cluster/recovery/recovery.h"
#include "cluster/recovery/recovery_file.h"
#include "env/posix/file_system.h"
#include "env/posix/spdlog_logger.h"
#include "env/wait.h"
#include "kv/rocksdb_store.h"
#include "log/log_store.h"
#include "server/private_directory.h"
#include "server/stopped_node.h"

namespace quorate::server {
namespace {

using cluster::ListedNode;
using cluster::NodeSummary;
using cluster::RecoveryPlan;
using cluster::Survivors;

Result<Survivors> ReadSummaries(const std::vector<std::string>& paths) {
  env::PosixFileSystem files;
  Survivors survivors;
  for (const std::string& path : paths) {
    if (const Status added = survivors.Add(QUORATE_TRY(files.ReadFile(path))); !added) {
      return Error(added.error().code(), path + " " + added.error().message());
    }
  }
  return survivors;
}

std::string List(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes) {
    text += fmt::format("{}{}", text.empty() ? "" : ", ", node.value);
  }
  return text.empty() ? "none" : text;
}

std::string NameOf(const RecoveryPlan::Group& group) {
  if (group.partition == kMetaPartition) {
    return "(directory of repositories)";
  }
  return group.repository.empty()
             ? fmt::format("(partition {}, created or deleted last)", group.partition.value)
             : group.repository;
}

std::string_view DescribeLoss(const RecoveryPlan::Group& group) {
  if (group.complete) {
    return "none";
  }
  return group.last.lsn <= kBootstrapPosition.lsn ? "all its content" : "recent pushes may be lost";
}

void Print(const RecoveryPlan& plan) {
  std::vector<NodeId> survivors;
  for (const ListedNode& survivor : plan.survivors) {
    survivors.push_back(survivor.node);
  }
  cli::Print("{:>6}  {:>10}  {:<26} {}\n", "NODE", "LAST ENTRY", "LOSS", "REPOSITORY");
  std::size_t lost = 0;
  std::size_t uncertain = 0;
  std::size_t untouched = 0;
  for (const RecoveryPlan::Group& group : plan.groups) {
    const std::string name = NameOf(group);
    if (group.from == NodeId{}) {
      ++lost;
      cli::Print("{:>6}  {:>10}  {:<26} {}\n", "-", "-", "everything", name);
      continue;
    }
    uncertain += group.complete ? 0 : 1;
    untouched += group.untouched ? 1 : 0;
    cli::Print("{:>6}  {:>10}  {:<26} {}\n", group.from.value, group.last.lsn.value,
               DescribeLoss(group), name);
  }
  cli::Print("\nSurvivors: node {}. Given up for good: node {}.\n", List(survivors),
             List(plan.abandoned));
  if (std::ranges::all_of(plan.survivors, &ListedNode::read_replica)) {
    cli::Print("Only read replicas survive. They become full nodes, which vote and lead.\n");
  }
  if (untouched > 0) {
    // The catalog is never untouched.
    const auto repositories = std::ranges::count_if(
        plan.groups, [](const auto& group) { return group.partition != kMetaPartition; });
    cli::Print(
        "{} of {} repositories have a majority among the survivors, and keep their replicas.\n",
        untouched, repositories);
  }
  if (uncertain > 0) {
    cli::Print("{} of {} may lack their last changes, if only lost nodes had them.\n", uncertain,
               plan.groups.size());
  }
  if (lost > 0) {
    cli::Print("{} repositories have no usable copy on any survivor and are lost.\n", lost);
  }
}

// Only "yes" continues. Without a terminal, the end of the input is a no.
bool Confirm() {
  cli::Print(
      "\nThis cannot be undone. Nodes that are given up must never be started again with their "
      "data.\nType yes to continue: ");
  std::fflush(stdout);
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "yes";
}

// Until it is part of the new cluster, and that has a leader.
Status WaitUntilRecovered(cli::ApiClient& client, const std::string& cluster) {
  env::Retry retry({.pause = std::chrono::milliseconds(200), .timeout = std::chrono::minutes(10)});
  do {
    const Result<cli::Json> now = cli::Ask(client, "GET", "/api/v1/cluster");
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

Result<NodeSummary> SummarizeStopped(StoppedNode& node, const std::string& data) {
  env::PosixFileSystem files;
  NodeSummary summary = QUORATE_TRY(cluster::Summarize(node.store(), node.logs()));
  QUORATE_TRY(cluster::NoteLostFiles(node.store(), node.logs(), files, data, summary));
  return summary;
}

}  // namespace

Status RecoverCluster(cli::ApiClient& client, bool yes) {
  constexpr const char* kPath = "/api/v1/cluster/recovery";
  Result<cli::Json> asked = cli::Ask(client, "GET", kPath);
  if (!asked && asked.error().code() == Code::kNotFound) {
    return Error(
        Code::kNotFound,
        "the release of this node cannot recover while it runs. Stop all survivors, and use "
        "`quorate recover summary`, `plan` and `apply`");
  }
  const cli::Json answer = QUORATE_TRY(std::move(asked));
  Survivors survivors;
  for (const cli::Json& summary : answer.value("summaries", cli::Json::array())) {
    QUORATE_TRY(survivors.Add(summary.dump()));
  }
  const RecoveryPlan plan = QUORATE_TRY(cluster::PlanRecovery(survivors.nodes()));
  Print(plan);
  if (!yes && ::isatty(STDIN_FILENO) == 0) {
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
  const cli::Json begun = QUORATE_TRY(cli::Ask(client, "POST", kPath, request.dump()));
  cli::Print("\nThe survivors restart as a new cluster.\n");
  std::fflush(stdout);
  QUORATE_TRY(WaitUntilRecovered(client, begun.value("id", "")));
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
  const Survivors survivors = QUORATE_TRY(ReadSummaries(arguments.summaries));
  Print(QUORATE_TRY(cluster::PlanRecovery(survivors.nodes())));
  return Ok();
}

Status RecoverApply(const RecoverArguments& arguments) {
  const Survivors survivors = QUORATE_TRY(ReadSummaries(arguments.summaries));
  const RecoveryPlan plan = QUORATE_TRY(cluster::PlanRecovery(survivors.nodes()));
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
  if (cluster::EncodeSummary(*given) != cluster::EncodeSummary(now)) {
    return Error(Code::kConflict, fmt::format("node {} has run since its summary was made. Create "
                                              "all summaries again, while all nodes are stopped",
                                              now.node.value));
  }
  Print(plan);
  if (!arguments.yes && !Confirm()) {
    return Error(Code::kCancelled, "nothing was changed");
  }
  QUORATE_TRY(cluster::Recover(plan, survivors.cluster(), node.store(), node.logs()));
  cli::Print("node {} is recovered. Start it when all survivors are.\n", now.node.value);
  return Ok();
}

}  // namespace quorate::server
