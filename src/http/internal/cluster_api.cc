#include "http/internal/cluster_api.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/host_port.h"
#include "http/internal/json_answers.h"
#include "net/hop.h"

namespace quorate::http {
namespace {

constexpr std::string_view kNodesPath = "/api/v1/cluster/nodes/";

// The numbers in the bodies of requests.
constexpr std::array<std::string_view, 2> kLeaderMembers = {"partition", "node"};
constexpr std::array<std::string_view, 3> kMoveMembers = {"partition", "from", "to"};

template <class Id>
Json Ids(const std::vector<Id>& ids) {
  Json numbers = Json::array();
  for (const Id id : ids) {
    numbers.push_back(id.value);
  }
  return numbers;
}

std::string OwnAddress(const Services& services) {
  return JoinHostPort(services.options.host, services.port.load());
}

template <class T>
Json OrNull(const std::optional<T>& value) {
  return value ? Json(*value) : Json();
}

Json DescribeNode(const Services& services, const cluster::NodeDescription& node) {
  const bool own = node.id == services.deps.node.id();
  Json events = Json::array();
  for (const cluster::NodeEvent& event : node.events) {
    events.push_back({{"time_unix_micros", event.time}, {"what", event.what}});
  }
  return {{"id", node.id.value},
          {"http", own ? OwnAddress(services) : node.http_address},
          {"peer", node.peer_address.empty() ? services.options.peer_address : node.peer_address},
          {"zone", node.zone},
          {"alive", node.alive},
          {"leaving", node.leaving},
          {"drained", node.drained},
          {"problems", node.problems},
          {"join", OrNull(node.joins)},
          {"spare_bytes", OrNull(node.spare_bytes)},
          {"fenced_partitions", Ids(node.fenced)},
          {"unreachable", node.unreachable ? Json(Ids(*node.unreachable)) : Json()},
          {"events", std::move(events)}};
}

Json DescribeReplica(const cluster::ReplicaDescription& replica) {
  Json json = {
      {"node", replica.node.value}, {"votes", replica.votes}, {"behind", OrNull(replica.behind)}};
  if (replica.copy) {
    json["copy"] = {{"from", replica.copy->from.value},
                    {"bytes_done", replica.copy->bytes_done},
                    {"bytes", replica.copy->bytes}};
  }
  return json;
}

Json DescribePartition(const cluster::PartitionDescription& partition) {
  Json replicas = Json::array();
  for (const cluster::ReplicaDescription& replica : partition.replicas) {
    replicas.push_back(DescribeReplica(replica));
  }
  Json move;
  if (partition.move) {
    move = {{"from", partition.move->from.value}, {"to", partition.move->to.value}};
  }
  return {{"id", partition.id.value},
          {"leader", partition.leader.value},
          {"voters", Ids(partition.voters)},
          {"learners", Ids(partition.learners)},
          {"applied", partition.applied.value},
          {"fenced", partition.fenced},
          {"repositories", partition.repositories},
          {"available", partition.available},
          {"replicas_missing", partition.replicas_missing},
          {"replicas", std::move(replicas)},
          {"move", std::move(move)}};
}

Json DescribeRise(const cluster::RiseDescription& rise) {
  Json held_back_by = Json::array();
  for (const cluster::NodeBehind& behind : rise.held_back_by) {
    held_back_by.push_back({{"node", behind.node.value}, {"reason", behind.reason}});
  }
  return {{"to", rise.to},
          {"time_unix_micros", OrNull(rise.time)},
          {"held_back_by", std::move(held_back_by)},
          {"waiting", rise.waiting}};
}

Result<Json> DescribeCluster(const Services& services) {
  const cluster::ClusterDescription cluster = QUORATE_TRY(services.deps.node.DescribeCluster());
  Json nodes = Json::array();
  for (const cluster::NodeDescription& node : cluster.nodes) {
    nodes.push_back(DescribeNode(services, node));
  }
  Json partitions = Json::array();
  for (const cluster::PartitionDescription& partition : cluster.partitions) {
    partitions.push_back(DescribePartition(partition));
  }
  Json transfers = Json::array();
  for (const cluster::TransferDescription& transfer : cluster.transfers) {
    transfers.push_back({{"partition", transfer.partition.value},
                         {"from", transfer.from.value},
                         {"bytes_done", transfer.bytes_done},
                         {"bytes", transfer.bytes}});
  }
  Json json = {{"nodes", std::move(nodes)},         {"partitions", std::move(partitions)},
               {"transfers", std::move(transfers)}, {"version", cluster.version},
               {"advice", cluster.advice},          {"id", HexEncode(cluster.id)}};
  json["version_rise"] = cluster.rise ? DescribeRise(*cluster.rise) : Json();
  if (cluster.archive) {
    Json failing = Json::array();
    for (const auto& [what, reason] : cluster.archive->failing) {
      failing.push_back({{"what", what}, {"reason", reason}});
    }
    Json without = Json::array();
    for (const NodeId node : cluster.without_archive) {
      without.push_back(node.value);
    }
    json["archive"] = {{"behind_seconds", cluster.archive->seconds},
                       {"failing", std::move(failing)},
                       {"nodes_without", std::move(without)}};
  }
  return json;
}

// In the order of `members`.
Result<std::vector<std::uint64_t>> ParseNumbers(const std::string& body,
                                                std::span<const std::string_view> members) {
  const Json json = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  std::vector<std::uint64_t> numbers;
  for (const std::string_view member : members) {
    const auto found = json.is_object() ? json.find(member) : json.end();
    if (found == json.end() || !found->is_number_unsigned()) {
      return Error(Code::kInvalidArgument,
                   fmt::format("the body must be a JSON object with the numbers \"{}\"",
                               fmt::join(members, "\", \"")));
    }
    numbers.push_back(found->get<std::uint64_t>());
  }
  return numbers;
}

Awaitable<void> TransferLeadership(const Services& services, Exchange& exchange) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  const auto numbers = ParseNumbers(*body, kLeaderMembers);
  if (!numbers) {
    co_await SendJsonError(exchange, numbers.error());
    co_return;
  }
  const PartitionId partition{numbers->at(0)};
  const NodeId node{numbers->at(1)};
  auto work = [&services, partition, node] {
    return services.deps.node.TransferLeadership(partition, node);
  };
  const Status transferred = co_await net::OnPool(services.deps.git, std::move(work));
  if (!transferred) {
    co_await SendJsonError(exchange, transferred.error());
    co_return;
  }
  const Json json = {{"partition", partition.value}, {"leader", node.value}};
  co_await SendJson(exchange, 200, json);
}

Awaitable<void> MoveReplica(const Services& services, Exchange& exchange) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  const auto numbers = ParseNumbers(*body, kMoveMembers);
  if (!numbers) {
    co_await SendJsonError(exchange, numbers.error());
    co_return;
  }
  const PartitionId partition{numbers->at(0)};
  const NodeId from{numbers->at(1)};
  const NodeId to{numbers->at(2)};
  auto work = [&services, partition, from, to] {
    return services.deps.node.MoveReplica(partition, from, to);
  };
  const Status ordered = co_await net::OnPool(services.deps.git, std::move(work));
  if (!ordered) {
    co_await SendJsonError(exchange, ordered.error());
    co_return;
  }
  const Json json = {{"partition", partition.value}, {"from", from.value}, {"to", to.value}};
  co_await SendJson(exchange, 202, json);
}

