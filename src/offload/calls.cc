#include "offload/calls.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "cluster/cluster_admin.h"
#include "offload/call_fields.h"

namespace quorate::offload {

std::vector<NodeId> ListNodes(const cluster::Node& node, Asked asked) {
  const bool takes_dead = asked == Asked::kAll || asked == Asked::kVoters;
  const bool takes_readers = asked == Asked::kAll || asked == Asked::kLive;
  std::vector<NodeId> nodes;
  const std::vector<cluster::NodeDescription> all = node.membership().DescribeNodes();
  for (const cluster::NodeDescription& one : all) {
    if ((takes_dead || one.alive || one.id == node.id()) && (takes_readers || !one.read_replica)) {
      nodes.push_back(one.id);
    }
  }
  return all.empty() ? std::vector{node.id()} : nodes;
}

Result<std::map<NodeId, Answer>> Ask(const cluster::Node& node, const std::vector<NodeId>& nodes,
                                     const Question& question) {
  std::map<NodeId, Answer> answers;
  for (const auto& [id, bytes] :
       node.admin().Probe(cluster::ProbeTopic::kLfsBucket, nodes, EncodeFields(question))) {
    std::optional<Answer> answer = bytes ? DecodeFields<Answer>(*bytes) : std::nullopt;
    if (!answer || answer->replicas.empty() != question.partitions.empty() ||
        answer->replicas.size() > question.partitions.size()) {
      return Error(Code::kUnavailable,
                   fmt::format("node {} does not answer{}", id.value,
                               bytes ? " readably" : ": " + bytes.error().message()));
    }
    answers.emplace(id, *std::move(answer));
  }
  return answers;
}

void AnswerWith(const cluster::Node& node, std::function<Answer(const Question&)> answer) {
  node.admin().SetProbe(cluster::ProbeTopic::kLfsBucket,
                        [answer = std::move(answer)](const std::string& bytes) {
                          const std::optional<Question> question = DecodeFields<Question>(bytes);
                          return question ? EncodeFields(answer(*question)) : std::string();
                        });
}

}  // namespace quorate::offload
