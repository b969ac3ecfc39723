// The everyday events of a story. They overlap, until an event mends everything.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <utility>

#include "cluster/cluster_admin.h"
#include "sim/story.h"

namespace quorate::sim {
namespace {

constexpr std::chrono::seconds kPruningFor(2);
constexpr std::chrono::milliseconds kPruningPause(50);

}  // namespace

std::span<const Story::Event> Story::Events() {
  static constexpr auto kEvents = std::to_array<Event>({
      {"stop", 3, &Story::StopOne},
      {"power-cut", 6, &Story::CutPower},
      {"pause", 2, &Story::PauseOne},
      {"disconnect", 6, &Story::Disconnect},
      {"long-cut", 1, &Story::CutForLong},
      {"weather", 3, &Story::WorsenWeather},
      {"leaderships", 3, &Story::MoveLeaderships},
      {"create", 3, &Story::CreateRepository},
      {"delete", 3, &Story::DeleteRepository},
      {"leave-alone", 6, &Story::LeaveAlone},
      {"replace", 3, &Story::ReplaceNode},
      {"prune", 6, &Story::Prune},
      {"mend", 3, &Story::Mend},
      {"slow-disk", 1, &Story::SlowDisk},
      {"full-disk", 1, &Story::FillDisk},
      {"clock", 1, &Story::SetClock},
      {"old-disk", 1, &Story::RestoreOldCopy},
      {"move", 1, &Story::MoveNode},
      {"damage", 1, &Story::DamageReplica},
      {"drain", 1, &Story::DrainNode},
      {"stay-away", 1, &Story::StayAway},
      {"late-copy", 1, &Story::OvertakeCopy},
      {"lost-source", 1, &Story::LoseSourceOfCopy},
      {"sleep", 1, &Story::SleepWithoutOne},
      {"split", 3, &Story::Split},
      {"split-delete", 1, &Story::DeleteAcrossSplit},
      {"fork", 3, &Story::Fork},
      {"missed-fork", 1, &Story::ForkWithoutOne},
      {"orders", 4, &Story::GiveOrders},
      {"drained-create", 1, &Story::CreateBesideDrained},
      {"rot", 1, &Story::RotAndCopy},
      {"idle-leader", 1, &Story::LoseIdleLeader},
  });
  return kEvents;
}

void Story::Happen() {
  const bool named = !options_.often.empty() && prng_.OneIn(2);
  std::vector<const Event*> lots;
  for (const Event& event : Events()) {
    if (!named || event.name == options_.often) {
      lots.insert(lots.end(), event.weight, &event);
    }
  }
  (this->*lots[prng_.Below(lots.size())]->happen)();
}

void Story::MoveLeaderships() {
  for (std::uint64_t moves = 1 + prng_.Below(8); moves > 0; --moves) {
    MoveLeadership();
    Pause(milliseconds(prng_.Below(100)));
  }
}

// The messages for it wait, and arrive all at once, long after they were sent.
void Story::PauseOne() {
  const StoryNode& node = AnyNode();
  if (node.life() != nullptr) {
    Tell(node.name() + " is paused");
    network_.Pause(node.address());
    Pause(milliseconds(prng_.Below(4000)));
    Tell(node.name() + " goes on");
    network_.Resume(node.address());
  }
}

// Long enough for the others to cut their logs, that of the directory among them.
void Story::CutForLong() {
  Isolate(AnyNode());
  for (int i = 0; i < 2; ++i) {
    Pause(milliseconds(2000));
    CreateRepository();
  }
  Pause(milliseconds(2000));
  Mend();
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
  for (const auto& node : place_.nodes) {
    if (node->life() != nullptr && (all || prng_.OneIn(place_.nodes.size()))) {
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
  for (const auto& other : place_.nodes) {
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

// One that was removed, or has lost its disk, comes back as a new node. Before that every group has
// all its replicas: otherwise the lost disk may be the only one that has a write.
void Story::ReplaceNode() {
  Calm();
  StoryNode& node = AnyNode();
  const StoryNode& other = AnyOther(node);
  if (place_.failure()) {
    return;
  }
  const NodeId id = node.life()->node().id();
  const bool lost = prng_.OneIn(2);
  Tell(fmt::format("{}, node {}, {}", node.name(), id.value, lost ? "loses its disk" : "leaves"));
  if (lost) {
    node.CutPower(prng_);
    node.LoseDisk();
  }
  Eventually([&]() -> std::string {
    const Status removed = other.life()->node().admin().RemoveNode(id);
    return removed || removed.error().code() == Code::kNotFound ? "" : removed.error().ToString();
  });
  Eventually([&]() -> std::string {
    const auto nodes = other.life()->node().DescribeNodes();
    return std::ranges::count(nodes, id, &cluster::NodeDescription::id) == 0
               ? ""
               : fmt::format("node {} does not leave", id.value);
  });
  if (!lost) {
    node.Stop();
    node.LoseDisk();
  }
  Tell(node.name() + " joins as a new node");
  Start(node);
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

// A node that has no majority takes its time, and the story goes on.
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
    const Status deleted = life->world().Delete(repository->name);
    Tell(fmt::format("{} is deleted through {}: {}", repository->name, life->name(),
                     deleted ? "ok" : deleted.error().ToString()));
    if (deleted && !life->dead()) {
      repository->state = State::kGone;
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
    const auto end = std::chrono::steady_clock::now() + kPruningFor;
    const auto open = life->world().Find(repository->name);
    std::uint64_t objects = 0;
    Status pruned = open ? Ok() : Status(open.error());
    while (pruned && std::chrono::steady_clock::now() < end) {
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
