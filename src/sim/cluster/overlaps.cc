// Events in which a command or a second fault meets a fault that is not repaired yet.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <thread>
#include <utility>

#include "cluster/cluster_admin.h"
#include "sim/cluster/checks.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {

// Two nodes stay together.
void SimulationRun::Split() {
  const SimulatedNode& one = AnyNode();
  SplitOff({&one, &AnyOther(one)});
}

void SimulationRun::SplitOff(const std::vector<const SimulatedNode*>& part) {
  for (const SimulatedNode* const inside : part) {
    Tell(inside->name() + " is in a part that is split off");
    for (const auto& other : place_.nodes()) {
      if (std::ranges::count(part, other.get()) == 0) {
        network_.Cut(inside->address(), other->address());
      }
    }
  }
}

// One side has most nodes, and the other most replicas of the repository.
void SimulationRun::DeleteAcrossSplit() {
  SimulatedNode* const node = AnyNodeAtRest(5);
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  if (node == nullptr) {
    return;
  }
  const std::vector<NodeId> voters = ListVoters(*node->life(), repository->partition);
  std::vector<const SimulatedNode*> part;
  for (const auto& other : place_.nodes()) {
    if (other.get() != node && part.size() < 2 &&
        std::ranges::count(voters, other->life()->node().id()) > 0) {
      part.push_back(other.get());
    }
  }
  SplitOff(part);
  DeleteThrough(*node, repository);
  Work(milliseconds(3000));
  CreateThrough(*node);
  Work(milliseconds(1000));
  Work(milliseconds(1000));
  Repair();
}

void SimulationRun::Fork() {
  ForkThrough(AnyNode());
}

void SimulationRun::ForkThrough(const SimulatedNode& node) {
  const std::shared_ptr<SimulatedRepository> origin = place_.Choose(prng_);
  std::shared_ptr<NodeLife> life = node.life();
  if (life == nullptr || origin->state != State::kThere) {
    return;
  }
  const std::shared_ptr<SimulatedRepository> fork = NewRepository();
  fork->is_fork = true;
  place_.Add(fork);
  errands_.emplace_back([this, life = std::move(life), origin, fork,
                         slow = milliseconds(prng_.Below(1000))]() mutable {
    const auto stage = [&](const txn::Snapshot& /*origin*/,
                           const std::shared_ptr<cluster::Repository>& open,
                           txn::Transaction& transaction) {
      fork->partition = open->partition();
      Work(slow);
      return transaction.StageKey(kForkedKey, std::nullopt, origin->name);
    };
    const Status forked = life->node().repositories().Fork(
        {.from = origin->name, .to = fork->name, .actor = "story", .stage_refs = stage});
    Tell(fmt::format("{} is forked from {} through {}: {}", fork->name, origin->name, life->name(),
                     forked ? "ok" : forked.error().ToString()));
    if (forked && !life->dead()) {
      fork->state = State::kThere;
    }
    life.reset();
  });
}

// The node that has missed the fork is needed for its majority at once.
void SimulationRun::ForkWithoutOne() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr) {
    return;
  }
  Tell(node->name() + " is stopped");
  node->Stop();
  Pause(milliseconds(500));
  SimulatedNode& other = AnyOther(*node);
  ForkThrough(other);
  errands_.clear();
  Tell(other.name() + " loses power, and " + node->name() + " starts");
  other.CutPower(prng_);
  Start(*node);
  Work(milliseconds(prng_.Below(3000)));
}

// A push continues an abandoned history while a prune removes that. Either may win, but not both.
void SimulationRun::PushBesidePrune() {
  using Parent = SimulatedClient::Parent;
  constexpr int kRounds = 4;
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr || repository->state != State::kThere) {
    return;
  }
  errands_.emplace_back([this, life = std::move(life), repository, seed = prng_.Next()]() mutable {
    Prng prng(seed);
    SimulatedClient client(place_, prng.Next());
    const auto race = [&](milliseconds push_after, milliseconds plan_step) -> Status {
      QUORATE_TRY(client.Push(*life, *repository, Parent::kNone));
      const auto open = QUORATE_TRY(life->world().Find(repository->name));
      const std::jthread pusher([&] {
        Pause(push_after);
        const Status pushed = client.Push(*life, *repository, Parent::kAbandoned);
        Tell(fmt::format("{} continues its abandoned history: {}", repository->name,
                         pushed ? "ok" : pushed.error().ToString()));
      });
      // In a large repository a plan takes time.
      const auto on_step = [&](std::string_view /*line*/) { Pause(plan_step); };
      QUORATE_TRY(life->node().maintenance().Prune(*open, {.on_step = on_step}));
      return Ok();
    };
    for (int round = 0; round < kRounds && !life->dead(); ++round) {
      const milliseconds push_after(prng.Below(40));
      const Status pruned = race(push_after, milliseconds(prng.Below(20)));
      Tell(fmt::format("{} is pruned beside a push through {}: {}", repository->name, life->name(),
                       pruned ? "ok" : pruned.error().ToString()));
    }
    life.reset();
  });
}

