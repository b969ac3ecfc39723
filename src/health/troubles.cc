#include "health/troubles.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <utility>

#include "health/status_json.h"

namespace quorate::health {
namespace {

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

std::vector<std::string> FindTroublesOfNode(const Json& node) {
  std::vector<std::string> troubles;
  const std::string name = "node " + LabelOfNode(node);
  if (!Answers(node)) {
    troubles.push_back(name + " does not answer");
  } else if (const std::string hindrance = HindranceOf(node); !hindrance.empty()) {
    troubles.push_back(fmt::format("{} {}", name, hindrance));
  } else if (const std::size_t broken = BrokenOf(node).size(); broken > 0) {
    troubles.push_back(fmt::format("{} has {} fenced or damaged replicas", name, broken));
  } else if (!MemberOf(node, "unreachable").empty()) {
    troubles.push_back(fmt::format("{} does not reach node {}", name, List(node, "unreachable")));
  }
  if (!MemberOf(node, "disputed_partitions").empty()) {
    troubles.push_back(
        fmt::format("{} cannot prune partition {}: a second check contradicts its plan", name,
                    List(node, "disputed_partitions")));
  }
  if (!MemberOf(node, "kept_partitions").empty()) {
    troubles.push_back(fmt::format(
        "{} keeps a former replica of partition {} with pushes that the repository lacks", name,
        List(node, "kept_partitions")));
  }
  for (const Json& problem : MemberOf(node, "problems")) {
    troubles.push_back(fmt::format("{}: {}", name, problem.get<std::string>()));
  }
  for (const Json& trouble : MemberOf(node, "troubles")) {
    troubles.push_back(fmt::format("{} {}", name, trouble.get<std::string>()));
  }
  AddBadLinks(node, troubles);
  return troubles;
}

std::vector<std::string> FindTroubles(const Json& status) {
  std::vector<std::string> troubles;
  for (const Json& node : MemberOf(status, "nodes")) {
    std::ranges::move(FindTroublesOfNode(node), std::back_inserter(troubles));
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

std::vector<std::string> FindTroublesOfRecovery(const Json& result) {
  std::vector<std::string> troubles;
  for (const Json& node : MemberOf(result, "nodes")) {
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

}  // namespace quorate::health
