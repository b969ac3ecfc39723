// Schedule orders the runs that are due, while this node leads the directory. It stores nothing: a new leader asks all
// nodes what they know, and a mirror of which none knows is due. One thread at a time.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "cluster/node.h"
#include "mirror/calls.h"
#include "mirror/status.h"

namespace quorate::mirror {

// The leader of the repository, or else a node whose replica has applied the most. 0: no node has a replica.
NodeId ChooseNode(const Answers& answers, const std::string& repository);

class Schedule {
 public:
  // All outlive it.
  Schedule(cluster::Node& node, StatusBoard& board) : node_(node), board_(board) {}

  // Returns whether a mirror is due. Blocks.
  bool Poll();

 private:
  struct Due {
    std::string repository;
    const access::Mirror* mirror;
    std::int64_t since;
  };
  // The oldest first.
  std::vector<Due> FindDue(const access::AccessTable::MirrorsByRepository& all) const;
  void NoteNoReplica(const access::Mirror& mirror);

  cluster::Node& node_;
  StatusBoard& board_;
  std::set<std::uint64_t> running_;  // At the last poll.
};

}  // namespace quorate::mirror
