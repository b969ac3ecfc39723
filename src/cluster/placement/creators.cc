#include "cluster/placement/creators.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace quorate::cluster {
namespace {

// Passing a request on takes time, and the balancer evens out a few replicas.
constexpr double kReplicasAboveShareMax = 4;

}  // namespace

void Creators::SetCounts(Counts counts) {
  const MutexLock lock(mutex_);
  counts_ = std::move(counts);
}

void Creators::NoteCreated(const std::vector<NodeId>& members) {
  const MutexLock lock(mutex_);
  for (const NodeId node : members) {
    ++counts_[node];
    ++created_[node];
  }
}

std::optional<NodeId> Creators::ChooseOther(const NodesForReplicas& nodes, const Weights& weights,
                                            std::uint64_t salt,
                                            const std::vector<NodeId>& unfit) const {
  std::vector<NodeId> others = nodes.usable;
  std::erase(others, self_);
  if (others.size() < nodes.replicas || !nodes.zones.contains(self_)) {
    return std::nullopt;
  }
  const std::string& zone = nodes.zones.at(self_);
  std::set<std::string> zones = {zone};
  for (const NodeId node : others) {
    zones.insert(nodes.zones.at(node));
  }
  // The creator becomes a member, which a node must not while its takeover can be undone.
  const bool takes_over = nodes.namesakes.contains(self_);
  if (zones.size() <= nodes.replicas &&
      !takes_over) {  // Every zone gets a replica, however many it has.
    std::erase_if(others, [&](NodeId node) { return nodes.zones.at(node) != zone; });
  }
  std::erase_if(others, [&unfit](NodeId node) { return std::ranges::count(unfit, node) > 0; });
  if (others.empty() || (!takes_over && !IsAboveShare(others, weights))) {
    return std::nullopt;
  }
  return DrawNode(std::move(others), salt, weights);
}

// The allowance is granted once. Otherwise the balancer would renew it, and would have to move each repository of a slow import.
bool Creators::IsAboveShare(const std::vector<NodeId>& others, const Weights& weights) const {
  const MutexLock lock(mutex_);
  const bool has_allowance = CountExcess(created_, others, weights) <= kReplicasAboveShareMax;
  return CountExcess(counts_, others, weights) > (has_allowance ? kReplicasAboveShareMax : 0);
}

double Creators::CountExcess(const Counts& counts, const std::vector<NodeId>& others,
                             const Weights& weights) const {
  const auto count_of = [&counts](NodeId node) {
    return counts.contains(node) ? static_cast<double>(counts.at(node)) : 0;
  };
  const auto weight_of = [&weights](NodeId node) {
    return weights.contains(node) ? weights.at(node) : 1;
  };
  double replicas = count_of(self_);
  double weight = weight_of(self_);
  for (const NodeId node : others) {
    replicas += count_of(node);
    weight += weight_of(node);
  }
  return weight > 0 ? count_of(self_) - replicas * weight_of(self_) / weight : 0;
}

}  // namespace quorate::cluster
