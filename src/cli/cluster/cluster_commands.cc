#include "cli/cluster/cluster_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "cli/cluster/cluster_room.h"
#include "cli/cluster/fetch_status.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "env/wait.h"

namespace quorate::cli {
namespace {

// So often in a row a status says that a move does not continue. A node may lag for a moment, or restart.
constexpr int kStoppedMax = 15;

// A status in which this partition has an item of its own, unless it was deleted.
Result<Json> FetchClusterWith(ApiClient& client, std::uint64_t partition) {
  Json status = QUORATE_TRY(FetchCluster(client));
  if (!ListsAllPartitions(status)) {
    const Json page = QUORATE_TRY(
        Ask(client, "GET", fmt::format("/api/v1/cluster?after={}&limit=1", partition - 1)));
    status["partitions"] = MemberOf(page, "partitions");
  }
  return status;
}

bool Leads(const Json& status, std::uint64_t partition, std::uint64_t node) {
  const Json& partitions = MemberOf(status, "partitions");
  return std::any_of(partitions.begin(), partitions.end(), [&](const Json& one) {
    return MemberOf(one, "id") == partition && MemberOf(one, "leader") == node;
  });
}

std::string NodePath(std::uint64_t node) {
  return "/api/v1/cluster/nodes/" + std::to_string(node);
}

Status CheckStillDrained(ApiClient& client, std::uint64_t node) {
  const Json status = QUORATE_TRY(FetchCluster(client));
  const Json* const listed = FindNode(status, node);
  if (listed != nullptr && !listed->value("drained", true) && !listed->value("leaving", true)) {
    return Error(Code::kCancelled, fmt::format("the drain of node {} was cancelled", node));
  }
  return Ok();
}

enum class Emptying : std::uint8_t { kDrain, kReplacement };

// Returns when it has no replica left, or keeps those that have no other place, and leads nothing.
Result<Json> WaitUntilEmpty(ApiClient& client, std::uint64_t node, Emptying emptying) {
  constexpr int kPollsPerCheck = 10;
  for (int polls = 1;; ++polls) {
    Json load = QUORATE_TRY(Ask(client, "GET", NodePath(node)));
    const bool stay = !load.value("replicas_can_move", false);
    if (load.value("leads", 0) == 0 && (stay || load.value("replicas", 0) == 0)) {
      return load;
    }
    if (emptying == Emptying::kDrain && polls % kPollsPerCheck == 0) {
      QUORATE_TRY(CheckStillDrained(client, node));
    }
    env::Sleep(std::chrono::milliseconds(500));
  }
}

void WarnOfFewNodes(const Json& status, std::uint64_t leaving) {
  if (const Json* const node = FindNode(status, leaving);
      node != nullptr && node->value("read_replica", false)) {
    return;
  }
  const auto stays = [leaving](const Json& one) {
    return one.value("id", std::uint64_t{0}) != leaving && !one.value("leaving", false) &&
           !one.value("read_replica", false);
  };
  const auto remaining = std::ranges::count_if(status.value("nodes", Json::array()), stays);
  if (remaining < 3) {
    Print(
        "fewer than three nodes remain: one disk will acknowledge pushes, and its node must not "
        "fail\n");
  } else if (std::cmp_less(remaining, NumberOf(status, "replicas"))) {
    Print("fewer than {} nodes remain: repositories will survive the failure of only one\n",
          NumberOf(status, "replicas"));
  }
}

// A node that does not answer must still be removable.
void WarnOfSetAside(ApiClient& client, std::uint64_t leaving) {
  const Result<Json> result = Ask(client, "GET", "/api/v1/cluster/recovery/result");
  const Json* const node = result ? FindNode(*result, leaving) : nullptr;
  const Json set_aside = node != nullptr ? node->value("set_aside", Json()) : Json();
  if (set_aside.empty()) {
    return;
  }
  Print(
      "node {} has set aside data that does not move, and may be the only copy. Keep its data "
      "directory until you have what you need:\n",
      leaving);
  for (const Json& one : set_aside) {
    const std::string path = one.value("path", "");
    Print("  {}{}\n", Text(one, "repository"), path.empty() ? "" : " in " + path);
  }
}

// "a, b, c and 7 more: ", or nothing.
std::string NameWaiting(const Json& repositories) {
  constexpr std::size_t kNamedMax = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(repositories.size(), kNamedMax); ++i) {
    text += (i == 0 ? "" : ", ") + repositories[i].get<std::string>();
  }
  if (repositories.size() > kNamedMax) {
    text += fmt::format(" and {} more", repositories.size() - kNamedMax);
  }
  return text.empty() ? text : text + ": ";
}

// The removal continues whether or not its reasons can be read.
std::vector<std::string> FetchWaits(ApiClient& client, std::uint64_t node) {
  const Result<Json> load = Ask(client, "GET", NodePath(node));
  if (!load && load.error().code() != Code::kNotFound) {
    return {"the reasons are unknown: " + load.error().message()};
  }
  return load ? DescribeWaits(*load) : std::vector<std::string>();
}

// Prints nothing if it would repeat the lines in `reported`.
void ReportRemoval(ApiClient& client, const Json& status, std::uint64_t node,
                   std::vector<std::string>& reported) {
  std::vector<std::string> lines = {DescribeRemoval(status, node)};
  for (const std::string& wait : FetchWaits(client, node)) {
    lines.push_back("  " + wait);
  }
  if (std::exchange(reported, lines) != lines) {
    for (const std::string& line : lines) {
      Print("{}\n", line);
    }
  }
}

// Waits until `expected` nodes have joined and all of them vote, or for 30 seconds. Returns the number of nodes.
std::size_t AwaitFormedCluster(ApiClient& client, std::size_t expected) {
  env::Retry retry({.pause = std::chrono::milliseconds(100), .timeout = std::chrono::seconds(30)});
  std::size_t nodes = 0;
  for (bool formed = false; !formed && retry.Pause();) {
    const Result<Json> status = FetchCluster(client, {.health = true});
    if (status) {
      nodes = status->value("nodes", Json::array()).size();
      formed = nodes >= expected && MemberOf(MemberOf(*status, "health"), "healthy") == true;
    }
  }
  return nodes;
}

}  // namespace

