#include "cli/cluster/fetch_status.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::cli {

Result<Json> FetchCluster(ApiClient& client, StatusParts parts) {
  return Ask(client, "GET",
             fmt::format("/api/v1/cluster?summary=true&mirrors={}&health={}", parts.mirrors,
                         parts.health));
}

const Json* FindNode(const Json& object, std::uint64_t node) {
  const Json& nodes = MemberOf(object, "nodes");
  const auto found = std::find_if(nodes.begin(), nodes.end(),
                                  [node](const Json& one) { return NumberOf(one, "id") == node; });
  return found == nodes.end() ? nullptr : &*found;
}

std::string LabelOfNode(const Json& node) {
  const std::string address = node.value("peer", "");
  return Text(node, "id") + (address.empty() ? "" : " (" + address + ")");
}

Result<std::string> ReadNeededBy(const Json& status, std::uint64_t node) {
  const Json& health = MemberOf(status, "health");
  const Json* const verdict = FindNode(health, node);
  if (verdict == nullptr || FindNode(status, node) == nullptr) {
    return Error(Code::kNotFound, fmt::format("there is no node {}", node));
  }
  if (verdict->contains("needed_by")) {
    return verdict->at("needed_by").is_null() ? std::string() : Text(*verdict, "needed_by");
  }
  // A server of release 0.4.0 sends only phrases, and `stops` names only the nodes that answer.
  const std::string label = " " + LabelOfNode(*FindNode(status, node));
  const bool may_stop = verdict->value("answers", false)
                            ? Text(health, "stops").find(label) != std::string::npos
                            : !Text(health, "tolerance").starts_with("Too few");
  return std::string(may_stop ? "" : "a partition");
}

bool ListsAllPartitions(const Json& status) {
  const Json& partitions = MemberOf(status, "partitions");
  return std::none_of(partitions.begin(), partitions.end(),
                      [](const Json& one) { return one.contains("count"); });
}

std::uint64_t CountOf(const Json& partition) {
  return std::max<std::uint64_t>(NumberOf(partition, "count"), 1);
}

std::uint64_t CountPartitions(const Json& partitions,
                              const std::function<bool(const Json&)>& matches) {
  std::uint64_t count = 0;
  for (const Json& partition : partitions) {
    count += !matches || matches(partition) ? CountOf(partition) : 0;
  }
  return count;
}

}  // namespace quorate::cli
