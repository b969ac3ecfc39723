// Two ids have one name: a node starts with an empty disk, or a member moves to the machine of another one.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "sim/cluster/checks.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

constexpr std::chrono::seconds kTakeoverEnds(12);  // Or moves all that it can.
constexpr int kCreatedDuringTakeover = 3;

bool Lists(const SimulatedNode& through, NodeId id) {
  return std::ranges::count(through.life()->node().membership().DescribeNodes(), id,
                            &cluster::NodeDescription::id) > 0;
}

std::ptrdiff_t CountVotes(const SimulatedNode& through, PartitionId partition,
                          const std::array<NodeId, 2>& ids) {
  return std::ranges::count_if(ListVoters(*through.life(), partition),
                               [&ids](NodeId voter) { return std::ranges::count(ids, voter) > 0; });
}

}  // namespace

// A repository with votes on both former ids keeps them listed. So both disks may return, even at once.
void SimulationRun::UndoTakeovers() {
  const SimulatedNode* const stays = AnyNodeAtRest(cluster::kReplicasMax);
  if (stays == nullptr || ReplicasOf(place_) != cluster::kDefaultReplicas) {
    return;
  }
  const PartitionId stuck = place_.Choose(prng_)->partition;
  std::vector<NodeId> voters = ListVoters(*stays->life(), stuck);
  std::erase(voters, stays->id());
  RunState::Nodes emptied = place_.nodes();
  std::erase_if(emptied,
                [&](const auto& one) { return std::ranges::count(voters, one->id()) == 0; });
  if (emptied.size() < 2 ||
      ListVoters(*stays->life(), kMetaPartition).size() < cluster::kReplicasMax) {
    return;
  }
  emptied.resize(2);
  const std::array formers = {emptied[0]->id(), emptied[1]->id()};
  Tell(fmt::format("{} and {} start with empty disks", emptied[0]->name(), emptied[1]->name()));
  may_harm_ = false;
  place_.disks_meant = 1;
  for (const auto& node : emptied) {
    node->CutPower(prng_);
    node->CopyDisk();
    node->LoseDisk();
  }
  Repair();
  const std::size_t earlier = place_.repositories().size();
  Work(kTakeoverEnds);
  for (int i = 0; i < kCreatedDuringTakeover; ++i) {
    CreateThrough(*stays);
    errands_.clear();
  }
  Tend();
  if (place_.failure() || IsRestartDue() || stays->life() == nullptr) {
    return;
  }
  // The balancer may have moved a vote of the chosen repository just before. Another one may still need both disks.
  const auto repositories = place_.repositories();
  const bool can_return = std::ranges::any_of(repositories, [&](const auto& repository) {
    return CountVotes(*stays, repository->partition, formers) == 2 &&
           ListVoters(*stays->life(), repository->partition).size() == cluster::kDefaultReplicas;
  });
  const std::array successors = {emptied[0]->id(), emptied[1]->id()};
  for (std::size_t i = 0; can_return && i < repositories.size(); ++i) {
    if (CountVotes(*stays, repositories[i]->partition, successors) > (i < earlier ? 1 : 0)) {
      place_.Fail(repositories[i]->name + " has a vote on a successor that no former id had");
    }
  }
  for (const auto& node : emptied) {
    if (!can_return) {
      node->DropCopyOfDisk();
      continue;
    }
    Tell(fmt::format("the former disk of {} returns, and the new one is lost", node->name()));
    node->CutPower(prng_);
    node->RestoreDisk();
  }
  Repair();
  ExpectReaders();
  Eventually([this] { return FindUnrest(place_, log_); });
}

// Neither takes over from the other, although each runs for a while under the name that the catalog has for both.
void SimulationRun::BorrowName() {
  SimulatedNode* const owner = AnyNodeAtRest();
  if (owner == nullptr) {
    return;
  }
  SimulatedNode& guest = AnyOther(*owner);
  may_harm_ = false;
  owner->Stop();
  for (const bool returns : {false, true}) {
    SimulatedNode& runs = returns ? *owner : guest;
    const SimulatedNode& away = returns ? guest : *owner;
    if (guest.life() != nullptr) {
      guest.Stop();
    }
    guest.SwapAddress(*owner);
    Tell(fmt::format("{} starts at {}, and {} is down", runs.name(), runs.address(), away.name()));
    Start(runs);
    Work(kTakeoverEnds);
    if (runs.life() != nullptr && !Lists(runs, away.id())) {
      place_.Fail(fmt::format("{} has taken over from {}", runs.name(), away.name()));
    }
  }
  Repair();
}

}  // namespace quorate::sim
