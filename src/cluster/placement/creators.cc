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
  if (zones.size() <= nodes.replicas) {  // Every zone gets a replica, however many it has.
    std::erase_if(others, [&](NodeId node) { return nodes.zones.at(node) != zone; });
  }
  std::erase_if(others, [&unfit](NodeId node) { return std::ranges::count(unfit, node) > 0; });
  if (others.empty() || !IsAboveShare(others, weights)) {
    return std::nullopt;
  }
  return DrawNode(std::move(others), salt, weights);
}

bool Creators::IsAboveShare(const std::vector<NodeId>& others, const Weights& weights) const {
  MutexLock lock(mutex_);
  Counts counts = counts_;
  lock.Unlock();
  const auto weight_of = [&weights](NodeId node) {
    return weights.contains(node) ? weights.at(node) : 1;
  };
  const auto own = static_cast<double>(counts[self_]);
  double replicas = own;
  double weight = weight_of(self_);
  for (const NodeId node : others) {
    replicas += static_cast<double>(counts[node]);
    weight += weight_of(node);
  }
  return (own - kReplicasAboveShareMax) * weight > replicas * weight_of(self_);
}

}  // namespace quorate::cluster
