#include "mirror/calls.h"

#include <optional>
#include <utility>

#include "mirror/call_fields.h"

namespace quorate::mirror {

Answers Ask(cluster::Node& node, const std::vector<NodeId>& nodes, const Question& question) {
  Answers answers;
  for (const auto& [id, bytes] :
       node.admin().Probe(cluster::ProbeTopic::kMirrors, nodes, EncodeFields(question))) {
    if (std::optional<Answer> answer = bytes ? DecodeFields<Answer>(*bytes) : std::nullopt) {
      answers.emplace(id, *std::move(answer));
    }
  }
  return answers;
}

Answers AskAll(cluster::Node& node, const Question& question) {
  std::vector<NodeId> nodes = {node.id()};
  for (const cluster::NodeDescription& other : node.membership().DescribeNodes()) {
    if (other.alive && !other.read_replica && other.id != node.id()) {
      nodes.push_back(other.id);
    }
  }
  return Ask(node, nodes, question);
}

std::set<std::uint64_t> Collect(const Answers& answers, StatusBoard& board) {
  std::set<std::uint64_t> running;
  for (const auto& [node, answer] : answers) {
    board.Merge(answer.statuses);
    running.insert(answer.running.begin(), answer.running.end());
  }
  return running;
}

void AnswerWith(cluster::ClusterAdmin admin, std::function<Answer(const Question&)> answer) {
  admin.SetProbe(cluster::ProbeTopic::kMirrors,
                 [answer = std::move(answer)](const std::string& bytes) {
                   const std::optional<Question> question = DecodeFields<Question>(bytes);
                   return question ? EncodeFields(answer(*question)) : std::string();
                 });
}

}  // namespace quorate::mirror
