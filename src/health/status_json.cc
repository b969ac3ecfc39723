#include "health/status_json.h"

#include <algorithm>

namespace quorate::health {
namespace {

constexpr std::uint64_t kBehindNormally = 100;  // Entries, while clients push.
constexpr std::uint64_t kReplicasOfEarlierReleases = 3;

}  // namespace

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

bool Lags(const Json& replica) {
  return replica.contains("copy") || NumberOf(replica, "behind") > kBehindNormally;
}

std::string LabelOfNode(const Json& node) {
  const std::string address = node.value("peer", "");
  return Text(node, "id") + (address.empty() ? "" : " (" + address + ")");
}

std::string LabelOfNode(const Json& status, std::uint64_t id) {
  for (const Json& node : MemberOf(status, "nodes")) {
    if (NumberOf(node, "id") == id) {
      return LabelOfNode(node);
    }
  }
  return std::to_string(id);
}

bool Answers(const Json& node) {
  return node.value("alive", false) && !MemberOf(node, "join").is_null();
}

std::string NameOf(const Json& partition) {
  return NumberOf(partition, "id") == 1 ? "the catalog" : List(partition, "repositories");
}

std::set<std::uint64_t> BrokenOf(const Json& node) {
  std::set<std::uint64_t> partitions;
  for (const char* list : {"fenced_partitions", "damaged_partitions"}) {
    for (const Json& partition : MemberOf(node, list)) {
      partitions.insert(partition.get<std::uint64_t>());
    }
  }
  return partitions;
}

std::map<std::uint64_t, std::set<std::uint64_t>> FindBroken(const Json& status) {
  std::map<std::uint64_t, std::set<std::uint64_t>> broken;
  for (const Json& node : MemberOf(status, "nodes")) {
    if (Answers(node)) {
      broken.emplace(NumberOf(node, "id"), BrokenOf(node));
    }
  }
  return broken;
}

std::string HindranceOf(const Json& node) {
  if (node.value("stopping", false)) {
    return "is stopping";
  }
  if (!MemberOf(node, "unanswered").empty()) {
    return "has not reported on: " + List(node, "unanswered");
  }
  return MemberOf(node, "spare_bytes") == 0 ? "has a full disk" : "";
}

std::uint64_t ReplicasOf(const Json& status) {
  return status.value("replicas", kReplicasOfEarlierReleases);
}

std::uint64_t MajorityOf(const Json& partition) {
  // The status leaves out a voter whose node was removed, but its group still counts it.
  const std::uint64_t at_least =
      NumberOf(partition, "replicas_missing") > 0 ? kReplicasOfEarlierReleases : 0;
  return partition.value(
      "majority", std::max<std::uint64_t>(MemberOf(partition, "voters").size(), at_least) / 2 + 1);
}

}  // namespace quorate::health