Awaitable<void> Finalize(const Services& services, Exchange& exchange) {
  auto work = [&services] { return services.deps.node.Finalize(); };
  const Result<cluster::FinalizeReport> done =
      co_await net::OnPool(services.deps.git, std::move(work));
  if (!done) {
    co_await SendJsonError(exchange, done.error());
    co_return;
  }
  const Json json = {{"before", done->before}, {"version", done->version}};
  co_await SendJson(exchange, 200, json);
}

Awaitable<void> ShowRecovery(const Services& services, Exchange& exchange) {
  auto work = [&services] { return services.deps.node.AskForRecovery(); };
  const Result<std::vector<std::string>> summaries =
      co_await net::OnPool(services.deps.git, std::move(work));
  if (!summaries) {
    co_await SendJsonError(exchange, summaries.error());
    co_return;
  }
  Json json = {{"summaries", Json::array()}};
  for (const std::string& summary : *summaries) {
    json["summaries"].push_back(Json::parse(summary));
  }
  co_await SendJson(exchange, 200, json);
}

// {"survivors":[2,3]}
std::vector<NodeId> ParseSurvivors(const std::string& body) {
  const Json json = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  const auto found = json.is_object() ? json.find("survivors") : json.end();
  std::vector<NodeId> survivors;
  if (found == json.end() || !found->is_array()) {
    return survivors;
  }
  for (const Json& node : *found) {
    if (!node.is_number_unsigned()) {
      return {};
    }
    survivors.push_back(NodeId{node.get<std::uint64_t>()});
  }
  return survivors;
}

Awaitable<void> BeginRecovery(const Services& services, Exchange& exchange) {
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  const std::vector<NodeId> survivors = ParseSurvivors(*body);
  if (survivors.empty()) {
    const Error malformed(Code::kInvalidArgument,
                          "the body must be a JSON object with the array of numbers \"survivors\"");
    co_await SendJsonError(exchange, malformed);
    co_return;
  }
  auto work = [&services, &survivors] { return services.deps.node.BeginRecovery(survivors); };
  const Result<std::string> cluster = co_await net::OnPool(services.deps.git, std::move(work));
  if (!cluster) {
    co_await SendJsonError(exchange, cluster.error());
    co_return;
  }
  const Json json = {{"id", HexEncode(*cluster)}};
  co_await SendJson(exchange, 202, json);
}

