// Nodes join and leave, amid whatever else is going on. Calm() does what an administrator has left to do.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/cluster_admin.h"
#include "sim/cluster/checks.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

constexpr std::size_t kNodesMax = 5;
constexpr const char* kWrongAddress = "nowhere:7081";

}  // namespace

void SimulationRun::Join() {
  if (size() <
      kNodesMax + (has_had_five_ ? 1 : 0)) {  // One of five replicas needs a place to move to.
    SimulatedNode& node = AddNode();
    Tell(node.name() + " joins");
    Repair();
  }
}

// The others list it, and cannot reach it.
void SimulationRun::FailToJoin() {
  SimulatedNode stranger(
      "nowhere", fmt::format("{}/stranger-{}", options_.folder, ++last_node_),
      SimulatedNode::Store::kMemory, network_, log_,
      [](cluster::NodeOptions& options) { options.cancelled = [] { return true; }; },
      targets_.get());
  const SimulatedNode& asked = AnyNode();
  Tell("a node with a wrong address asks " + asked.name() + " to take it in");
  for (const auto& node : place_.nodes()) {
    if (node.get() != &asked) {
      network_.Cut(node->address(), kWrongAddress);
    }
  }
  static_cast<void>(stranger.Start({asked.address()}));
}

void SimulationRun::Leave() {
  if (leaving_ != nullptr || harmed_ != nullptr || !lost_.empty()) {
    return;
  }
  SimulatedNode& node = AnyNode();
  std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr || node.id() == NodeId{}) {
    return;
  }
  leaving_ = &node;
  may_harm_ = false;
  place_.disks_meant = std::min<int>(place_.disks_meant, size() > 3 ? 2 : 1);
  errands_.emplace_back(
      [this, life = std::move(life), name = node.name(), id = node.id()]() mutable {
        const Status removed = life->node().admin().RemoveNode(id);
        Tell(fmt::format("{}, node {}, is removed through {}: {}", name, id.value, life->name(),
                         removed ? "ok" : removed.error().ToString()));
        life.reset();
      });
}

// The command is given again, whatever has become of it, and must end.
void SimulationRun::FinishLeaving() {
  if (leaving_ == nullptr) {
    return;
  }
  ExpectRemoval(leaving_->id(), AnyOther(*leaving_));
  Tell(leaving_->name() + " has left");
  if (leaving_->life() != nullptr) {
    leaving_->Stop();
  }
  place_.Remove(*std::exchange(leaving_, nullptr));
}

void SimulationRun::RemoveLost() {
  const SimulatedNode& through = leaving_ == nullptr ? AnyNode() : AnyOther(*leaving_);
  Eventually([&]() -> std::string {
    const std::shared_ptr<NodeLife> life = through.life();
    auto [done, answer] = cluster::World::Promise<Result<txn::Snapshot>>();
    life->node().meta().ReadSnapshot(std::move(done));
    if (!answer.get()) {
      return through.name() + " cannot read the catalog";
    }
    for (const cluster::NodeDescription& one : life->node().membership().DescribeNodes()) {
      const bool is_there = std::ranges::count(place_.nodes(), one.id, &SimulatedNode::id) > 0;
      if (one.peer_address == kWrongAddress ||
          (!is_there && half_joined_.contains(one.peer_address))) {
        lost_.push_back(one.id);
      }
    }
    return {};
  });
  half_joined_.clear();
  for (const NodeId id : std::exchange(lost_, {})) {
    ExpectRemoval(id, through);
  }
}

void SimulationRun::ExpectRemoval(NodeId id, const SimulatedNode& through) {
  const auto overdue = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  Eventually([&]() -> std::string {
    const std::shared_ptr<NodeLife> life = through.life();
    const Status removed = life->node().admin().RemoveNode(id);
    if (!removed && removed.error().code() == Code::kNotFound) {
      return {};
    }
    std::string why = removed ? "it leaves" : removed.error().ToString();
    if (removed && std::chrono::steady_clock::now() > overdue) {
      const Result<cluster::NodeLoad> load = life->node().admin().DescribeLoad(id);
      for (const cluster::RemovalWait& wait :
           load ? load->waits_for : std::vector<cluster::RemovalWait>()) {
        why += "; " + wait.reason;
      }
    }
    DeleteLostAsAdvised(why, *life);
    return fmt::format("node {} has not left: {}", id.value, why);
  });
}

