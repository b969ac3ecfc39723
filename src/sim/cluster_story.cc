#include "sim/cluster_story.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "env/posix/clock.h"
#include "env/posix/thread_pool.h"
#include "env/posix/timers.h"
#include "sim/story_checks.h"
#include "sim/story_client.h"
#include "sim/story_log.h"
#include "sim/story_node.h"
#include "sim/turns.h"

namespace quorate::sim {
namespace {

using std::chrono::milliseconds;
using State = StoryRepository::State;

constexpr std::chrono::seconds kPruningFor(2);
constexpr milliseconds kPruningPause(50);
constexpr int kClients = 6;
constexpr std::chrono::minutes kPatience(1);  // For a cluster that comes to rest within seconds.
constexpr std::chrono::seconds kRestart(2);

class Story {
 public:
  Story(const StoryOptions& options, bool simulated)
      : options_(options), simulated_(simulated), prng_(options.seed), log_(options.log) {}
  ~Story() { StopClients(); }

  Story(const Story&) = delete;
  Story& operator=(const Story&) = delete;

  StoryResult Play() {
    Begin();
    for (int event = 0; event < options_.events && !place_.failure(); ++event) {
      Happen();
      Pause(milliseconds(100 + prng_.Below(900)));
    }
    if (!place_.failure()) {
      Calm();
    }
    StopClients();
    if (!place_.failure()) {
      Tell("the clients stop");
      CutAllPower();
      CheckEnd();
    }
    if (place_.failure()) {
      Tell("FAILED: " + *place_.failure());
    }
    for (const auto& node : place_.nodes) {
      if (node->life() != nullptr) {
        node->Stop();
      }
    }
    return {.failure = place_.failure(), .acknowledged = place_.acknowledged};
  }

 private:
  void Tell(std::string_view what) { log_.Write("STORY", what); }
  static void Pause(milliseconds time) { std::this_thread::sleep_for(time); }
  StoryNode& AnyNode() { return *place_.nodes[prng_.Below(place_.nodes.size())]; }

  // --- The cluster ---

  void Configure(cluster::NodeOptions& node) const {
    node.sync_interval = milliseconds(300);
    node.idle_close_after = milliseconds(1500);
    node.transactions.log_bytes_kept = log_bytes_kept_;
    node.objects.inline_bytes_max = inline_bytes_max_;
    if (options_.plant) {
      options_.plant(node);
    }
  }

  void Begin() {
    const std::size_t size = 3 + prng_.Below(3);
    log_bytes_kept_ = prng_.OneIn(2) ? 20'000 : 8 << 20;
    const bool packs_beside_log = prng_.OneIn(3);
    inline_bytes_max_ = packs_beside_log ? 100 : 128 << 10;
    rest_ = milliseconds(packs_beside_log ? 50 : 10);  // Each such pack costs a process.
    Tell(fmt::format(
        "seed {}: {} nodes, which keep {} bytes of log for others, and packs of {} bytes within it",
        options_.seed, size, log_bytes_kept_, inline_bytes_max_));
    for (std::size_t i = 0; i < size; ++i) {
      const std::string name = fmt::format("node-{}", i + 1);
      place_.nodes.push_back(
          std::make_unique<StoryNode>(name, options_.folder + "/" + name, network_, log_,
                                      [this](cluster::NodeOptions& node) { Configure(node); }));
      std::filesystem::create_directories(options_.folder + "/" + name);
      Start(*place_.nodes.back());
      if (i == 0) {
        CreateRepository();
        errands_.clear();  // Waits for it.
      }
    }
    CreateRepository();
    errands_.clear();
    if (options_.lossy) {
      network_.SetWeather({.lose_one_in = 5, .delay_max = milliseconds(10)});
    }
    for (int i = 0; i < kClients; ++i) {
      clients_.emplace_back([this, seed = prng_.Next()](const std::stop_token& stop) {
        StoryClient client(place_, seed);
        while (!stop.stop_requested()) {
          Pause(client.Act() ? rest_ : 3 * rest_);
        }
      });
    }
  }

