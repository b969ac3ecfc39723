// Faults of disks, distances, clocks and addresses, amid whatever else is going on.
//
// A group of three survives the loss of one disk at any moment. So from one rest of the cluster to the next, one
// node may be harmed: it loses its disk, or its data is damaged.
#include <fmt/format.h>

#include <cstdlib>
#include <memory>

#include "cluster/disk/local_records.h"
#include "cluster/scrubbing/replica_checks.h"
#include "cluster/testing/rot.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

void SetFreeBytes(NodeLife& life, std::uint64_t bytes) {
  life.world().mounts.SetSpace("", env::FreeSpace{.bytes = bytes, .files = 1 << 30});
}

}  // namespace

std::chrono::milliseconds SimulationRun::AnySlowness() {
  return prng_.OneIn(4) ? kSlownessMax
                        : kSlownessMax * static_cast<int>(10 + prng_.Below(90)) / 100;
}

void SimulationRun::Delay(const SimulatedNode& node, milliseconds round_trip) {
  Tell(fmt::format("a round trip to {} takes {} ms", node.name(), round_trip.count()));
  for (const auto& other : place_.nodes()) {
    network_.SetDelay(node.address(), other->address(), round_trip / 2);
  }
}

void SimulationRun::DelayOne() {
  const SimulatedNode& node = AnyNode();
  Delay(node, AnySlowness());
}

void SimulationRun::ChangeVolumes(const SimulatedNode& node, Volumes volumes,
                                  const std::string& what,
                                  const std::function<void(SimulatedVolume&)>& change) {
  const std::shared_ptr<NodeLife> life = node.life();
  if (life != nullptr && volumes != Volumes::kObjects) {
    Tell(fmt::format("the log volume of {} {}", node.name(), what));
    change(life->disk().log_volume());
  }
  if (life != nullptr && volumes != Volumes::kLog) {
    Tell(fmt::format("the object volume of {} {}", node.name(), what));
    change(life->disk().object_volume());
  }
}

void SimulationRun::SlowSyncs(const SimulatedNode& node, Volumes volumes, milliseconds time) {
  ChangeVolumes(node, volumes, fmt::format("syncs in {} ms", time.count()),
                [time](SimulatedVolume& volume) { volume.SetSyncTime(time); });
}

void SimulationRun::SlowSyncsOfOne() {
  const SimulatedNode& node = AnyNode();
  const Volumes volumes = AnyVolumes();
  SlowSyncs(node, volumes, AnySlowness());
}

void SimulationRun::Hang(const SimulatedNode& node, Volumes volumes, milliseconds time) {
  ChangeVolumes(node, volumes, fmt::format("hangs for {} ms", time.count()),
                [time](SimulatedVolume& volume) { volume.HangFor(time); });
}

void SimulationRun::Stall(SimulatedNode& node) {
  if (const std::shared_ptr<NodeLife> life = node.life()) {
    const milliseconds time(3500 + prng_.Below(4000));
    const Volumes volumes = AnyVolumes();
    Hang(node, volumes, time);
    // RocksDB writes past the simulated volume.
    if (store_ == SimulatedNode::Store::kRocksDb && volumes != Volumes::kObjects) {
      life->world().log.Post([time] { Pause(time); });
    }
  }
}

void SimulationRun::StallOne() {
  Stall(AnyNode());
}

void SimulationRun::Fill(SimulatedNode& node) {
  if (const std::shared_ptr<NodeLife> life = node.life()) {
    Tell("the disk of " + node.name() + " is full");
    SetFreeBytes(*life, cluster::NodeOptions().free_bytes_min - 1);
  }
}

void SimulationRun::FillOne() {
  Fill(AnyNode());
}

void SimulationRun::SetClockOf(SimulatedNode& node) {
  if (const std::shared_ptr<NodeLife> life = node.life()) {
    const int sign = prng_.OneIn(2) ? 1 : -1;
    const auto ahead = sign * std::chrono::seconds(2 << prng_.Below(20));
    Tell(fmt::format("the clock of {} jumps by {} s", node.name(), ahead.count()));
    life->world().clock.ahead = ahead;
    if (targets_ != nullptr) {
      targets_->archive.NoteWrongClock(ahead);
    }
  }
}

