// NodeLoads sums up the replicas of each node, and the disk that they take.
//
// The replicas of a family share files. A node is taken to store these once, at the size of the largest shared part that
// any of its replicas has. So the first fork on a node costs its full size, and only the last one frees it.
//
// Pure. The catalog's own replicas do not count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "base/ids.h"
#include "cluster/partition/group_survey.h"

namespace quorate::cluster {

// One replica each of some groups of a family, or of one group.
class Cargo {
 public:
  Cargo() = default;
  explicit Cargo(const SurveyedGroup& group) { Add(group); }

  void Add(const SurveyedGroup& group);
  std::size_t replicas() const { return replicas_; }

 private:
  friend class NodeLoads;
  // How many replicas share so many bytes, the largest first.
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
    std::size_t small = 0;  // Those of the replicas whose bytes are too few to be recorded.

    friend bool operator==(const Sum&, const Sum&) = default;
  };

  NodeLoads() = default;
  explicit NodeLoads(const Groups& groups);

  // With its voters and learners. Remove() takes exactly what Add() has got.
  void Add(const SurveyedGroup& group);
  void Remove(const SurveyedGroup& group);
  // One replica.
  void Add(const SurveyedGroup& group, NodeId node);
  void Remove(const SurveyedGroup& group, NodeId node);

  Sum Of(NodeId node) const;
  // The bytes that `node` needs for replicas that it lacks, and those that it gets back for replicas that it has.
  std::uint64_t Costs(const Cargo& cargo, NodeId node) const;
  std::uint64_t Frees(const Cargo& cargo, NodeId node) const;

 private:
  std::map<NodeId, Sum> sums_;
  std::map<std::pair<PartitionId, NodeId>, Cargo::SharedParts> families_;  // None is empty.
};

}  // namespace quorate::cluster