  void Start(StoryNode& node) {
    std::vector<std::string> join;
    for (const auto& other : place_.nodes) {
      if (other.get() != &node) {
        join.push_back(other->name());
      }
    }
    if (const Status started = node.Start(join); !started) {
      place_.Fail(node.name() + " cannot start: " + started.error().ToString());
    }
  }

  void StopClients() {
    for (std::jthread& client : clients_) {
      client.request_stop();
    }
    clients_.clear();
  }

  // --- Events ---

  void Happen() {
    switch (prng_.Below(16)) {
      case 0:
        return StopOne();
      case 1:
      case 2:
        return CutPower();
      case 3:
      case 4:
        return Disconnect();
      case 5:
        return WorsenWeather();
      case 6:
        for (std::uint64_t moves = 1 + prng_.Below(8); moves > 0; --moves) {
          MoveLeadership();
          Pause(milliseconds(prng_.Below(100)));
        }
        return;
      case 7:
        return CreateRepository();
      case 8:
        return DeleteRepository();
      case 9:
      case 10:
        return LeaveAlone();
      case 11:
        return ReplaceNode();
      case 12:
      case 13:
        return Prune();
      default:
        return Mend();
    }
  }

  void StopOne() {
    StoryNode& node = AnyNode();
    if (node.life() != nullptr) {
      Tell(node.name() + " is stopped");
      node.Stop();
      MayStart(node);
    }
  }

  void CutPower() {
    const bool all = prng_.OneIn(6);
    for (const auto& node : place_.nodes) {
      if (node->life() != nullptr && (all || prng_.OneIn(place_.nodes.size()))) {
        Tell(node->name() + " loses power");
        node->CutPower(prng_);
        MayStart(*node);
      }
    }
  }

  void MayStart(StoryNode& node) {
    if (!prng_.OneIn(3)) {
      Pause(milliseconds(prng_.Below(500)));
      Tell(node.name() + " starts");
      Start(node);
    }
  }

  void Disconnect() {
    const StoryNode& one = AnyNode();
    const bool everywhere = prng_.OneIn(2);
    for (const auto& other : place_.nodes) {
      if (other.get() == &one || (!everywhere && prng_.OneIn(2))) {
        continue;
      }
      if (prng_.OneIn(3)) {
        Tell(fmt::format("{} reaches {} no more", one.name(), other->name()));
        network_.CutOneWay(one.name(), other->name());
      } else {
        Tell(fmt::format("{} and {} are separated", one.name(), other->name()));
        network_.Cut(one.name(), other->name());
      }
    }
  }

  void WorsenWeather() {
    const peer::MemoryNetwork::Weather weather{.lose_one_in = 5 + prng_.Below(30),
                                               .delay_max = milliseconds(prng_.Below(40))};
    Tell(fmt::format("one of {} messages is lost, and the others take up to {} ms",
                     weather.lose_one_in, weather.delay_max.count()));
    network_.SetWeather(weather);
  }

  // One that was removed, or has lost its disk, comes back as a new node. Before that every group has
  // all its replicas: otherwise the lost disk may be the only one that has a write.
  void ReplaceNode() {
    Calm();
    StoryNode& node = AnyNode();
    const StoryNode& other = *std::ranges::find_if(place_.nodes, [&node](const auto& one) {
                                return one.get() != &node;
                              })->get();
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
      const Status removed = other.life()->node().RemoveNode(id);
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

  void MoveLeadership() {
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
      const Status moved = life->node().TransferLeadership(one.id, to);
      Tell(fmt::format("node {} shall lead partition {}: {}", to.value, one.id.value,
                       moved ? "ok" : moved.error().ToString()));
    }
  }

  // Through any node. One that has no majority takes its time, and the story goes on.
  void CreateRepository() {
    std::shared_ptr<NodeLife> life = AnyNode().life();
    if (life == nullptr) {
      return;
    }
    const auto repository =
        std::make_shared<StoryRepository>(fmt::format("repository-{}", ++last_repository_));
    place_.Add(repository);
    errands_.emplace_back([this, life = std::move(life), repository]() mutable {
      const auto created = life->world().Create(repository->name);
      Tell(fmt::format("{} is created through {}: {}", repository->name, life->name(),
                       created ? "ok" : created.error().ToString()));
      if (created && !life->dead()) {
        repository->state = State::kThere;
      }
      life.reset();
    });
  }

