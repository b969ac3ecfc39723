#include "mirror/schedule.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorate::mirror {

NodeId ChooseNode(const Answers& answers, const std::string& repository) {
  std::map<std::pair<bool, Lsn>, std::vector<NodeId>> by_rank;
  PartitionId partition;
  for (const auto& [node, answer] : answers) {
    if (const auto found = answer.replicas.find(repository); found != answer.replicas.end()) {
      by_rank[{found->second.leads, found->second.applied}].push_back(node);
      partition = found->second.partition;
    }
  }
  if (by_rank.empty()) {
    return {};
  }
  const std::vector<NodeId>& best = by_rank.rbegin()->second;
  return best[partition.value % best.size()];
}

std::vector<Schedule::Due> Schedule::FindDue(
    const access::AccessTable::MirrorsByRepository& all) const {
  constexpr std::int64_t kPauseMax = 3600;
  std::set<NodeId> alive = {node_.id()};
  for (const cluster::NodeDescription& node : node_.membership().DescribeNodes()) {
    if (node.alive) {
      alive.insert(node.id);
    }
  }
  const std::int64_t now = node_.wall_clock().NowSeconds();
  std::vector<Due> due;
  for (const auto& [repository, mirrors] : all) {
    for (const access::Mirror& mirror : *mirrors) {
      const RunStatus status = board_.Find(mirror.id);
      // A lost node may have known of changes that it had yet to send.
      const bool is_orphaned = mirror.pushes && !alive.contains(status.node);
      const bool had_wrong_clock = status.next_unix > now + mirror.every_seconds + kPauseMax;
      if (mirror.is_active() && (status.next_unix <= now || is_orphaned || had_wrong_clock)) {
        due.push_back({.repository = repository, .mirror = &mirror, .since = status.next_unix});
      }
    }
  }
  std::ranges::sort(due, {}, &Due::since);
  return due;
}

bool Schedule::Poll() {
  constexpr std::size_t kRepositoriesAtOnce = 200;
  if (!node_.access().has_mirrors() || !node_.meta().status().leading) {
    return false;
  }
  const access::AccessTable::MirrorsByRepository all = node_.access().Mirrors();
  Question question;
  for (const Due& due : FindDue(all)) {
    question.mirrors.insert(due.mirror->id);
    if (!running_.contains(due.mirror->id) && question.repositories.size() < kRepositoriesAtOnce) {
      question.repositories.insert(due.repository);
    }
  }
  const Answers answers = question.mirrors.empty() ? Answers() : AskAll(node_, question);
  running_ = Collect(answers, board_);
  std::map<NodeId, Question> orders;
  for (const Due& due : FindDue(all)) {  // Some have run meanwhile.
    if (running_.contains(due.mirror->id) || !question.repositories.contains(due.repository)) {
      continue;
    }
    if (const NodeId node = ChooseNode(answers, due.repository); node != NodeId{}) {
      orders[node].orders.push_back(
          {.repository = answers.at(node).replicas.at(due.repository).partition,
           .mirror = due.mirror->id});
    } else {
      NoteNoReplica(*due.mirror);
    }
  }
  for (const auto& [node, its_orders] : orders) {
    Ask(node_, {node}, its_orders);  // A mirror whose order is lost stays due.
  }
  return !question.mirrors.empty();
}

void Schedule::NoteNoReplica(const access::Mirror& mirror) {
  const Error reason(Code::kUnavailable, "no node with a replica of the repository answers");
  RunStatus status =
      StatusAfter(board_.Find(mirror.id), mirror, reason, 0, node_.wall_clock().Now().count());
  status.node = node_.id();
  board_.Merge({{mirror.id, status}});
}

}  // namespace quorate::mirror
