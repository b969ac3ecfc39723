// The one call with which nodes ask each other about mirrors, and order runs. It has no credential, and may be repeated.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "cluster/cluster_admin.h"
#include "cluster/node.h"
#include "mirror/status.h"

namespace quorate::mirror {

struct Order {
  PartitionId repository{};
  std::uint64_t mirror = 0;
  std::uint64_t ticket = 0;  // Not 0: from `mirror sync`. A node runs each ticket once.
  bool force = false;
};

struct Question {
  std::vector<Order> orders{};
  std::set<std::uint64_t> mirrors{};     // Asks for their statuses.
  std::set<std::string> repositories{};  // Asks for their replicas.
};

struct Replica {
  PartitionId partition{};
  bool leads = false;
  Lsn applied{};
};

struct Answer {
  RunStatuses statuses{};
  std::set<std::uint64_t> running{};  // Or waiting for a thread.
  std::map<std::string, Replica> replicas{};
};
using Answers = std::map<NodeId, Answer>;

// Nodes that do not answer are left out. Blocks for three seconds at most.
Answers Ask(cluster::Node& node, const std::vector<NodeId>& nodes, const Question& question);
// The same for this node and all voting ones that are alive.
Answers AskAll(cluster::Node& node, const Question& question);
// Merges the statuses into `board`. Returns the mirrors that run on any node.
std::set<std::uint64_t> Collect(const Answers& answers, StatusBoard& board);

// `answer` is used until Node::Stop(). It may read the store, but waits for no other node.
void AnswerWith(cluster::ClusterAdmin admin, std::function<Answer(const Question&)> answer);

}  // namespace quorate::mirror