Status ClusterInit(ApiClient& client) {
  const Json answer = QUORATE_TRY(Ask(client, "POST", "/api/v1/cluster/init"));
  const std::size_t expected = answer.value("nodes", std::size_t{0});
  if (expected == 0) {
    // A node that is still joining that cluster would refuse the next command.
    if (const Result<Json> status = FetchCluster(client);
        !status && status.error().code() == Code::kUnavailable) {
      AwaitFormedCluster(client, 1);
    }
    Print("the cluster exists already\n");
    return Ok();
  }
  // Otherwise the next command would meet a cluster of one, or nodes that do not vote yet.
  const std::size_t nodes = AwaitFormedCluster(client, expected);
  if (nodes < expected) {
    return Error(Code::kUnavailable,
                 fmt::format("founded the cluster, but only {} of {} nodes are in it so far: see "
                             "their logs, and check that their `join` names this node",
                             nodes, expected));
  }
  Print("founded the cluster; nodes: {}\n", nodes);
  return Ok();
}

Status ClusterFinalize(ApiClient& client) {
  const Json done = QUORATE_TRY(Ask(client, "POST", "/api/v1/cluster/finalize"));
  const std::string version = Text(done, "version");
  if (Text(done, "before") == version) {
    fmt::print("the cluster version is {} already\n", version);
  } else {
    fmt::print("the cluster version is {} now; earlier releases are refused\n", version);
  }
  return Ok();
}

std::string DescribeRemoval(const Json& status, std::uint64_t node) {
  std::size_t held = 0;
  std::string stuck;
  for (const Json& partition : status.value("partitions", Json::array())) {
    const auto has_node = [&](const char* list) {
      return std::ranges::count(partition.value(list, Json::array()), Json(node)) > 0;
    };
    if (has_node("voters") || has_node("learners")) {
      held += CountOf(partition);
      if (stuck.empty() && !partition.value("available", true)) {
        stuck = fmt::format("; partition {} has no majority", Text(partition, "id"));
      }
    }
  }
  for (const Json& other : status.value("nodes", Json::array())) {
    if (!other.value("alive", false)) {
      stuck += fmt::format("; node {} cannot be reached", Text(other, "id"));
    }
    for (const Json& damaged : other.value("damaged_partitions", Json())) {
      stuck +=
          fmt::format("; partition {} is damaged on node {}", damaged.dump(), Text(other, "id"));
    }
  }
  if (held == 0) {
    return fmt::format("node {} has no replica left, and is not marked as removed yet{}", node,
                       stuck);
  }
  return fmt::format(
      "node {} is still a member of {} partitions{}. `quorate cluster remove-node {} --undo` keeps "
      "it",
      node, held, stuck, node);
}

