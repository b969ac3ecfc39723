#include "health/verdict.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "health/status_json.h"
#include "health/tolerance.h"
#include "health/troubles.h"

namespace quorate::health {
namespace {

// Stopping a node that is down does no harm, but listing it would suggest that the cluster can spare one more.
std::string DescribeStops(const Json& status) {
  std::vector<std::string> may_stop;
  for (const Json& node : MemberOf(status, "nodes")) {
    if (Answers(node) && CheckMayStop(status, NumberOf(node, "id"))) {
      may_stop.push_back(LabelOfNode(node));
    }
  }
  return may_stop.empty()
             ? "no node may be stopped without an outage"
             : fmt::format("one of these nodes may be stopped now: {}", fmt::join(may_stop, ", "));
}

// Failing to reach a node that does not answer is that node's trouble.
Json WithoutLinksTo(const std::set<std::uint64_t>& silent, const Json& node) {
  Json rest = node;
  rest["unreachable"] = Json::array();
  rest["links"] = Json::array();
  for (const Json& id : MemberOf(node, "unreachable")) {
    if (!silent.contains(id.get<std::uint64_t>())) {
      rest["unreachable"].push_back(id);
    }
  }
  for (const Json& link : MemberOf(node, "links")) {
    if (!silent.contains(NumberOf(link, "node"))) {
      rest["links"].push_back(link);
    }
  }
  return rest;
}

Json JudgeNodes(const Json& status) {
  std::set<std::uint64_t> silent;
  for (const Json& node : MemberOf(status, "nodes")) {
    if (!Answers(node)) {
      silent.insert(NumberOf(node, "id"));
    }
  }
  Json nodes = Json::array();
  for (const Json& node : MemberOf(status, "nodes")) {
    nodes.push_back({{"id", NumberOf(node, "id")},
                     {"answers", Answers(node)},
                     {"troubles", FindTroublesOfNode(WithoutLinksTo(silent, node))}});
  }
  return nodes;
}

Json ListPartitionsInTrouble(const Json& status) {
  Json partitions = Json::array();
  for (const Json& partition : MemberOf(status, "partitions")) {
    if (std::string trouble = TroubleOf(partition); !trouble.empty()) {
      partitions.push_back({{"id", NumberOf(partition, "id")}, {"trouble", std::move(trouble)}});
    }
  }
  return partitions;
}

}  // namespace

Result<Json> Judge(const Json& status, const AskForRecoveryResult& ask) {
  std::vector<std::string> troubles = FindTroubles(status);
  if (troubles.empty()) {  // Otherwise a node that hangs would delay the verdict a second time.
    troubles = FindTroublesOfRecovery(QUORATE_TRY(ask()));
  }
  return Json{{"healthy", troubles.empty()},    {"troubles", troubles},
              {"stops", DescribeStops(status)}, {"tolerance", DescribeTolerance(status)},
              {"nodes", JudgeNodes(status)},    {"partitions", ListPartitionsInTrouble(status)}};
}

}  // namespace quorate::health
