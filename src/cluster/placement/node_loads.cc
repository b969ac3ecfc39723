#include "cluster/placement/node_loads.h"

#include <algorithm>
#include <vector>

namespace quorate::cluster {

void Cargo::Add(const SurveyedGroup& group) {
  ++replicas_;
  own_ += group.bytes - group.shared;
  if (group.shared > 0) {
    family_ = group.family;
    ++shared_[group.shared];
  }
}

NodeLoads::NodeLoads(const Groups& groups) {
  for (const auto& [partition, group] : groups) {
    Add(group);
  }
}

void NodeLoads::Add(const SurveyedGroup& group) {
  for (const std::vector<NodeId>* members : {&group.voters, &group.learners}) {
    for (const NodeId node : *members) {
      Add(group, node);
    }
  }
}

void NodeLoads::Remove(const SurveyedGroup& group) {
  for (const std::vector<NodeId>* members : {&group.voters, &group.learners}) {
    for (const NodeId node : *members) {
      Remove(group, node);
    }
  }
}

void NodeLoads::Add(const SurveyedGroup& group, NodeId node) {
  if (group.partition == kMetaPartition) {
    return;
  }
  Sum& sum = sums_[node];
  ++sum.replicas;
  sum.small += group.bytes == 0 ? 1 : 0;
  sum.bytes += Costs(Cargo(group), node);
  if (group.shared > 0) {
    ++families_[{group.family, node}][group.shared];
  }
}

void NodeLoads::Remove(const SurveyedGroup& group, NodeId node) {
  if (group.partition == kMetaPartition) {
    return;
  }
  Sum& sum = sums_.at(node);
  --sum.replicas;
  sum.small -= group.bytes == 0 ? 1 : 0;
  sum.bytes -= Frees(Cargo(group), node);
  if (group.shared == 0) {
    return;
  }
  Cargo::SharedParts& parts = families_.at({group.family, node});
  if (--parts.at(group.shared) == 0) {
    parts.erase(group.shared);
  }
  if (parts.empty()) {
    families_.erase({group.family, node});
  }
}

NodeLoads::Sum NodeLoads::Of(NodeId node) const {
  const auto found = sums_.find(node);
  return found == sums_.end() ? Sum() : found->second;
}

std::uint64_t NodeLoads::Costs(const Cargo& cargo, NodeId node) const {
  if (cargo.shared_.empty()) {
    return cargo.own_;
  }
  const auto parts = families_.find({cargo.family_, node});
  const std::uint64_t there = parts == families_.end() ? 0 : parts->second.begin()->first;
  return cargo.own_ + std::max(cargo.shared_.begin()->first, there) - there;
}

std::uint64_t NodeLoads::Frees(const Cargo& cargo, NodeId node) const {
  if (cargo.shared_.empty()) {
    return cargo.own_;
  }
  const Cargo::SharedParts& parts = families_.at({cargo.family_, node});
  const auto stays = std::ranges::mismatch(parts, cargo.shared_).in1;
  return cargo.own_ + parts.begin()->first - (stays == parts.end() ? 0 : stays->first);
}

}  // namespace quorate::cluster