std::vector<std::string> DescribeWaits(const Json& load) {
  constexpr std::size_t kLinesMax = 20;
  const Json waits = load.value("waits_for", Json::array());
  std::vector<std::string> lines;
  lines.reserve(kLinesMax + 1);
  for (std::size_t i = 0; i < std::min(waits.size(), kLinesMax); ++i) {
    lines.push_back(NameWaiting(waits[i].value("repositories", Json::array())) +
                    Text(waits[i], "reason"));
  }
  if (waits.size() > kLinesMax) {
    lines.push_back(fmt::format("and {} more reasons", waits.size() - kLinesMax));
  }
  return lines;
}

Status ClusterRemoveNode(ApiClient& client, std::uint64_t node) {
  constexpr int kPollsBeforeReport = 6;
  constexpr int kPollsPerReport = 20;
  WarnOfSetAside(client, node);  // A removed node answers no more.
  WarnOfRoom(client, {.without = node});
  QUORATE_TRY(client.Request("DELETE", NodePath(node), ""));
  Json status = QUORATE_TRY(FetchCluster(client));
  std::vector<std::string> reported;
  for (int polls = 0; FindNode(status, node) != nullptr; ++polls) {
    if (polls == 0) {
      Print("node {} leaves; its replicas {}\n", node,
            FindNode(status, node)->value("read_replica", false) ? "are deleted"
                                                                 : "move to other nodes");
      WarnOfFewNodes(status, node);
    } else if (polls % kPollsPerReport == 0 && !FindNode(status, node)->value("leaving", true)) {
      return Error(Code::kCancelled, fmt::format("the removal of node {} was cancelled", node));
    } else if (polls % kPollsPerReport == kPollsBeforeReport) {
      ReportRemoval(client, status, node, reported);
    }
    std::fflush(stdout);
    env::Sleep(std::chrono::milliseconds(500));
    status = QUORATE_TRY(FetchCluster(client));
  }
  Print("node {} is removed\n", node);
  return Ok();
}

Status ClusterKeepNode(ApiClient& client, std::uint64_t node) {
  QUORATE_TRY(client.Request("POST", NodePath(node) + "/keep", ""));
  Print("node {} stays in the cluster\n", node);
  return Ok();
}

Status ClusterDrain(ApiClient& client, std::uint64_t node) {
  QUORATE_TRY(client.Request("POST", NodePath(node) + "/drain", ""));
  const Json load = QUORATE_TRY(WaitUntilEmpty(client, node, Emptying::kDrain));
  if (load.value("replicas", 0) > 0) {
    Print(
        "node {} leads no partition. Its replicas stay unless another node is free to take them\n",
        node);
    const Json status = QUORATE_TRY(FetchCluster(client, {.health = true}));
    if (const std::string name = QUORATE_TRY(ReadNeededBy(status, node)); !name.empty()) {
      return Error(Code::kUnavailable,
                   fmt::format("do not stop node {} yet: {} would have no majority", node, name));
    }
  } else {
    Print("node {} is drained\n", node);
  }
  return Ok();
}

Status ClusterEndDrain(ApiClient& client, std::uint64_t node) {
  QUORATE_TRY(client.Request("DELETE", NodePath(node) + "/drain", ""));
  Print("node {} may have replicas and lead again\n", node);
  return Ok();
}

Status ClusterDiscard(ApiClient& client, std::uint64_t node) {
  const Json answer = QUORATE_TRY(Ask(client, "POST", NodePath(node) + "/discard"));
  Print("former replicas that node {} deletes: {}\n", node, Text(answer, "replicas"));
  if (answer.value("replicas", 0) > 0) {
    Print("their LFS files go with them, also those that the cluster lacks\n");
  }
  return Ok();
}

