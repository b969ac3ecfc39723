// The events of a grey run. Each strikes a cluster at rest, and lasts while every node has a client.
#include <fmt/format.h>

#include <array>

#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

constexpr std::chrono::seconds kGreyWatched = kGreyGrace + std::chrono::seconds(5);
// Beyond the last check, and shorter than the time after which a node ends its process.
constexpr std::chrono::seconds kGreyHang = kGreyWatched + std::chrono::seconds(3);

}  // namespace

std::span<const SimulationRun::Event> SimulationRun::GreyEvents() {
  static constexpr auto kEvents = std::to_array<Event>({
      {"far-node", 3, 3, &SimulationRun::WatchFarNode},
      {"slow-links", 2, 3, &SimulationRun::WatchSlowLinks},
      {"slow-volume", 2, 3, &SimulationRun::WatchSlowVolume},
      {"slow-volumes", 2, 3, &SimulationRun::WatchSlowVolumes},
      {"hung-volume", 2, 3, &SimulationRun::WatchHungVolume},
      {"full-node", 1, 3, &SimulationRun::WatchFullNode},
      {"cut-link", 3, 3, &SimulationRun::WatchCutLink},
      {"cut-node", 1, 3, &SimulationRun::WatchCutNode},
      {"flapping-node", 1, 3, &SimulationRun::WatchFlappingNode},
      {"slow-failover", 2, 3, &SimulationRun::WatchSlowFailover},
  });
  return kEvents;
}

void SimulationRun::WatchFarNode() {
  const SimulatedNode& node = AnyNode();
  Delay(node, AnySlowness());
  Watch({.bad = {node.id()}});
}

void SimulationRun::WatchSlowLinks() {
  Watch(SlowAllLinks());
}

GreyFault SimulationRun::SlowAllLinks() {
  const milliseconds round_trip = AnySlowness();
  GreyFault fault;
  for (const auto& node : place_.nodes()) {
    Delay(*node, round_trip);
    fault.bad.push_back(node->id());
  }
  return fault;
}

void SimulationRun::WatchSlowVolume() {
  const SimulatedNode& node = AnyNode();
  const Volumes volumes = AnyVolumes();
  SlowSyncs(node, volumes, AnySlowness());
  Watch({.bad = {node.id()}});
}

void SimulationRun::WatchSlowVolumes() {
  Watch(SlowAllVolumes());
}

GreyFault SimulationRun::SlowAllVolumes() {
  const Volumes volumes = AnyVolumes();
  const milliseconds time = AnySlowness();
  GreyFault fault;
  for (const auto& node : place_.nodes()) {
    SlowSyncs(*node, volumes, time);
    fault.bad.push_back(node->id());
  }
  return fault;
}

void SimulationRun::WatchHungVolume() {
  const SimulatedNode& node = AnyNode();
  const bool of_log = prng_.OneIn(2);
  Hang(node, of_log ? Volumes::kLog : Volumes::kObjects, kGreyHang);
  const auto end = std::chrono::steady_clock::now() + kGreyHang;
  Watch({.kind = GreyFault::Kind::kRelayed,
         .bad = {node.id()},
         .volume = of_log ? "log" : "objects"});
  std::this_thread::sleep_until(end);
}

void SimulationRun::WatchFullNode() {
  SimulatedNode& node = AnyNode();
  Fill(node);
  Watch({.kind = GreyFault::Kind::kRelayed, .bad = {node.id()}});
}

void SimulationRun::WatchCutLink() {
  const SimulatedNode& one = AnyNode();
  const SimulatedNode& other = AnyOther(one);
  Tell(fmt::format("{} and {} are separated", one.name(), other.name()));
  network_.Cut(one.address(), other.address());
  Watch({.kind = GreyFault::Kind::kRelayed, .bad = {one.id(), other.id()}});
}

void SimulationRun::WatchCutNode() {
  const SimulatedNode& node = AnyNode();
  Isolate(node);
  Watch({.kind = GreyFault::Kind::kUnserved, .bad = {node.id()}});
}

void SimulationRun::WatchFlappingNode() {
  if (size() > 3) {  // Each loss could break a write that was forwarded to the node.
    WatchCutNode();
    return;
  }
  const SimulatedNode& node = AnyNode();
  errands_.emplace_back([this, &node, phase = milliseconds(2500 + prng_.Below(2000))] {
    for (milliseconds time(0); time < kGreyWatched; time += 2 * phase) {
      Isolate(node);
      Pause(phase);
      network_.Heal();
      Pause(phase);
    }
  });
  Watch({.kind = GreyFault::Kind::kFlapping, .bad = {node.id()}});
}

// The elections are slow, too.
void SimulationRun::WatchSlowFailover() {
  const GreyFault fault = prng_.OneIn(2) ? SlowAllLinks() : SlowAllVolumes();
  Work(milliseconds(prng_.Below(8000)));
  SimulatedNode& node = AnyNode();
  Tell(node.name() + " loses power");
  node.CutPower(prng_);
  Watch(fault);
}

// The fault has just begun. It ends after the last request.
void SimulationRun::Watch(const GreyFault& fault) {
  const GreyCheck check(fault, size());
  RunState::Nodes running = place_.nodes();
  std::erase_if(running, [](const auto& node) { return node->life() == nullptr; });
  const auto end = std::chrono::steady_clock::now() + kGreyWatched;
  const auto use = [this, &check, end](NodeLife& life, Prng prng) {
    SimulatedClient client(place_, prng.Next());
    client.ReportTo(check);
    while (std::chrono::steady_clock::now() < end && !place_.failure()) {
      client.ActThrough(life, *place_.Choose(prng));
      Pause(milliseconds(prng.Below(2000)));
    }
  };
  // The first client may still wait for an early request.
  const auto start_clients = [&] {
    for (const auto& node : running) {
      errands_.emplace_back([use, node, seed = prng_.Next()] { use(*node->life(), Prng(seed)); });
    }
  };
  place_.quiet = true;
  start_clients();
  Pause(kGreyGrace);
  start_clients();
  for (const auto& node : running) {
    errands_.emplace_back([this, &check, life = node->life()] {
      for (const GreyCheck::Complaint& found :
           {check.CheckReadiness(*life), check.CheckStatus(*life)}) {
        if (found) {
          place_.Fail(*found);
        }
      }
    });
  }
  errands_.clear();
  place_.quiet = false;
  Repair();
}

}  // namespace quorate::sim
