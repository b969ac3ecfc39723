// Runs with read replicas: what befalls them beside the everyday events, and what they must never do.
// Clients use them like all nodes, so their reads must be linearizable, and their disks count for no write.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "cluster/cluster_admin.h"
#include "sim/cluster/checks.h"
#include "sim/cluster/client.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

// It has a replica that serves exactly if it should hold the repository. Otherwise it forwards.
std::string FindWrongHolding(RunState& place, NodeLife& life, SimulatedRepository& repository) {
  SimulatedClient client(place, 0);
  if (const Status read = client.Read(life, repository); !read) {
    return fmt::format("{} does not serve {}: {}", life.name(), repository.name,
                       read.error().ToString());
  }
  const std::vector<std::string>& hold = life.world().options.hold;
  const std::string name = life.node().catalog().FindName(repository.partition).value_or("");
  const bool should = hold.empty() || std::ranges::count(hold, name) > 0;
  return client.ReadAll(life, repository).has_value() == should
             ? ""
             : fmt::format("{} {} {}", life.name(), should ? "lacks" : "still holds", name);
}

}  // namespace

std::span<const SimulationRun::Event> SimulationRun::ReadReplicaEvents() {
  static constexpr auto kEvents = std::to_array<Event>({
      {"restart-reader", 10, 1, &SimulationRun::RestartReadReplica},
      {"cut-reader", 8, 1, &SimulationRun::CutOffReadReplica},
      {"far-reader", 3, 1, &SimulationRun::DelayReadReplica},
      {"no-readers", 3, 1, &SimulationRun::WorkWithoutReadReplicas},
      {"replace-reader", 3, 1, &SimulationRun::ReplaceReadReplica},
      {"order-reader", 3, 1, &SimulationRun::OrderReadReplica},
      {"stop", 4, 1, &SimulationRun::StopOne},
      {"power-cut", 8, 1, &SimulationRun::CutPower},
      {"pause", 3, 1, &SimulationRun::PauseOne},
      {"disconnect", 8, 1, &SimulationRun::Disconnect},
      {"weather", 4, 1, &SimulationRun::WorsenWeather},
      {"leaderships", 4, 2, &SimulationRun::MoveLeaderships},
      {"create", 6, 1, &SimulationRun::CreateRepository},
      {"delete", 6, 1, &SimulationRun::DeleteRepository},
      {"rename", 8, 1, &SimulationRun::RenameRepository},
      {"fork", 4, 1, &SimulationRun::Fork},
      {"leave-alone", 4, 1, &SimulationRun::LeaveAlone},
      {"prune", 6, 1, &SimulationRun::Prune},
      {"orders", 4, 2, &SimulationRun::GiveOrders},
      {"mend", 8, 1, &SimulationRun::Repair},
      {"lose-disk", 3, 3, &SimulationRun::LoseDisk},
      {"damage", 2, 3, &SimulationRun::DamageReplica},
      {"join", 4, 1, &SimulationRun::Join},
      {"leave", 4, 2, &SimulationRun::Leave},
  });
  return kEvents;
}

// It writes no archive. Renames lead out of what it holds, and back.
void SimulationRun::AddReadReplica() {
  const std::string name = fmt::format("reader-{}", ++last_node_);
  std::filesystem::create_directories(options_.folder + "/" + name);
  const auto configure = [this, holds_all = options_.year ||
                                            prng_.OneIn(2)](cluster::NodeOptions& options) {
    Configure(options, /*long_log=*/false);
    options.read_replica = true;
    if (!holds_all) {
      options.hold = {"repository-1", "repository-3", "repository-4"};
    }
    if (options_.inject) {
      options_.inject(options);
    }
  };
  const auto node = std::make_shared<SimulatedNode>(name, options_.folder + "/" + name, store_,
                                                    network_, log_, configure, targets_.get());
  node->UseLfsBucket(place_.lfs_bucket.get());
  place_.AddReadReplica(node);
  Start(*node);
}

SimulatedNode& SimulationRun::AnyReadReplica() {
  const RunState::Nodes readers = place_.read_replicas();
  return *readers[prng_.Below(readers.size())];
}

void SimulationRun::RestartReadReplica() {
  if (SimulatedNode& node = AnyReadReplica(); node.life() != nullptr) {
    Tell(node.name() + " loses power");
    node.CutPower(prng_);
    MayStart(node);
  }
}

void SimulationRun::CutOffReadReplica() {
  Isolate(AnyReadReplica());
}

void SimulationRun::DelayReadReplica() {
  Delay(AnyReadReplica(), AnySlowness());
}

// For longer than the time after which other nodes would be replaced.
void SimulationRun::WorkWithoutReadReplicas() {
  if (AnyNodeAtRest(1) == nullptr) {
    return;
  }
  for (const auto& node : place_.read_replicas()) {
    Isolate(*node);
  }
  CreateRepository();
  Prune();
  Work(milliseconds(6000));
  ExpectReaders();
  Eventually([this] { return FindUnrest(place_, log_); });
}

void SimulationRun::ReplaceReadReplica() {
  const SimulatedNode* const through = AnyNodeAtRest(1);
  if (through == nullptr) {
    return;
  }
  SimulatedNode& node = AnyReadReplica();
  const bool lost = prng_.OneIn(2);
  Tell(node.name() + (lost ? " loses its disk" : " leaves"));
  if (lost) {
    node.CutPower(prng_);
  }
  leaving_ = &node;
  ExpectRemoval(node.id(), *through);
  leaving_ = nullptr;
  if (node.life() != nullptr) {
    node.Stop();
  }
  node.LoseDisk();
  Start(node);
}

void SimulationRun::OrderReadReplica() {
  const std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr) {
    return;
  }
  const NodeId reader = AnyReadReplica().id();
  const PartitionId partition = place_.Choose(prng_)->partition;
  cluster::ClusterAdmin admin = life->node().admin();
  if (admin.TransferLeadership(partition, reader) ||
      admin.MoveReplica(partition, life->node().id(), reader) || admin.DrainNode(reader) ||
      admin.ReplaceNode(reader)) {
    place_.Fail("a command treats a read replica like a voter");
  }
}

void SimulationRun::CheckReadReplicasOnlyLearn() {
  if (!options_.read_replicas) {
    return;
  }
  const RunState::Nodes readers = place_.read_replicas();
  const auto only_reads = [&readers](NodeId id) {
    return id != NodeId{} && std::ranges::count(readers, id, &SimulatedNode::id) > 0;
  };
  for (const auto& node : place_.all_nodes()) {
    const std::shared_ptr<NodeLife> life = node->life();
    const auto groups =
        life ? life->node().admin().DescribePartitions() : Error(Code::kUnavailable, "");
    if (groups && std::ranges::any_of(*groups, [&](const cluster::PartitionDescription& group) {
          return only_reads(group.leader) || std::ranges::any_of(group.voters, only_reads);
        })) {
      place_.Fail(node->name() + " knows a read replica that votes or leads");
    }
  }
}

void SimulationRun::ExpectReadReplicasServe() {
  for (const auto& node : place_.read_replicas()) {
    for (const auto& repository : place_.repositories()) {
      if (repository->state == State::kThere) {
        Eventually([&] { return FindWrongHolding(place_, *node->life(), *repository); });
      }
    }
  }
}

}  // namespace quorate::sim
