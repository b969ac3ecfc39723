// Faults for which the cluster promises more than to survive them. Each begins with a cluster at rest, so that
// the simulation run can expect that. machines.cc has most of them amid other faults.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>

#include "cluster/cluster_admin.h"
#include "sim/cluster/checks.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

double LogBytesOf(const SimulatedNode& node) {
  return node.life()->world().metrics.Value("quorate_log_written_bytes_total").value();
}

}  // namespace

// Null: the simulation run has failed, or fewer nodes are left.
SimulatedNode* SimulationRun::AnyNodeAtRest(std::size_t nodes_min) {
  Calm();
  return place_.failure() || size() < nodes_min ? nullptr : &AnyNode();
}

SimulatedNode& SimulationRun::AnyOther(const SimulatedNode& node) {
  while (true) {
    if (SimulatedNode& other = AnyNode(); &other != &node) {
      return other;
    }
  }
}

void SimulationRun::Isolate(const SimulatedNode& node) {
  Tell(node.name() + " is cut off");
  for (const auto& other : place_.all_nodes()) {
    network_.Cut(node.address(), other->address());
  }
}

void SimulationRun::ExpectNotToLead(SimulatedNode& node) {
  Eventually([&node] {
    const std::shared_ptr<NodeLife> life = node.life();
    return life->node().meta().status().leading || !life->node().repositories().ListLed().empty()
               ? node.name() + " still leads"
               : "";
  });
}

void SimulationRun::SlowDisk() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr) {
    return;
  }
  Stall(*node);
  CreateThrough(*node);  // The new group may cut its log before this node has written any of it.
  ExpectNotToLead(*node);
}

void SimulationRun::FillDisk() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr) {
    return;
  }
  Fill(*node);
  ExpectNotToLead(*node);
  Eventually([this, node] {
    const double before = LogBytesOf(*node);
    Work(milliseconds(1000));
    return LogBytesOf(*node) > before ? node->name() + " fills the rest of its disk" : "";
  });
  if (place_.failure()) {
    return;
  }
  // The others need it again.
  SimulatedNode& other = AnyOther(*node);
  if (prng_.OneIn(2)) {
    Tell(other.name() + " is stopped");
    other.Stop();
  } else {
    Tell(other.name() + " reaches only the full node");
    for (const auto& third : place_.nodes()) {
      if (third.get() != node) {
        network_.Cut(other.address(), third->address());
      }
    }
  }
  ExpectReaders();
  Tell(node->name() + " has room again");
  RepairMachines();
}

void SimulationRun::SetClock() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr) {
    return;
  }
  SetClockOf(*node);
  ExpectNotToLead(*node);
  RepairMachines();
}

// Another node misses the last writes, so these two would be a majority that lacks them.
void SimulationRun::RestoreOldCopy() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr) {
    return;
  }
  const NodeId before = node->life()->node().id();
  Tell("the disk of " + node->name() + " is copied");
  node->CutPower(prng_);
  node->CopyDisk();
  Calm();
  Work(milliseconds(1000));
  Isolate(AnyOther(*node));
  Work(milliseconds(prng_.Below(3000)));
  if (place_.failure()) {
    return;
  }
  Tell("the disk of " + node->name() + " is restored");
  place_.disks_meant = 1;
  node->CutPower(prng_);
  node->RestoreDisk();
  Repair();
  Eventually([&] {
    return node->life()->node().id() == before ? node->name() + " goes on with an old copy" : "";
  });
  Calm();
}

void SimulationRun::DrainNode() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr) {
    return;
  }
  const NodeId id = node->life()->node().id();
  const Status drained = AnyNode().life()->node().admin().DrainNode(id);
  Tell(fmt::format("{} is drained: {}", node->name(), drained ? "ok" : drained.error().ToString()));
  if (drained) {
    ExpectNotToLead(*node);
    Pause(milliseconds(prng_.Below(2000)));
  }
  Eventually([&] {
    const Status ended = node->life()->node().admin().EndDrain(id);
    return ended || ended.error().code() == Code::kConflict ? "" : ended.error().ToString();
  });
}

void SimulationRun::StayAway() {
  SimulatedNode* const node = AnyNodeAtRest(4);
  if (node == nullptr || size() <= ReplicasOf(place_)) {
    return;
  }
  const NodeId id = node->life()->node().id();
  Tell(node->name() + " stays away");
  node->CutPower(prng_);
  Eventually([&, &other = AnyOther(*node)] {
    const Result<cluster::NodeLoad> load = other.life()->node().admin().DescribeLoad(id);
    return load && load->replicas == 0 ? "" : node->name() + " is not replaced";
  });
}

