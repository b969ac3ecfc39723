#include "cli/cluster_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "cli/answers.h"
#include "cli/terminal.h"

namespace quorate::cli {
namespace {

constexpr std::uint64_t kArchivedSeconds = 15;  // Changes arrive in pieces.
// So often in a row a status says that a move does not go on. A node may lag for a moment, or restart.
constexpr int kStoppedMax = 15;

std::string Gibibytes(const Json& node, const char* field) {
  const auto found = node.find(field);
  const bool known = found != node.end() && found->is_number_unsigned();
  constexpr double kGibibyte = 1 << 30;
  return known ? fmt::format("{:.1f} GiB", found->get<double>() / kGibibyte) : "-";
}

// "3:15": the replica on node 3 lacks 15 entries.
std::string Behind(const Json& partition) {
  std::string text;
  for (const Json& replica : partition.value("replicas", Json::array())) {
    const auto behind = replica.find("behind");
    if (behind != replica.end() && behind->is_number_unsigned() && *behind > 0) {
      text += (text.empty() ? "" : ",") + Text(replica, "node") + ":" + behind->dump();
    }
  }
  return text.empty() ? "-" : text;
}

void PrintNodes(const Json& nodes) {
  Print("{:>6}  {:<24} {:<24} {:<6} {:<10} {}\n", "NODE", "HTTP", "PEER", "ALIVE", "SPARE",
        "STATE");
  for (const Json& node : nodes) {
    const std::string_view state = node.value("leaving", false)   ? "leaves"
                                   : node.value("drained", false) ? "drained"
                                                                  : "member";
    Print("{:>6}  {:<24} {:<24} {:<6} {:<10} {}\n", Text(node, "id"), Text(node, "http"),
          Text(node, "peer"), Text(node, "alive"), Gibibytes(node, "spare_bytes"), state);
  }
}

void PrintPartitions(const Json& partitions) {
  Print("\n{:>9}  {:>6}  {:<10} {:<10} {:>10}  {:<10} {:<6} {}\n", "PARTITION", "LEADER", "VOTERS",
        "LEARNERS", "APPLIED", "BEHIND", "FENCED", "REPOSITORIES");
  for (const Json& partition : partitions) {
    Print("{:>9}  {:>6}  {:<10} {:<10} {:>10}  {:<10} {:<6} {}\n", Text(partition, "id"),
          Text(partition, "leader"), List(partition, "voters"), List(partition, "learners"),
          Text(partition, "applied"), Behind(partition), Text(partition, "fenced"),
          List(partition, "repositories"));
  }
}

void PrintCopies(const Json& partitions) {
  for (const Json& partition : partitions) {
    for (const Json& replica : partition.value("replicas", Json::array())) {
      if (const auto copy = replica.find("copy"); copy != replica.end()) {
        Print("\ncopying partition {} from node {} to node {}: {} of {} MiB\n",
              Text(partition, "id"), Text(*copy, "from"), Text(replica, "node"),
              copy->value("bytes_done", std::uint64_t{0}) >> 20,
              copy->value("bytes", std::uint64_t{0}) >> 20);
      }
    }
  }
}

void PrintShortage(const Json& partitions) {
  const auto is_short = [](const Json& partition) {
    return partition.value("replicas_missing", 0) > 0;
  };
  if (const auto count = std::ranges::count_if(partitions, is_short); count > 0) {
    Print("\n{} of {} partitions are short of replicas.\n", count, partitions.size());
  }
}

Result<Json> FetchCluster(ApiClient& client) {
  return Ask(client, "GET", "/api/v1/cluster");
}

// Returns when it has no replica left, or keeps those that have no other place, and leads nothing.
Result<Json> WaitUntilEmpty(ApiClient& client, const std::string& path) {
  for (;;) {
    Json load = QUORATE_TRY(Ask(client, "GET", path));
    const bool stay = !load.value("replicas_can_move", false);
    if (load.value("leads", 0) == 0 && (stay || load.value("replicas", 0) == 0)) {
      return load;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

std::string NodePath(std::uint64_t node) {
  return "/api/v1/cluster/nodes/" + std::to_string(node);
}

// Null if the answer to GET /api/v1/cluster does not list it.
const Json* FindNode(const Json& status, std::uint64_t node) {
  const auto nodes = status.find("nodes");
  if (nodes == status.end()) {
    return nullptr;
  }
  const auto found = std::ranges::find_if(
      *nodes, [node](const Json& one) { return one.value("id", std::uint64_t{0}) == node; });
  return found == nodes->end() ? nullptr : &*found;
}

void WarnOfFewNodes(const Json& status, std::uint64_t leaving) {
  const auto stays = [leaving](const Json& one) {
    return one.value("id", std::uint64_t{0}) != leaving && !one.value("leaving", false);
  };
  if (std::ranges::count_if(status.value("nodes", Json::array()), stays) < 3) {
    Print(
        "fewer than three nodes remain: one disk will acknowledge pushes, and its node must not "
        "fail\n");
  }
}

void PrintEvents(const Json& nodes) {
  const char* gap = "\n";
  for (const Json& node : nodes) {
    for (const Json& event : node.value("events", Json::array())) {
      fmt::print("{}", std::exchange(gap, ""));
      Print("{}  Node {} {}.\n", EventTime(event), Text(node, "id"), Text(event, "what"));
    }
  }
}

}  // namespace

std::string DescribeVersion(const Json& status) {
  std::string text = fmt::format("Cluster version {}.", Text(status, "version"));
  const auto rise = status.find("version_rise");  // Earlier releases do not have it.
  if (rise == status.end() || !rise->is_object()) {
    return text + "\n";
  }
  const std::string to = Text(*rise, "to");
  const Json held_back_by = rise->value("held_back_by", Json::array());
  if (held_back_by.empty()) {
    text += fmt::format(
        " It rises to {} at {} UTC, or with `quorate cluster finalize`. Until then the nodes can "
        "go "
        "back to the former release.\n",
        to, EventTime(*rise));
  } else {
    text += fmt::format(
        " It rises to {} three days after the last node was upgraded, if all nodes run.\n", to);
  }
  for (const Json& behind : held_back_by) {
    text += fmt::format("Node {} {}.\n", Text(behind, "node"), Text(behind, "reason"));
  }
  text += fmt::format("These protections wait for version {}:\n", to);
  for (const Json& protection : rise->value("waiting", Json::array())) {
    text += fmt::format("  {}\n", protection.get<std::string>());
  }
  return text;
}

std::string DescribeScrubbing(const Json& status, std::chrono::system_clock::time_point now) {
  constexpr const char* kSince = "scrubbed_since_unix_micros";
  std::chrono::hours oldest(0);
  for (const Json& node : status.value("nodes", Json::array())) {
    if (!node.contains(kSince)) {
      return "";
    }
    if (!node.at(kSince).is_number()) {
      return fmt::format(
          "\nThe age of the oldest check of packs is unknown: node {} has not reported a complete "
          "one.\n",
          Text(node, "id"));
    }
    const std::chrono::microseconds since(node.at(kSince).get<std::int64_t>());
    oldest =
        std::max(oldest, std::chrono::ceil<std::chrono::hours>(now.time_since_epoch() - since));
  }
  return fmt::format("\nAll packs were checked within the last {}.\n",
                     oldest.count() > 1 ? fmt::format("{} hours", oldest.count()) : "hour");
}

Status ClusterStatus(ApiClient& client, bool json) {
  const Json document = QUORATE_TRY(FetchCluster(client));
  if (json) {
    PrintJson(document);
    return Ok();
  }
  const Json partitions = document.value("partitions", Json::array());
  PrintNodes(document.value("nodes", Json::array()));
  PrintPartitions(partitions);
  PrintCopies(partitions);
  PrintShortage(partitions);
  PrintEvents(document.value("nodes", Json::array()));
  fmt::print("{}", DescribeScrubbing(document, std::chrono::system_clock::now()));
  if (const auto archive = document.find("archive"); archive != document.end()) {
    Print("\n{}\n", DescribeArchive(*archive));
  }
  fmt::print("\n{}", DescribeVersion(document));
  for (const Json& advice : document.value("advice", Json::array())) {
    Print("\n{}\n", advice.get<std::string>());
  }
  return Ok();
}

Status ClusterInit(ApiClient& client) {
  const Result<Json> answer = Ask(client, "POST", "/api/v1/cluster/init");
  if (!answer && answer.error().code() == Code::kNotFound) {
    return Error(Code::kUnavailable, "the node runs an earlier release, and has a cluster already");
  }
  const std::size_t expected = QUORATE_TRY(answer).value("nodes", std::size_t{0});
  if (expected == 0) {
    Print("the cluster exists already\n");
    return Ok();
  }
  // Otherwise a `cluster health` that follows would find a healthy cluster of one.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  std::size_t nodes = 0;
  while (nodes < expected && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    const Result<Json> status = FetchCluster(client);
    nodes = status ? status->value("nodes", Json::array()).size() : nodes;
  }
  if (nodes < expected) {
    return Error(
        Code::kUnavailable,
        fmt::format("founded the cluster, but only {} of {} nodes are in it so far: see their logs",
                    nodes, expected));
  }
  Print("founded the cluster; nodes: {}\n", nodes);
  return Ok();
}

Status ClusterFinalize(ApiClient& client) {
  const Result<Json> done = Ask(client, "POST", "/api/v1/cluster/finalize");
  if (!done && done.error().code() == Code::kNotFound) {
    return Error(Code::kUnavailable,
                 "the node that was asked runs an earlier release: upgrade all nodes first");
  }
  if (!done) {
    return done.error();
  }
  const std::string version = Text(*done, "version");
  if (Text(*done, "before") == version) {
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
      held += 1;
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
  return fmt::format("node {} is still a member of {} partitions{}", node, held, stuck);
}

Status ClusterRemoveNode(ApiClient& client, std::uint64_t node) {
  constexpr int kPollsPerReport = 20;
  QUORATE_TRY(client.Request("DELETE", NodePath(node), ""));
  Json status = QUORATE_TRY(FetchCluster(client));
  std::string reported;
  for (int polls = 0; FindNode(status, node) != nullptr; ++polls) {
    if (polls == 0) {
      Print("node {} leaves; its replicas move to other nodes\n", node);
      WarnOfFewNodes(status, node);
    } else if (polls % kPollsPerReport == 0 && !FindNode(status, node)->value("leaving", true)) {
      return Error(Code::kCancelled, fmt::format("the removal of node {} was taken back", node));
    } else if (polls % kPollsPerReport == 0 && reported != DescribeRemoval(status, node)) {
      reported = DescribeRemoval(status, node);
      Print("{}. `quorate cluster remove-node {} --undo` keeps it\n", reported, node);
    }
    std::fflush(stdout);
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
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
  const Json load = QUORATE_TRY(WaitUntilEmpty(client, NodePath(node)));
  if (load.value("replicas", 0) > 0) {
    Print("node {} leads nothing. Its replicas stay, because fewer than three other nodes run\n",
          node);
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
  return Ok();
}

Status ClusterReplace(ApiClient& client, std::uint64_t node) {
  QUORATE_TRY(client.Request("POST", NodePath(node) + "/replace", ""));
  // Replicas stay while fewer than three other nodes run, which may last only for a moment.
  for (int stopped = 0;; ++stopped) {
    const int left = QUORATE_TRY(WaitUntilEmpty(client, NodePath(node))).value("replicas", 0);
    if (left == 0) {
      break;
    }
    if (stopped == kStoppedMax) {
      return Error(
          Code::kUnavailable,
          fmt::format("node {} still has {} replicas, because fewer than three other nodes "
                      "can take them. They move as soon as three can",
                      node, left));
    }
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  Print("other nodes have the replicas of node {}\n", node);
  return Ok();
}

Result<bool> HasMoved(const Json& status, const OrderedReplica& order) {
  const Json nodes = status.value("nodes", Json::array());
  const Json partitions = status.value("partitions", Json::array());
  const auto has_id = [](std::uint64_t id) {
    return [id](const Json& one) { return one.value("id", std::uint64_t{0}) == id; };
  };
  const auto partition = std::ranges::find_if(partitions, has_id(order.partition));
  if (partition == partitions.end()) {
    return true;  // It was deleted.
  }
  const Json voters = partition->value("voters", Json::array());
  if (std::ranges::count(voters, Json(order.to)) > 0 &&
      std::ranges::count(voters, Json(order.from)) == 0) {
    return true;
  }
  const auto node = std::ranges::find_if(nodes, has_id(order.to));
  if (node == nodes.end() || !node->value("alive", false)) {
    return Error(Code::kUnavailable,
                 fmt::format("node {} cannot be reached. The replica of partition {} moves if the "
                             "node is back within a day of the command",
                             order.to, order.partition));
  }
  const auto move = partition->find("move");  // Earlier releases do not have it.
  if (move != partition->end() && *move != Json({{"from", order.from}, {"to", order.to}})) {
    return Error(
        Code::kConflict,
        fmt::format("the replica of partition {} does not move from node {} to node {} any "
                    "more: a later command replaced this one, node {} lost the replica "
                    "otherwise, or a day has passed",
                    order.partition, order.from, order.to, order.from));
  }
  return false;
}

Status ClusterReplaceOne(ApiClient& client, std::uint64_t partition, std::uint64_t from,
                         std::uint64_t to) {
  const Json request = {{"partition", partition}, {"from", from}, {"to", to}};
  QUORATE_TRY(client.Request("POST", "/api/v1/cluster/move", request.dump()));
  int stopped = 0;
  for (;;) {
    const Result<bool> moved = HasMoved(QUORATE_TRY(FetchCluster(client)),
                                        {.partition = partition, .from = from, .to = to});
    if (moved && *moved) {
      break;
    }
    stopped = moved ? 0 : stopped + 1;
    if (stopped == kStoppedMax) {
      return moved.error();
    }
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  Print("node {} has the replica of partition {} that node {} had\n", to, partition, from);
  return Ok();
}

Status ClusterTransferLeader(ApiClient& client, std::uint64_t partition, std::uint64_t node) {
  const Json request = {{"partition", partition}, {"node", node}};
  QUORATE_TRY(client.Request("POST", "/api/v1/cluster/leader", request.dump()));
  Print("node {} takes over partition {}\n", node, partition);
  return Ok();
}

std::string DescribeArchive(const Json& archive) {
  constexpr std::uint64_t kMinute = 60;
  const auto behind = archive.value("behind_seconds", std::uint64_t{0});
  if (!archive.value("failing", Json::array()).empty()) {
    return "The archive is not complete.";
  }
  if (const Json unknown = archive.value("unknown", Json()); unknown.is_string()) {
    return fmt::format("The state of the archive is unknown: {}.", unknown.get<std::string>());
  }
  return behind < kArchivedSeconds ? "The archive is up to date."
         : behind < 2 * kMinute
             ? fmt::format("The archive lacks changes since {} seconds.", behind)
             : fmt::format("The archive lacks changes since {} minutes.", behind / kMinute);
}

}  // namespace quorate::cli
