#include "health/verdict.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/status_summary.h"
#include "health/checks.h"
#include "health/tolerance.h"

namespace quorate::health {
namespace {

void AddOnce(const std::string& text, std::vector<std::string>& texts) {
  if (std::ranges::count(texts, text) == 0) {
    texts.push_back(text);
  }
}

// Returns the texts of all errors, or of those with one subject.
std::vector<std::string> ListErrors(const cluster::Conditions& conditions,
                                    std::string_view subject = "") {
  std::vector<std::string> texts;
  for (const cluster::Condition& one : conditions) {
    if (one.severity == cluster::Severity::kError && (subject.empty() || one.subject == subject)) {
      AddOnce(one.text, texts);
    }
  }
  return texts;
}

}  // namespace

void AddConditions(const cluster::ClusterDescription& cluster,
                   const cluster::Conditions& conditions, Json& status) {
  std::vector<std::string> advice;
  status["conditions"] = Json::array();
  for (const cluster::Condition& one : conditions) {
    status["conditions"].push_back({{"code", one.code},
                                    {"severity", cluster::NameOf(one.severity)},
                                    {"subject", one.subject},
                                    {"text", one.text},
                                    {"remedy", one.remedy}});
    for (const std::string& sentence : one.advice) {
      AddOnce(sentence, advice);
    }
  }
  status["advice"] = advice;
  for (std::size_t i = 0; i < cluster.nodes.size(); ++i) {
    const cluster::NodeDescription& node = cluster.nodes[i];
    status["nodes"][i]["problems"] = ListErrors(node.problems);
    status["nodes"][i]["troubles"] =
        ListErrors(node.process ? node.process->conditions : cluster::Conditions());
  }
}

Json DescribeVerdict(const cluster::ClusterDescription& cluster,
                     const cluster::Conditions& conditions) {
  const Tolerance tolerance = JudgeTolerance(cluster);
  Json nodes = Json::array();
  std::vector<std::string> may_stop;
  for (const cluster::NodeDescription& node : cluster.nodes) {
    const bool is_needed = tolerance.needed_by.contains(node.id);
    nodes.push_back({{"id", node.id.value},
                     {"answers", Answers(node)},
                     {"troubles", ListErrors(conditions, SubjectOf(node.id))},
                     {"needed_by", is_needed ? Json(tolerance.needed_by.at(node.id)) : Json()}});
    // Stopping a node that is down does no harm, but listing it would suggest that the cluster can spare one more.
    if (Answers(node) && !is_needed) {
      may_stop.push_back(LabelOf(node));
    }
  }
  Json partitions = Json::array();
  for (const cluster::PartitionDescription& partition : cluster.partitions) {
    if (const cluster::PartitionCheck* const check = FindFailedCheck(partition)) {
      partitions.push_back({{"id", partition.id.value}, {"trouble", check->phrase}});
    }
  }
  const std::vector<std::string> errors = ListErrors(conditions);
  return {{"healthy", errors.empty()},
          {"troubles", errors},
          {"stops", may_stop.empty() ? "no node may be stopped without an outage"
                                     : fmt::format("one of these nodes may be stopped now: {}",
                                                   fmt::join(may_stop, ", "))},
          {"tolerance", tolerance.sentence},
          {"nodes", nodes},
          {"partitions", partitions}};
}

}  // namespace quorate::health