// A node reaches all others through one, for longer than a node may be away. Then that one pauses for a moment.
void SimulationRun::InterruptLongDetour() {
  const SimulatedNode* const node = AnyNodeAtRest(4);
  if (node == nullptr) {
    return;
  }
  const SimulatedNode& third = AnyOther(*node);
  Tell(fmt::format("{} reaches only {}", node->name(), third.name()));
  log_.TakeBalanced();
  for (const auto& other : place_.nodes()) {
    if (other.get() != &third) {
      network_.Cut(node->address(), other->address());
    }
  }
  for (int turn = 0; turn < 4; ++turn) {
    MoveLeadership();
    Work(milliseconds(2000));
  }
  const auto before = third.life()->node().admin().DescribeCluster();
  Tell(third.name() + " is paused");
  network_.Pause(third.address());
  Work(milliseconds(200 + prng_.Below(1300)));
  network_.Resume(third.address());
  Work(milliseconds(1000));
  Work(milliseconds(1000));
  // A move that has begun before may end meanwhile, and the balancer may order another.
  const std::set<std::uint64_t> balanced = log_.TakeBalanced();
  for (const auto& group :
       before ? before->partitions : std::vector<cluster::PartitionDescription>()) {
    if (group.learners.empty() && !balanced.contains(group.id.value) &&
        ListVoters(*third.life(), group.id) != group.voters) {
      place_.Fail(
          fmt::format("group {} has replaced a node that was away for a moment", group.id.value));
    }
  }
  Repair();
}

// Has the node miss entries. Returns the copy that it begins then, if the leader has dropped them.
std::optional<cluster::TransferDescription> SimulationRun::CauseCopy(const SimulatedNode& node) {
  Isolate(node);
  Work(milliseconds(500));
  Work(milliseconds(3000));
  Repair();
  place_.Rouse(2);
  for (int look = 0; look < 50; ++look) {
    Pause(milliseconds(10));
    const auto cluster = node.life()->node().admin().DescribeCluster();
    if (cluster && !cluster->transfers.empty()) {
      return cluster->transfers.front();
    }
  }
  return std::nullopt;
}

// The next leader may have a longer log, from which the replica catches up before its copy is complete.
void SimulationRun::OvertakeCopy() {
  SimulatedNode* const node = AnyNodeAtRest();
  const auto copy = node == nullptr ? std::nullopt : CauseCopy(*node);
  for (const auto& other : place_.nodes()) {
    const NodeId next = copy ? other->life()->node().id() : NodeId{};
    if (copy && other.get() != node && next != copy->from &&
        other->life()->node().admin().TransferLeadership(copy->partition, next)) {
      Tell(fmt::format("{} shall lead partition {} during a copy", other->name(),
                       copy->partition.value));
      return;
    }
  }
}

// The next leader can commit nothing until the replica has a copy from there.
void SimulationRun::LoseSourceOfCopy() {
  SimulatedNode* const node = AnyNodeAtRest();
  const auto copy = node == nullptr ? std::nullopt : CauseCopy(*node);
  if (!copy) {
    return;
  }
  for (const auto& other : place_.nodes()) {
    if (other->life()->node().id() == copy->from) {
      Tell(other->name() + ", the source of a copy, loses power");
      other->CutPower(prng_);
    }
  }
  const auto begun = std::chrono::steady_clock::now();
  ExpectReaders();
  if (simulated_ && std::chrono::steady_clock::now() - begun > std::chrono::seconds(40)) {
    place_.Fail("a group stood still although most of its members ran");
  }
}

// The groups fall asleep with entries that one node lacks. No client helps it to get them.
void SimulationRun::SleepWithoutOne() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr) {
    return;
  }
  const auto sleep = [this] {
    place_.quiet = true;
    Eventually([this] { return FindAwakeOrBehind(place_); });
  };
  Tell("the clients rest");
  sleep();
  if (prng_.OneIn(2)) {
    Isolate(*node);
  } else if (!place_.failure()) {
    Tell(node->name() + " is stopped");
    node->Stop();
  }
  place_.avoided = node;
  place_.quiet = false;
  Work(milliseconds(500));
  place_.quiet = true;
  Pause(milliseconds(3500));
  Repair();
  sleep();
  Tell("the clients go on");
  place_.avoided = nullptr;
  place_.quiet = false;
}

}  // namespace quorate::sim