Status ClusterReplace(ApiClient& client, std::uint64_t node) {
  QUORATE_TRY(client.Request("POST", NodePath(node) + "/replace", ""));
  // Replicas stay while too few other nodes run, which may last only for a moment.
  for (int stopped = 0;; ++stopped) {
    const int left =
        QUORATE_TRY(WaitUntilEmpty(client, node, Emptying::kReplacement)).value("replicas", 0);
    if (left == 0) {
      break;
    }
    if (stopped == kStoppedMax) {
      return Error(Code::kUnavailable,
                   fmt::format("node {} still has {} replicas, because too few other nodes "
                               "can take them. They move as soon as enough can",
                               node, left));
    }
    env::Sleep(std::chrono::seconds(1));
  }
  Print("other nodes have the replicas of node {}\n", node);
  return Ok();
}

Result<bool> HasMoved(const Json& status, const OrderedReplica& order) {
  const Json partitions = status.value("partitions", Json::array());
  const auto partition = std::ranges::find_if(
      partitions, [&order](const Json& one) { return NumberOf(one, "id") == order.partition; });
  if (partition == partitions.end()) {
    return true;  // It was deleted.
  }
  const Json voters = partition->value("voters", Json::array());
  if (std::ranges::count(voters, Json(order.to)) > 0 &&
      std::ranges::count(voters, Json(order.from)) == 0) {
    return true;
  }
  const Json* const node = FindNode(status, order.to);
  if (node == nullptr || !node->value("alive", false)) {
    return Error(Code::kUnavailable,
                 fmt::format("node {} cannot be reached. The replica of partition {} moves if the "
                             "node is back within a day of the command",
                             order.to, order.partition));
  }
  if (partition->value("move", Json()) != Json({{"from", order.from}, {"to", order.to}})) {
    return Error(
        Code::kConflict,
        fmt::format("the replica of partition {} does not move from node {} to node {} any "
                    "more: a later command replaced this one, node {} lost the replica "
                    "otherwise, or a day has passed",
                    order.partition, order.from, order.to, order.from));
  }
  return false;
}

Status ClusterMoveReplica(ApiClient& client, std::uint64_t partition, std::uint64_t from,
                          std::uint64_t to) {
  const Json request = {{"partition", partition}, {"from", from}, {"to", to}};
  QUORATE_TRY(client.Request("POST", "/api/v1/cluster/move", request.dump()));
  int stopped = 0;
  for (;;) {
    const Result<bool> moved = HasMoved(QUORATE_TRY(FetchClusterWith(client, partition)),
                                        {.partition = partition, .from = from, .to = to});
    if (moved && *moved) {
      break;
    }
    stopped = moved ? 0 : stopped + 1;
    if (stopped == kStoppedMax) {
      return moved.error();
    }
    env::Sleep(std::chrono::seconds(1));
  }
  Print("node {} has the replica of partition {} that node {} had\n", to, partition, from);
  return Ok();
}

Status ClusterTransferLeader(ApiClient& client, std::uint64_t partition, std::uint64_t node) {
  const Json request = {{"partition", partition}, {"node", node}};
  constexpr int kPollsPerRequest = 20;
  const auto ask = [&] { return client.Request("POST", "/api/v1/cluster/leader", request.dump()); };
  QUORATE_TRY(ask());
  env::Retry retry({.pause = std::chrono::milliseconds(100), .timeout = std::chrono::seconds(15)});
  for (int polls = 1; !Leads(QUORATE_TRY(FetchClusterWith(client, partition)), partition, node);
       ++polls) {
    if (!retry.Pause()) {
      return Error(
          Code::kUnavailable,
          fmt::format("node {} does not lead partition {}. It may be down, behind, drained "
                      "or unfit to lead: see `quorate cluster status`",
                      node, partition));
    }
    if (polls % kPollsPerRequest == 0) {
      static_cast<void>(ask());  // The leader gives a transfer up if its target is behind.
    }
  }
  Print("node {} takes over partition {}\n", node, partition);
  return Ok();
}

}  // namespace quorate::cli
