// The everyday events of a simulation run. They overlap, until an event repairs everything.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "cluster/cluster_admin.h"
#include "cluster/housekeeping/archive_wait.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

constexpr int kPrunings = 3;
constexpr std::chrono::milliseconds kPruningPause(20);

}  // namespace

std::span<const SimulationRun::Event> SimulationRun::Events() {
  static constexpr auto kEvents = std::to_array<Event>({
      {"stop", 6, 1, &SimulationRun::StopOne},
      {"power-cut", 12, 1, &SimulationRun::CutPower},
      {"pause", 4, 2, &SimulationRun::PauseOne},
      {"disconnect", 12, 2, &SimulationRun::Disconnect},
      {"weather", 6, 2, &SimulationRun::WorsenWeather},
      {"leaderships", 6, 2, &SimulationRun::MoveLeaderships},
      {"create", 6, 1, &SimulationRun::CreateRepository},
      {"delete", 6, 1, &SimulationRun::DeleteRepository},
      {"rename", 6, 1, &SimulationRun::RenameRepository},
      {"fork", 6, 1, &SimulationRun::Fork},
      {"leave-alone", 4, 1, &SimulationRun::LeaveAlone},
      {"prune", 6, 1, &SimulationRun::Prune},
      {"prune-race", 0, 1, &SimulationRun::PushBesidePrune},
      {"orders", 8, 2, &SimulationRun::GiveOrders},
      {"split", 6, 3, &SimulationRun::Split},
      {"mend", 8, 1, &SimulationRun::Repair},
      {"endure", 8, 3, &SimulationRun::Endure},
      {"stall", 4, 1, &SimulationRun::StallOne},
      {"delay", 3, 2, &SimulationRun::DelayOne},
      {"slow-syncs", 3, 1, &SimulationRun::SlowSyncsOfOne},
      {"fill", 4, 1, &SimulationRun::FillOne},
      {"wrong-clock", 2, 1, &SimulationRun::SetOneClock},
      {"move", 2, 2, &SimulationRun::MoveNodes},
      {"lose-disk", 4, 3, &SimulationRun::LoseDisk},
      {"damage", 4, 3, &SimulationRun::DamageReplica},
      {"bit", 4, 3, &SimulationRun::RotOne},
      {"join", 6, 1, &SimulationRun::Join},
      {"failed-join", 2, 1, &SimulationRun::FailToJoin},
      {"leave", 4, 2, &SimulationRun::Leave},
      {"replace", 1, 2, &SimulationRun::ReplaceNode},
      {"roll", 2, 3, &SimulationRun::RollNodes},
      {"undo-takeovers", 15, 5, &SimulationRun::UndoTakeovers},
      {"borrow-name", 1, 3, &SimulationRun::BorrowName},
      {"recover", 2, 2, &SimulationRun::LoseMajority},
      {"recover-some", 0, 5, &SimulationRun::LoseAllButOneMajority},
      {"two-histories", 1, 3, &SimulationRun::SplitHistory},
      {"long-cut", 1, 2, &SimulationRun::CutForLong},
      {"slow-disk", 1, 3, &SimulationRun::SlowDisk},
      {"full-disk", 1, 3, &SimulationRun::FillDisk},
      {"clock", 1, 3, &SimulationRun::SetClock},
      {"old-disk", 1, 3, &SimulationRun::RestoreOldCopy},
      {"drain", 1, 3, &SimulationRun::DrainNode},
      {"stay-away", 1, 4, &SimulationRun::StayAway},
      {"long-detour", 0, 4, &SimulationRun::InterruptLongDetour},
      {"late-copy", 1, 3, &SimulationRun::OvertakeCopy},
      {"lost-source", 1, 3, &SimulationRun::LoseSourceOfCopy},
      {"sleep", 1, 3, &SimulationRun::SleepWithoutOne},
      {"split-delete", 1, 5, &SimulationRun::DeleteAcrossSplit},
      {"missed-fork", 1, 3, &SimulationRun::ForkWithoutOne},
      {"drained-create", 1, 3, &SimulationRun::CreateBesideDrained},
      {"rot", 1, 3, &SimulationRun::RotAndCopy},
      {"idle-leader", 1, 3, &SimulationRun::LoseIdleLeader},
      {"replicas", 20, 5, &SimulationRun::ChangeReplicas},
      {"two-disks", 3, 5, &SimulationRun::LoseTwoDisks},
      {"archive-away", 3, 1, &SimulationRun::LoseArchive},
  });
  return kEvents;
}