using NodeChange = Status (cluster::Node::*)(NodeId);

Awaitable<void> ChangeNode(const Services& services, Exchange& exchange, NodeId node,
                           NodeChange change) {
  auto work = [&services, node, change] { return (services.deps.node.*change)(node); };
  const Status changed = co_await net::OnPool(services.deps.git, std::move(work));
  if (!changed) {
    co_await SendJsonError(exchange, changed.error());
    co_return;
  }
  const Json json = {{"node", node.value}};
  co_await SendJson(exchange, 202, json);
}

Awaitable<void> ShowNode(const Services& services, Exchange& exchange, NodeId node) {
  auto work = [&services, node] { return services.deps.node.DescribeLoad(node); };
  const Result<cluster::NodeLoad> load = co_await net::OnPool(services.deps.git, std::move(work));
  if (!load) {
    co_await SendJsonError(exchange, load.error());
    co_return;
  }
  const Json json = {{"id", node.value},
                     {"replicas", load->replicas},
                     {"bytes", load->bytes},
                     {"leads", load->leads},
                     {"replicas_can_move", load->replicas_can_move}};
  co_await SendJson(exchange, 200, json);
}

// `path` is ID, ID/drain or ID/replace.
Awaitable<void> HandleNode(const Services& services, Exchange& exchange, std::string_view path) {
  NodeId node;
  const auto [end, error] = std::from_chars(path.data(), path.data() + path.size(), node.value);
  if (error != std::errc()) {
    const Error no_number(Code::kInvalidArgument, "a node has a number");
    co_await SendJsonError(exchange, no_number);
    co_return;
  }
  const std::string_view what = path.substr(static_cast<std::size_t>(end - path.data()));
  const std::string_view method = exchange.head().method();
  if (what.empty() && method == "GET") {
    co_await ShowNode(services, exchange, node);
  } else if (what.empty() && method == "DELETE") {
    co_await ChangeNode(services, exchange, node, &cluster::Node::RemoveNode);
  } else if (what == "/drain" && method == "POST") {
    co_await ChangeNode(services, exchange, node, &cluster::Node::DrainNode);
  } else if (what == "/drain" && method == "DELETE") {
    co_await ChangeNode(services, exchange, node, &cluster::Node::EndDrain);
  } else if (what == "/replace" && method == "POST") {
    co_await ChangeNode(services, exchange, node, &cluster::Node::ReplaceNode);
  } else if (what.empty() || what == "/drain" || what == "/replace") {
    const std::string_view allowed =
        what.empty() ? "GET, DELETE" : (what == "/drain" ? "POST, DELETE" : "POST");
    co_await SendMethodNotAllowed(exchange, allowed);
  } else {
    const Error unknown(Code::kNotFound, "no such resource");
    co_await SendJsonError(exchange, unknown);
  }
}

Awaitable<void> ShowCluster(const Services& services, Exchange& exchange) {
  auto work = [&services] { return DescribeCluster(services); };
  const Result<Json> json = co_await net::OnPool(services.deps.git, std::move(work));
  if (!json) {
    co_await SendJsonError(exchange, json.error());
    co_return;
  }
  co_await SendJson(exchange, 200, *json);
}

}  // namespace

Awaitable<void> HandleClusterApi(const Services& services, Exchange& exchange,
                                 std::string_view path) {
  const std::string_view method = exchange.head().method();
  if (path == kClusterPath) {
    if (method == "GET") {
      co_await ShowCluster(services, exchange);
    } else {
      co_await SendMethodNotAllowed(exchange, "GET");
    }
  } else if (path.substr(kClusterPath.size()) == "/leader") {
    if (method == "POST") {
      co_await TransferLeadership(services, exchange);
    } else {
      co_await SendMethodNotAllowed(exchange, "POST");
    }
  } else if (path.substr(kClusterPath.size()) == "/move") {
    if (method == "POST") {
      co_await MoveReplica(services, exchange);
    } else {
      co_await SendMethodNotAllowed(exchange, "POST");
    }
  } else if (path.substr(kClusterPath.size()) == "/finalize") {
    if (method == "POST") {
      co_await Finalize(services, exchange);
    } else {
      co_await SendMethodNotAllowed(exchange, "POST");
    }
  } else if (path.substr(kClusterPath.size()) == "/recovery") {
    if (method == "GET") {
      co_await ShowRecovery(services, exchange);
    } else if (method == "POST") {
      co_await BeginRecovery(services, exchange);
    } else {
      co_await SendMethodNotAllowed(exchange, "GET, POST");
    }
  } else if (path.starts_with(kNodesPath)) {
    co_await HandleNode(services, exchange, path.substr(kNodesPath.size()));
  } else {
    const Error error(Code::kNotFound, "no such resource");
    co_await SendJsonError(exchange, error);
  }
}

}  // namespace quorate::http