void SimulationRun::ChangeReplicas() {
  if (const std::shared_ptr<NodeLife> life = AnyNode().life()) {
    const bool has_five = life->node().membership().replicas() == cluster::kReplicasMax;
    SetReplicas(life, has_five ? cluster::kDefaultReplicas : cluster::kReplicasMax);
  }
}

// It may be refused, or have an unknown outcome.
void SimulationRun::SetReplicas(std::shared_ptr<NodeLife> life, std::size_t replicas) {
  has_had_five_ = true;
  place_.disks_meant = std::min<int>(place_.disks_meant, 2);
  errands_.emplace_back([this, life = std::move(life), replicas]() mutable {
    const Status set = life->node().admin().SetReplicas(replicas);
    Tell(fmt::format("{} replicas through {}: {}", replicas, life->name(),
                     set ? "ok" : set.error().ToString()));
    life.reset();
  });
}

// Five replicas lose nothing, and serve.
void SimulationRun::LoseTwoDisks() {
  if (const SimulatedNode* const node = AnyNodeAtRest(cluster::kReplicasMax)) {
    SetReplicas(node->life(), cluster::kReplicasMax);
  }
  SimulatedNode* const node = AnyNodeAtRest(cluster::kReplicasMax);
  if (node == nullptr || ReplicasOf(place_) != cluster::kReplicasMax) {
    return;
  }
  Work(milliseconds(prng_.Below(20)));
  may_harm_ = false;
  place_.disks_meant = 1;
  Wipe(AnyOther(*node));
  Wipe(*node);
  ExpectReaders();
}

// An orchestrator gives no command, and stops the next node as soon as all have caught up.
void SimulationRun::RollNodes() {
  if (AnyNodeAtRest() == nullptr) {
    return;
  }
  may_harm_ = false;
  place_.disks_meant = 1;
  for (std::uint64_t left = 2 + prng_.Below(2); left > 0 && !place_.failure(); --left) {
    SimulatedNode& node = AnyNode();
    const bool is_wiped = !prng_.OneIn(3);
    Tell(fmt::format("{}, node {}, is replaced {} its disk", node.name(), node.id().value,
                     is_wiped ? "without" : "with"));
    node.CutPower(prng_);
    if (is_wiped) {
      node.LoseDisk();
    }
    ExpectReaders();
    Work(milliseconds(prng_.Below(500)));
    Start(node);
    Eventually([this] { return FindNotCaughtUp(place_); });
  }
  Eventually([this] { return FindUnrest(place_, log_); });
}

// The removal comes first, so the cluster is smaller for a while.
void SimulationRun::ReplaceNode() {
  SimulatedNode* const node = AnyNodeAtRest(2);
  if (node == nullptr) {
    return;
  }
  if (prng_.OneIn(2)) {
    Tell("the clients rest");
    place_.quiet = true;
    Pause(milliseconds(2500));
  }
  const NodeId id = node->id();
  const bool lost = size() >= 3 && prng_.OneIn(2);
  Tell(fmt::format("{}, node {}, {}", node->name(), id.value, lost ? "loses its disk" : "leaves"));
  may_harm_ = false;
  place_.disks_meant = 1;
  if (lost) {
    node->CutPower(prng_);
  }
  ExpectRemoval(id, AnyOther(*node));
  place_.quiet = false;
  if (!lost) {
    node->Stop();
  }
  node->LoseDisk();
  Tell(node->name() + " joins as a new node");
  Start(*node);
}

}  // namespace quorate::sim