std::span<const SimulationRun::Event> SimulationRun::EventsOf(bool grey, bool read_replicas) {
  if (grey) {
    return GreyEvents();
  }
  return read_replicas ? ReadReplicaEvents() : Events();
}

void SimulationRun::Happen() {
  const std::span<const Event> events = EventsOf(options_.grey, options_.read_replicas);
  const auto often = std::ranges::find(events, options_.often, &Event::name);
  if (often != events.end() && (options_.grey || prng_.OneIn(2))) {
    (this->*(size() < often->nodes_min ? &SimulationRun::Join : often->happen))();
    return;
  }
  std::vector<const Event*> lots;
  for (const Event& event : events) {
    lots.insert(lots.end(), size() < event.nodes_min ? 0 : event.weight, &event);
  }
  (this->*lots[prng_.Below(lots.size())]->happen)();
}

void SimulationRun::MoveLeaderships() {
  for (std::uint64_t moves = 1 + prng_.Below(8); moves > 0; --moves) {
    MoveLeadership();
    Work(milliseconds(prng_.Below(100)));
  }
}

// The messages for it wait, and arrive all at once, long after they were sent.
void SimulationRun::PauseOne() {
  const SimulatedNode& node = AnyNode();
  if (node.life() != nullptr) {
    Tell(node.name() + " is paused");
    network_.Pause(node.address());
    Work(milliseconds(prng_.Below(4000)));
    Tell(node.name() + " goes on");
    network_.Resume(node.address());
  }
}

// Long enough for the others to cut their logs, that of the catalog among them.
void SimulationRun::CutForLong() {
  Isolate(AnyNode());
  for (int i = 0; i < 2; ++i) {
    Work(milliseconds(2000));
    CreateRepository();
  }
  Work(milliseconds(2000));
  Repair();
}

void SimulationRun::StopOne() {
  SimulatedNode& node = AnyNode();
  if (node.life() != nullptr) {
    Tell(node.name() + " is stopped");
    node.Stop();
    MayStart(node);
  }
}

void SimulationRun::CutPower() {
  const bool all = prng_.OneIn(6);
  for (const auto& node : place_.all_nodes()) {
    if (node->life() != nullptr && (all || prng_.OneIn(size()))) {
      Tell(node->name() + " loses power");
      node->CutPower(prng_);
      MayStart(*node);
    }
  }
}

void SimulationRun::MayStart(SimulatedNode& node) {
  if (!prng_.OneIn(3)) {
    Pause(milliseconds(prng_.Below(500)));
    Tell(node.name() + " starts");
    Start(node);
  }
}

void SimulationRun::Disconnect() {
  const SimulatedNode& one = AnyNode();
  const bool everywhere = prng_.OneIn(2);
  for (const auto& other : place_.all_nodes()) {
    if (other.get() == &one || (!everywhere && prng_.OneIn(2))) {
      continue;
    }
    if (prng_.OneIn(3)) {
      Tell(fmt::format("{} reaches {} no more", one.name(), other->name()));
      network_.CutOneWay(one.address(), other->address());
    } else {
      Tell(fmt::format("{} and {} are separated", one.name(), other->name()));
      network_.Cut(one.address(), other->address());
    }
  }
}

void SimulationRun::WorsenWeather() {
  const peer::MemoryNetwork::Weather weather{.lose_one_in = 5 + prng_.Below(30),
                                             .delay_max = milliseconds(prng_.Below(40))};
  Tell(fmt::format("one of {} messages is lost, and the others take up to {} ms",
                   weather.lose_one_in, weather.delay_max.count()));
  network_.SetWeather(weather);
}

void SimulationRun::MoveLeadership() {
  const std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr) {
    return;
  }
  const auto partitions = life->node().admin().DescribePartitions();
  if (!partitions || partitions->empty()) {
    return;
  }
  const cluster::PartitionDescription& one = (*partitions)[prng_.Below(partitions->size())];
  if (!one.voters.empty()) {
    const NodeId to = one.voters[prng_.Below(one.voters.size())];
    const Status moved = life->node().admin().TransferLeadership(one.id, to);
    Tell(fmt::format("node {} shall lead partition {}: {}", to.value, one.id.value,
                     moved ? "ok" : moved.error().ToString()));
  }
}

