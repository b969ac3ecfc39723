// The everyday events of a story. They overlap, until an event repairs everything.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "cluster/cluster_admin.h"
#include "sim/cluster/simulation_run.h"

namespace quorate::sim {
namespace {

constexpr int kPrunings = 3;
constexpr std::chrono::milliseconds kPruningPause(20);

}  // namespace

std::span<const Story::Event> Story::Events() {
  static constexpr auto kEvents = std::to_array<Event>({
      {"stop", 6, 1, &Story::StopOne},
      {"power-cut", 12, 1, &Story::CutPower},
      {"pause", 4, 2, &Story::PauseOne},
      {"disconnect", 12, 2, &Story::Disconnect},
      {"weather", 6, 2, &Story::WorsenWeather},
      {"leaderships", 6, 2, &Story::MoveLeaderships},
      {"create", 6, 1, &Story::CreateRepository},
      {"delete", 6, 1, &Story::DeleteRepository},
      {"rename", 6, 1, &Story::RenameRepository},
      {"fork", 6, 1, &Story::Fork},
      {"leave-alone", 4, 1, &Story::LeaveAlone},
      {"prune", 6, 1, &Story::Prune},
      {"orders", 8, 2, &Story::GiveOrders},
      {"split", 6, 3, &Story::Split},
      {"mend", 8, 1, &Story::Repair},
      {"endure", 8, 3, &Story::Endure},
      {"stall", 4, 1, &Story::StallOne},
      {"fill", 4, 1, &Story::FillOne},
      {"wrong-clock", 2, 1, &Story::SetOneClock},
      {"move", 2, 2, &Story::MoveNodes},
      {"lose-disk", 4, 3, &Story::LoseDisk},
      {"damage", 4, 3, &Story::DamageReplica},
      {"bit", 4, 3, &Story::RotOne},
      {"join", 6, 1, &Story::Join},
      {"failed-join", 2, 1, &Story::FailToJoin},
      {"leave", 4, 2, &Story::Leave},
      {"replace", 1, 2, &Story::ReplaceNode},
      {"recover", 2, 2, &Story::LoseMajority},
      {"two-histories", 1, 3, &Story::SplitHistory},
      {"long-cut", 1, 2, &Story::CutForLong},
      {"slow-disk", 1, 3, &Story::SlowDisk},
      {"full-disk", 1, 3, &Story::FillDisk},
      {"clock", 1, 3, &Story::SetClock},
      {"old-disk", 1, 3, &Story::RestoreOldCopy},
      {"drain", 1, 3, &Story::DrainNode},
      {"stay-away", 1, 4, &Story::StayAway},
      {"late-copy", 1, 3, &Story::OvertakeCopy},
      {"lost-source", 1, 3, &Story::LoseSourceOfCopy},
      {"sleep", 1, 3, &Story::SleepWithoutOne},
      {"split-delete", 1, 5, &Story::DeleteAcrossSplit},
      {"missed-fork", 1, 3, &Story::ForkWithoutOne},
      {"drained-create", 1, 3, &Story::CreateBesideDrained},
      {"rot", 1, 3, &Story::RotAndCopy},
      {"idle-leader", 1, 3, &Story::LoseIdleLeader},
      {"archive-away", 3, 1, &Story::LoseArchive},
  });
  return kEvents;
}

void Story::Happen() {
  const auto often = std::ranges::find(Events(), options_.often, &Event::name);
  if (often != Events().end() && prng_.OneIn(2)) {
    (this->*(size() < often->nodes_min ? &Story::Join : often->happen))();
    return;
  }
  std::vector<const Event*> lots;
  for (const Event& event : Events()) {
    lots.insert(lots.end(), size() < event.nodes_min ? 0 : event.weight, &event);
  }
  (this->*lots[prng_.Below(lots.size())]->happen)();
}

void Story::MoveLeaderships() {
  for (std::uint64_t moves = 1 + prng_.Below(8); moves > 0; --moves) {
    MoveLeadership();
    Work(milliseconds(prng_.Below(100)));
  }
}

// The messages for it wait, and arrive all at once, long after they were sent.
void Story::PauseOne() {
  const StoryNode& node = AnyNode();
  if (node.life() != nullptr) {
    Tell(node.name() + " is paused");
    network_.Pause(node.address());
    Work(milliseconds(prng_.Below(4000)));
    Tell(node.name() + " goes on");
    network_.Resume(node.address());
  }
}

// Long enough for the others to cut their logs, that of the catalog among them.
void Story::CutForLong() {
  Isolate(AnyNode());
  for (int i = 0; i < 2; ++i) {
    Work(milliseconds(2000));
    CreateRepository();
  }
  Work(milliseconds(2000));
  Repair();
}

void Story::StopOne() {
  StoryNode& node = AnyNode();
  if (node.life() != nullptr) {
    Tell(node.name() + " is stopped");
    node.Stop();
    MayStart(node);
  }
}

void Story::CutPower() {
  const bool all = prng_.OneIn(6);
  for (const auto& node : place_.nodes()) {
    if (node->life() != nullptr && (all || prng_.OneIn(size()))) {
      Tell(node->name() + " loses power");
      node->CutPower(prng_);
      MayStart(*node);
    }
  }
}

void Story::MayStart(StoryNode& node) {
  if (!prng_.OneIn(3)) {
    Pause(milliseconds(prng_.Below(500)));
    Tell(node.name() + " starts");
    Start(node);
  }
}

void Story::Disconnect() {
  const StoryNode& one = AnyNode();
  const bool everywhere = prng_.OneIn(2);
  for (const auto& other : place_.nodes()) {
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

void Story::WorsenWeather() {
  const peer::MemoryNetwork::Weather weather{.lose_one_in = 5 + prng_.Below(30),
                                             .delay_max = milliseconds(prng_.Below(40))};
  Tell(fmt::format("one of {} messages is lost, and the others take up to {} ms",
                   weather.lose_one_in, weather.delay_max.count()));
  network_.SetWeather(weather);
}

void Story::MoveLeadership() {
  const std::shared_ptr<NodeLife> life = AnyNode().life();
  if (life == nullptr) {
    return;
  }
  const auto partitions = life->node().DescribePartitions();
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
std::shared_ptr<StoryRepository> Story::NewRepository() {
  std::map<std::string, State> names;  // With the state of their last repository.
  for (const auto& repository : place_.repositories()) {
    names[repository->name] = repository->state;
  }
  const auto free = std::ranges::find(names, State::kGone, &decltype(names)::value_type::second);
  const bool reuses = free != names.end() && !prng_.OneIn(3);
  const std::string fresh = fmt::format("repository-{}", ++last_repository_);
  auto repository = std::make_shared<StoryRepository>(reuses ? free->first : fresh);
  repository->reuses_name = reuses;
  return repository;
}

void Story::CreateRepository() {
  CreateThrough(AnyNode());
}

// A node that has no majority takes its time, and the story continues.
void Story::CreateThrough(const StoryNode& node) {
  std::shared_ptr<NodeLife> life = node.life();
  if (life == nullptr) {
    return;
  }
  const std::shared_ptr<StoryRepository> repository = NewRepository();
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

void Story::DeleteRepository() {
  const std::shared_ptr<StoryRepository> repository = place_.Choose(prng_);
  DeleteThrough(AnyNode(), repository);
}

void Story::DeleteThrough(const StoryNode& node,
                          const std::shared_ptr<StoryRepository>& repository) {
  std::shared_ptr<NodeLife> life = node.life();
  if (life == nullptr || repository == nullptr || repository->state != State::kThere ||
      last_repository_ < 3) {
    return;
  }
  repository->state = State::kDeleting;
  errands_.emplace_back([this, life = std::move(life), repository]() mutable {
    const Status archived = life->node().AwaitArchived(repository->name);  // As the server does.
    const std::string name =
        life->node().FindName(repository->partition).value_or(repository->name);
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
void Story::RenameRepository() {
  const std::shared_ptr<StoryRepository> repository = place_.Choose(prng_);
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
void Story::Prune() {
  const std::shared_ptr<StoryRepository> repository = place_.Choose(prng_);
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
      const Result<cluster::PruneReport> report = life->node().Prune(**open, {});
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
void Story::LeaveAlone() {
  const std::shared_ptr<StoryRepository> repository = place_.Choose(prng_);
  repository->left_alone = !repository->left_alone;
  Tell(fmt::format("{} is {}", repository->name,
                   repository->left_alone ? "left alone" : "used again"));
}

}  // namespace quorate::sim
