// These are the questions that nodes ask each other about LFS files. Calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/node.h"
#include "offload/holds.h"
#include "txn/lfs_records.h"

namespace quorate::offload {

// A Tally counts each file once for each repository. It leaves out empty files, which never move.
struct Tally {
  std::uint64_t files_in_bucket = 0;
  std::uint64_t bytes_in_bucket = 0;
  std::uint64_t files_on_disks = 0;
  std::uint64_t bytes_on_disks = 0;
};

struct Question {
  std::vector<PartitionId> partitions{};  // The node reads these replicas.
  bool settles = false;                   // A replica must first apply all entries that it has.
  bool lists_all = false;                 // Otherwise the answer lists only the files with `ids`.
  LfsIds ids{};
  LfsIds forgotten{};  // The node removes these files from its cache.
};

struct ReplicaFiles {
  Lsn applied{};  // 0: the node has no replica that it can vouch for.
  Tally tally{};
  std::vector<txn::LfsFile> in_bucket{};
};

struct Answer {
  std::string unusable{};  // The reason why the node cannot use the bucket, if it cannot.
  std::vector<std::string> troubles{};  // The texts of its conditions.
  LfsIds held{};
  // The first of Question::partitions, and at least one. A node stops when the answer is large or late.
  std::vector<ReplicaFiles> replicas{};
};

enum class Asked : std::uint8_t { kAll, kVoters, kLiveVoters, kLive };
std::vector<NodeId> ListNodes(const cluster::Node& node, Asked asked);

// Fails with kUnavailable unless each of `nodes` answers.
Result<std::map<NodeId, Answer>> Ask(const cluster::Node& node, const std::vector<NodeId>& nodes,
                                     const Question& question);
// Other nodes may call `answer` until Node::Stop().
void AnswerWith(const cluster::Node& node, std::function<Answer(const Question&)> answer);

}  // namespace quorate::offload