  void DeleteRepository() {
    const std::shared_ptr<StoryRepository> repository = place_.Choose(prng_);
    std::shared_ptr<NodeLife> life = AnyNode().life();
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
  void Prune() {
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
  void LeaveAlone() {
    const std::shared_ptr<StoryRepository> repository = place_.Choose(prng_);
    repository->left_alone = !repository->left_alone;
    Tell(fmt::format("{} is {}", repository->name,
                     repository->left_alone ? "left alone" : "used again"));
  }

  void Mend() {
    Tell("the network is whole, and every node runs");
    network_.Heal();
    for (const auto& node : place_.nodes) {
      if (node->life() == nullptr) {
        Start(*node);
      }
    }
  }

  // --- The end ---

  // All nodes start at once, and nobody leads. That takes less time than the timeouts of elections would.
  void CutAllPower() {
    Tell("all nodes lose power");
    for (const auto& node : place_.nodes) {
      node->CutPower(prng_);
    }
    const auto begun = std::chrono::steady_clock::now();
    for (const auto& node : place_.nodes) {
      errands_.emplace_back([this, &node] { Start(*node); });
    }
    errands_.clear();
    for (const auto& repository : place_.repositories()) {
      if (repository->state == State::kThere) {
        Eventually([&] { return FindNoReader(place_, *repository); });
      }
    }
    const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - begun;
    Tell(fmt::format("all can be read after {:.3f} s", taken.count()));
    if (simulated_ && taken > kRestart) {
      place_.Fail(fmt::format("all can be read only {:.3f} s after a power cut", taken.count()));
    }
  }

  // Groups have all their replicas again.
  void Calm() {
    Mend();
    errands_.clear();
    Eventually([this] { return FindUnrest(place_, log_); });
    Tell("the cluster is at rest");
  }

  void Eventually(const std::function<std::string()>& find_trouble) {
    const auto end = std::chrono::steady_clock::now() + kPatience;
    std::string told;
    while (!place_.failure()) {
      const std::string trouble = find_trouble();
      if (trouble.empty()) {
        return;
      }
      if (trouble != told) {
        Tell("not yet: " + trouble);
        told = trouble;
      }
      if (std::chrono::steady_clock::now() > end) {
        place_.Fail("the cluster does not come to rest: " + trouble);
      }
      Pause(milliseconds(50));
    }
  }

  // Every node has the same, and what was acknowledged.
  void CheckEnd() {
    for (const auto& repository : place_.repositories()) {
      if (repository->state == State::kThere) {
        Eventually([&] { return FindDifference(place_, *repository); });
      } else if (repository->state == State::kGone) {
        Eventually([&] { return FindRemains(place_, *repository); });
      }
    }
  }

  const StoryOptions& options_;
  const bool simulated_;  // Time.
  Prng prng_;
  StoryLog log_;
  std::uint64_t log_bytes_kept_ = 0;
  std::size_t inline_bytes_max_ = 0;
  milliseconds rest_{0};  // Of a client.
  int last_repository_ = 0;

  env::ThreadPool pool_{{.name = "network", .threads = 2}};
  env::PosixTimers timers_;
  env::PosixClock clock_;
  peer::MemoryNetwork network_{pool_, timers_, clock_};
  StoryPlace place_;
  std::vector<std::jthread> clients_;
  std::vector<std::jthread> errands_;  // Creations and deletions under way.
};

}  // namespace

StoryResult PlayStory(const StoryOptions& options) {
  const Turns* const turns = BeginTurns(options.seed);
  StoryResult result = Story(options, turns != nullptr).Play();
  result.digest = turns == nullptr ? 0 : turns->digest();
  return result;
}

}  // namespace quorate::sim