// Whatever else is going on. They may be refused.
void SimulationRun::GiveOrders() {
  std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr) {
    return;
  }
  const std::vector<cluster::NodeDescription> nodes = life->node().membership().DescribeNodes();
  if (nodes.empty()) {
    return;
  }
  const NodeId from = nodes[prng_.Below(nodes.size())].id;
  const NodeId to = nodes[prng_.Below(nodes.size())].id;
  const PartitionId partition = place_.Choose(prng_)->partition;
  errands_.emplace_back(
      [this, life = std::move(life), from, to, partition, order = prng_.Below(4)]() mutable {
        const auto tell = [&](std::string_view command, const Status& done) {
          Tell(fmt::format("{} {} through {}: {}", command, from.value, life->name(),
                           done ? "ok" : done.error().ToString()));
        };
        cluster::ClusterAdmin admin = life->node().admin();
        if (order == 0) {
          tell("drain", admin.DrainNode(from));
        } else if (order == 1) {
          tell("replace", admin.ReplaceNode(from));
        } else {
          tell(fmt::format("move partition {} to {} from", partition.value, to.value),
               admin.MoveReplica(partition, from, to));
        }
        life.reset();
      });
}

void SimulationRun::EndDrains() {
  Eventually([this]() -> std::string {
    for (const auto& node : place_.nodes()) {
      if (node.get() == leaving_) {
        continue;
      }
      const std::shared_ptr<NodeLife> life = node->life();
      for (const cluster::NodeDescription& one : life->node().membership().DescribeNodes()) {
        if (one.drained) {
          static_cast<void>(life->node().admin().EndDrain(one.id));  // The next look tells.
          return fmt::format("node {} is drained", one.id.value);
        }
      }
    }
    return {};
  });
}

// An acknowledged write must be on two disks.
void SimulationRun::CreateBesideDrained() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr || !node->life()->node().admin().DrainNode(node->life()->node().id())) {
    return;
  }
  Tell(node->name() + " is drained and stopped");
  node->Stop();
  Pause(milliseconds(500));
  const SimulatedNode& other = AnyOther(*node);
  CreateThrough(other);
  errands_.clear();
  const std::shared_ptr<SimulatedRepository> created = place_.repositories().back();
  if (created->state == State::kThere &&
      ListVoters(*other.life(), created->partition).size() == 1) {
    place_.Fail(created->name + " acknowledges writes on one disk");
  }
}

// A bit flips, and another node needs copies. The damage must stay where it is, until it is repaired.
void SimulationRun::RotAndCopy() {
  SimulatedNode* const node = AnyNodeAtRest() == nullptr ? nullptr : Harm();
  if (node == nullptr || !Rot(*node)) {
    return;
  }
  SimulatedNode& other = AnyOther(*node);
  Isolate(other);
  Work(milliseconds(500));
  Work(milliseconds(3000));
  network_.Heal();
  if (size() < 5) {
    Join();
  }
  for (int look = 0; look < 5; ++look) {
    Work(milliseconds(400));
    CheckRotStays();
  }
}

// Its groups are open, and send no heartbeats.
void SimulationRun::LoseIdleLeader() {
  SimulatedNode* const node = AnyNodeAtRest();
  if (node == nullptr) {
    return;
  }
  place_.quiet = true;
  Pause(milliseconds(1300));
  Tell(node->name() + " loses power while the clients rest");
  node->CutPower(prng_);
  const auto begun = std::chrono::steady_clock::now();
  ExpectReaders();
  if (simulated_ && std::chrono::steady_clock::now() - begun > std::chrono::seconds(20)) {
    place_.Fail("an idle group did not notice that its leader is lost");
  }
  place_.quiet = false;
}

// Nothing is repaired but the network, of which a part stays split off. Whatever can serve must do so.
void SimulationRun::Endure() {
  network_.Heal();
  std::vector<const SimulatedNode*> part;
  RunState::Nodes connected;
  for (const auto& node : place_.nodes()) {
    if (prng_.OneIn(5) || node.get() == leaving_) {
      part.push_back(node.get());
    } else {
      connected.push_back(node);
    }
  }
  Tell("the network is whole, and the cluster endures the rest");
  SplitOff(part);
  for (const auto& repository : place_.repositories()) {
    Eventually([&] { return FindUnserved(place_, log_, connected, harmed_, *repository); });
  }
}

}  // namespace quorate::sim
