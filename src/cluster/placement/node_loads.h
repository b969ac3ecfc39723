// NodeLoads sums up the replicas of each node, and the disk that they take.
//
// The replicas of a family share files. A node is taken to store these once, at the size of the largest shared part that
// any of its replicas has. So the first fork on a node costs its full size, and only the last one frees it.
//
// The class does no I/O. The catalog's own replicas do not count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "base/ids.h"
#include "cluster/partition/group_survey.h"

namespace quorate::cluster {

// A Cargo is a set of replicas that move together: one replica each of one group, or of several
// groups of a family.
class Cargo {
 public:
  Cargo() = default;
  explicit Cargo(const SurveyedGroup& group) { Add(group); }

  void Add(const SurveyedGroup& group);
  std::size_t replicas() const { return replicas_; }

 private:
  friend class NodeLoads;
  // Maps a number of shared bytes to the number of replicas that share that many, the largest
  // first.
  using SharedParts = std::map<std::uint64_t, std::size_t, std::greater<>>;

  std::size_t replicas_ = 0;
  std::uint64_t own_ = 0;
  PartitionId family_{};
  SharedParts shared_;
};

class NodeLoads {
 public:
  struct Sum {
    std::size_t replicas = 0;
    std::uint64_t bytes = 0;
    std::size_t small = 0;  // The number of replicas that are too small for a recorded size.

    friend bool operator==(const Sum&, const Sum&) = default;
  };

  NodeLoads() = default;
  explicit NodeLoads(const Groups& groups);

  // Add or remove a group with all its voters and learners. Remove() must get exactly the group
  // that Add() has got.
  void Add(const SurveyedGroup& group);
  void Remove(const SurveyedGroup& group);
  // Add or remove the group's one replica on `node`.
  void Add(const SurveyedGroup& group, NodeId node);
  void Remove(const SurveyedGroup& group, NodeId node);

  Sum Of(NodeId node) const;
  // Costs() returns the bytes that `node` needs for replicas that it lacks. Frees() returns the
  // bytes that it gets back for replicas that it has.
  std::uint64_t Costs(const Cargo& cargo, NodeId node) const;
  std::uint64_t Frees(const Cargo& cargo, NodeId node) const;

 private:
  std::map<NodeId, Sum> sums_;
  // No value in this map is empty.
  std::map<std::pair<PartitionId, NodeId>, Cargo::SharedParts> families_;
};

}  // namespace quorate::cluster
