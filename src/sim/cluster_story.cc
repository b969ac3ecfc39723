#include "sim/cluster_story.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <utility>

#include "sim/story.h"
#include "sim/story_checks.h"
#include "sim/turns.h"

namespace quorate::sim {
namespace {

constexpr int kClients = 6;
// For a cluster that comes to rest within seconds, unless a copy waits a minute for its source.
constexpr std::chrono::seconds kPatience(90);
constexpr std::chrono::seconds kRestart(2);
constexpr std::chrono::seconds kReplaceAfter(5);
constexpr std::chrono::seconds kScrubInterval(10);

}  // namespace

StoryResult Story::Play() {
  Begin();
  for (int event = 0; event < options_.events && !place_.failure(); ++event) {
    Happen();
    Pause(milliseconds(100 + prng_.Below(900)));
    Tend();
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

void Story::Configure(cluster::NodeOptions& node, bool long_log) const {
  node.sync_interval = milliseconds(300);
  node.idle_close_after = milliseconds(1500);
  node.transactions.log_bytes_kept = long_log ? 8 << 20 : log_bytes_kept_;
  node.objects.inline_bytes_max = inline_bytes_max_;
  node.replace_after = kReplaceAfter;
  node.scrub_interval = kScrubInterval;
  node.open_partitions_max = crowded_ ? 2 : node.open_partitions_max;
  node.copy_bytes_per_second = slow_copies_ ? 50'000 : 0;
  if (options_.plant) {
    options_.plant(node);
  }
}

void Story::Begin() {
  const std::size_t size = 3 + prng_.Below(3);
  log_bytes_kept_ = std::array<std::uint64_t, 3>{1, 20'000, 8 << 20}[prng_.Below(3)];
  crowded_ = prng_.OneIn(6);
  slow_copies_ = prng_.OneIn(3);
  const bool zones = prng_.OneIn(3);
  const bool packs_beside_log = prng_.OneIn(3);
  inline_bytes_max_ = packs_beside_log ? 100 : 128 << 10;
  rest_ = milliseconds(packs_beside_log ? 50 : 10);  // Each such pack costs a process.
  Tell(fmt::format(
      "seed {}: {} nodes, which keep {} bytes of log for others, and packs of {} bytes within it",
      options_.seed, size, log_bytes_kept_, inline_bytes_max_));
  for (std::size_t i = 0; i < size; ++i) {
    const std::string name = fmt::format("node-{}", i + 1);
    place_.nodes.push_back(std::make_unique<StoryNode>(
        name, options_.folder + "/" + name, network_, log_,
        [this, long_log = prng_.OneIn(4),
         zone = zones ? fmt::format("zone-{}", prng_.Below(3)) : ""](cluster::NodeOptions& node) {
          node.zone = zone;
          Configure(node, long_log);
        }));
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

void Story::Start(StoryNode& node) {
  std::vector<std::string> join;
  for (const auto& other : place_.nodes) {
    if (other.get() != &node) {
      join.push_back(other->address());
    }
  }
  if (const Status started = node.Start(join); !started && !node.WantsRestart()) {
    place_.Fail(node.name() + " cannot start: " + started.error().ToString());
  }
}

// Does what the server and its service manager do for a node. Nodes mend damage by themselves, so only their logs show it.
void Story::Tend() {
  for (const auto& node : place_.nodes) {
    if (node->WantsRestart()) {
      Tell(node->name() + " restarts by itself");
      node->EndForRestart(prng_);
      Start(*node);
    }
  }
  if (const std::optional<std::string> surprise = log_.surprise()) {
    place_.Fail(*surprise);
  }
}

void Story::StopClients() {
  for (std::jthread& client : clients_) {
    client.request_stop();
  }
  clients_.clear();
}

void Story::Mend() {
  Tell("the network is whole, and every node runs");
  network_.Heal();
  for (const auto& node : place_.nodes) {
    if (node->life() == nullptr) {
      Start(*node);
    }
  }
}

// All nodes start at once, and nobody leads. That takes less time than the timeouts of elections would.
void Story::CutAllPower() {
  Tell("all nodes lose power");
  for (const auto& node : place_.nodes) {
    node->CutPower(prng_);
  }
  const auto begun = std::chrono::steady_clock::now();
  for (const auto& node : place_.nodes) {
    errands_.emplace_back([this, &node] { Start(*node); });
  }
  errands_.clear();
  ExpectReaders();
  const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - begun;
  Tell(fmt::format("all can be read after {:.3f} s", taken.count()));
  if (simulated_ && taken > kRestart) {
    place_.Fail(fmt::format("all can be read only {:.3f} s after a power cut", taken.count()));
  }
}

void Story::ExpectReaders() {
  for (const auto& repository : place_.repositories()) {
    if (repository->state == State::kThere) {
      Eventually([&] { return FindNoReader(place_, *repository); });
    }
  }
}

// Groups have all their replicas again.
void Story::Calm() {
  Mend();
  errands_.clear();
  EndDrains();
  Eventually([this] { return FindUnrest(place_, log_); });
  Tell("the cluster is at rest");
}

void Story::Eventually(const std::function<std::string()>& find_trouble) {
  const auto end = std::chrono::steady_clock::now() + kPatience;
  std::string told;
  while (!place_.failure()) {
    Tend();
    const bool restarts =
        std::ranges::any_of(place_.nodes, [](const auto& node) { return node->WantsRestart(); });
    const std::string trouble = restarts ? "a node restarts" : find_trouble();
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
void Story::CheckEnd() {
  for (const auto& repository : place_.repositories()) {
    if (repository->state == State::kThere) {
      Eventually([&] { return FindDifference(place_, *repository); });
    } else if (repository->state == State::kGone) {
      Eventually([&] { return FindRemains(place_, *repository); });
    }
  }
}

StoryResult PlayStory(const StoryOptions& options) {
  const Turns* const turns = BeginTurns(options.seed);
  StoryResult result = Story(options, turns != nullptr).Play();
  result.digest = turns == nullptr ? 0 : turns->digest();
  return result;
}

}  // namespace quorate::sim