void SimulationRun::SetOneClock() {
  SetClockOf(AnyNode());
}

void SimulationRun::RepairMachines() {
  for (const auto& node : place_.nodes()) {
    if (const std::shared_ptr<NodeLife> life = node->life()) {
      SetFreeBytes(*life, std::uint64_t{1} << 40);
      life->world().clock.ahead = std::chrono::seconds(0);
      life->disk().log_volume().SetSyncTime({});
      life->disk().object_volume().SetSyncTime({});
    }
  }
  if (targets_ != nullptr) {
    targets_->archive.NoteRightClocks();
  }
}

void SimulationRun::MoveNodes() {
  for (const auto& node : place_.nodes()) {
    if (node->life() != nullptr && prng_.OneIn(2)) {
      Tell(node->name() + " moves to another address");
      node->CutPower(prng_);
      node->Move();
    }
  }
  Repair();
}

// Null: another node is harmed already, or the groups need every disk.
SimulatedNode* SimulationRun::Harm() {
  if (std::exchange(may_harm_, false)) {
    harmed_ = &AnyNode();
    place_.disks_meant = 1;
  }
  return harmed_;
}

void SimulationRun::LoseDisk() {
  if (SimulatedNode* const node = Harm(); node != nullptr && node->id() != NodeId{}) {
    Wipe(*node);
  }
}

// It joins as a new node when the cluster is repaired.
void SimulationRun::Wipe(SimulatedNode& node) {
  Tell(fmt::format("{}, node {}, loses its disk", node.name(), node.id().value));
  lost_.push_back(node.id());
  if (node.life() != nullptr) {
    node.CutPower(prng_);
  } else {
    half_joined_.insert(node.address());
  }
  node.LoseDisk();
}

void SimulationRun::DamageReplica() {
  const SimulatedNode* const node = Harm();
  const std::shared_ptr<NodeLife> life = node == nullptr ? nullptr : node->life();
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  if (life == nullptr || repository->state != State::kThere) {
    return;
  }
  if (const auto open = life->world().Find(repository->name)) {
    Tell(fmt::format("{} finds damage in {}", node->name(), repository->name));
    log_.ExpectReplacement(node->name());
    life->node().replica_checks().GiveUp(**open);
  }
}

// False: it has no pack.
bool SimulationRun::Rot(SimulatedNode& node) {
  std::vector<std::filesystem::path> packs = cluster::ListPacks(node.data());
  // No other node has what a former replica is kept for, so nothing could repair it.
  std::erase_if(packs, [](const std::filesystem::path& pack) {
    const std::filesystem::path replica = pack.parent_path().parent_path().parent_path();
    const StorageId storage_id{std::strtoull(replica.filename().c_str(), nullptr, 10)};
    return std::ranges::any_of(
        std::filesystem::directory_iterator(replica.parent_path()), [storage_id](const auto& one) {
          const StorageId other{std::strtoull(one.path().filename().c_str(), nullptr, 10)};
          return other > storage_id && PartitionOf(other) == PartitionOf(storage_id);
        });
  });
  if (packs.empty()) {
    return false;
  }
  Tell("a bit flips in a pack of " + node.name());
  log_.ExpectDamage(node.name());
  rotten_ = &node;
  cluster::Rot(packs[prng_.Below(packs.size())]);
  return true;
}

void SimulationRun::RotOne() {
  if (SimulatedNode* const node = Harm()) {
    Rot(*node);
  }
}

void SimulationRun::CheckRotStays() {
  for (const auto& node : rotten_ == nullptr ? RunState::Nodes() : place_.nodes()) {
    if (node.get() != rotten_ && cluster::HasRottenPack(node->data())) {
      place_.Fail(fmt::format("the damage of {} has spread to {}", rotten_->name(), node->name()));
    }
  }
}

}  // namespace quorate::sim