// It may get the name of one that was deleted.
std::shared_ptr<SimulatedRepository> SimulationRun::NewRepository() {
  std::map<std::string, State> names;  // With the state of their last repository.
  for (const auto& repository : place_.repositories()) {
    names[repository->name] = repository->state;
  }
  const auto free = std::ranges::find(names, State::kGone, &decltype(names)::value_type::second);
  const bool reuses = free != names.end() && !prng_.OneIn(3);
  const std::string fresh = fmt::format("repository-{}", ++last_repository_);
  auto repository = std::make_shared<SimulatedRepository>(reuses ? free->first : fresh);
  repository->reuses_name = reuses;
  return repository;
}

void SimulationRun::CreateRepository() {
  CreateThrough(AnyNode());
}

// A node that has no majority takes its time, and the simulation run continues.
void SimulationRun::CreateThrough(const SimulatedNode& node) {
  std::shared_ptr<NodeLife> life = node.life();
  if (life == nullptr) {
    return;
  }
  const std::shared_ptr<SimulatedRepository> repository = NewRepository();
  place_.Add(repository);
  errands_.emplace_back([this, life = std::move(life), repository]() mutable {
    const auto created = life->world().Create(repository->name);
    Tell(fmt::format("{} is created through {}: {}", repository->name, life->name(),
                     created ? "ok" : created.error().ToString()));
    if (created && !life->dead()) {
      repository->partition = (*created)->partition();
      repository->state = State::kThere;
    }
    life.reset();
  });
}

void SimulationRun::DeleteRepository() {
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  DeleteThrough(AnyNode(), repository);
}

void SimulationRun::DeleteThrough(const SimulatedNode& node,
                                  const std::shared_ptr<SimulatedRepository>& repository) {
  std::shared_ptr<NodeLife> life = node.life();
  if (life == nullptr || repository == nullptr || repository->state != State::kThere ||
      last_repository_ < 3) {
    return;
  }
  repository->state = State::kDeleting;
  errands_.emplace_back([this, life = std::move(life), repository]() mutable {
    const Status archived =
        life->node().archive_wait().Await(repository->name);  // As the server does.
    const std::string name =
        life->node().catalog().FindName(repository->partition).value_or(repository->name);
    const Status deleted = archived ? life->world().Delete(name) : archived;
    Tell(fmt::format("{} is deleted through {}: {}", repository->name, life->name(),
                     deleted ? "ok" : deleted.error().ToString()));
    if (deleted && !life->dead()) {
      repository->state = State::kGone;
    } else if (!archived && !repository->forgiven) {
      repository->state = State::kThere;
    }
    life.reset();
  });
}

// To a new name, or back to the first one. Clients continue using all of them.
void SimulationRun::RenameRepository() {
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr || repository == nullptr || repository->state != State::kThere) {
    return;
  }
  const std::string to =
      prng_.OneIn(3) ? repository->name : fmt::format("renamed-{}", prng_.Next());
  errands_.emplace_back([this, life = std::move(life), repository, to]() mutable {
    const Status renamed = life->world().Rename(repository->partition, to);
    Tell(fmt::format("{} is renamed to {} through {}: {}", repository->name, to, life->name(),
                     renamed ? "ok" : renamed.error().ToString()));
    if (renamed && !life->dead()) {
      const std::lock_guard lock(repository->mutex);
      repository->later_names.push_back(to);
    }
    life.reset();
  });
}

// Removes what no branch needs now, again and again, so that some of it meets pushes.
void SimulationRun::Prune() {
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr || repository == nullptr || repository->state != State::kThere) {
    return;
  }
  errands_.emplace_back([this, life = std::move(life), repository]() mutable {
    const auto open = life->world().Find(repository->name);
    std::uint64_t objects = 0;
    Status pruned = open ? Ok() : Status(open.error());
    for (int i = 0; pruned && i < kPrunings; ++i) {
      place_.Rouse(kPrunings);
      const Result<cluster::PruneReport> report =
          life->node().maintenance().Prune(**open, {.lfs_without_pointers = true});
      objects += report ? report->objects : 0;
      pruned = report ? Ok() : Status(report.error());
      Pause(kPruningPause);
    }
    Tell(fmt::format("{} is pruned through {}: {} objects, {}", repository->name, life->name(),
                     objects, pruned ? "ok" : pruned.error().ToString()));
    life.reset();
  });
}

// Groups that nobody uses fall asleep.
void SimulationRun::LeaveAlone() {
  const std::shared_ptr<SimulatedRepository> repository = place_.Choose(prng_);
  repository->left_alone = !repository->left_alone;
  Tell(fmt::format("{} is {}", repository->name,
                   repository->left_alone ? "left alone" : "used again"));
}

}  // namespace quorate::sim
