#include "sim/cluster/simulate.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <future>
#include <memory>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "cluster/testing/rot.h"
#include "env/testing/scheduler/scheduler.h"
#include "sim/cluster/capacity.h"
#include "sim/cluster/checks.h"
#include "sim/cluster/simulation_run.h"
#include "sim/cluster/year/year.h"

namespace quorate::sim {
namespace {

constexpr int kClients = 4;
constexpr int kRoused = 5;                        // Requests.
constexpr std::chrono::milliseconds kRest(4000);  // Of a client, at most.
constexpr std::chrono::milliseconds kBusyRest(100);
constexpr std::uint64_t kBusyOneIn = 25;
constexpr std::uint64_t kArchivesOneIn = 3;
constexpr std::uint64_t kQuotasOneIn = 4;
constexpr std::uint64_t kRulesOneIn = 7;
// A wait fails after so long without progress. A copy may wait a minute for its source.
constexpr std::chrono::seconds kTimeout(90);
// Copies or restarts that go on for so long are a loop. A slowed copy takes up to six minutes.
constexpr std::chrono::minutes kTimeoutMax(30);
constexpr std::chrono::seconds kProgressPeriod(10);  // Most waits end before the first measurement.
constexpr std::chrono::seconds kRestart(2);
constexpr std::chrono::seconds kEventMax(60);  // On average.
constexpr int kWaitsOfYearMax = 1000;
constexpr std::chrono::seconds kReplaceAfter(5);
constexpr std::chrono::seconds kScrubInterval(10);
constexpr std::string_view kUnusableDirectory = "this node cannot use its replica of the catalog";

}  // namespace

ClusterRunResult SimulationRun::Play() {
  std::promise<void> ended;
  const std::jthread watch([ends = ended.get_future(), this] {
    const auto ends_within = [&ends](std::chrono::seconds time) {
      return ends.wait_for(time) == std::future_status::ready;
    };
    // Every call ends. A leap ends one wait, however long it is.
    for (int waits = 0; options_.year && waits < kWaitsOfYearMax && !ends_within(kEventMax);) {
      ++waits;
    }
    for (int seen = 0; !ends_within(kEventMax * (options_.events + 2)); seen = advances_) {
      QUORATE_CHECK(advances_ != seen);
    }
  });
  if (options_.year) {
    SimulatedYear(*this).Play();
  } else if (options_.capacity) {
    CapacityRun(*this).Play();
  } else {
    PlayEvents();
  }
  if (place_.failure()) {
    Tell("FAILED: " + *place_.failure());
  }
  for (const auto& node : place_.all_nodes()) {
    if (node->life() != nullptr) {
      node->Stop();
    }
  }
  ended.set_value();
  return {.failure = place_.failure(), .acknowledged = place_.acknowledged};
}

void SimulationRun::PlayEvents() {
  Begin();
  const int events = options_.grey ? 1 : options_.events;
  for (int event = 0; event < events && !place_.failure(); ++event) {
    place_.Rouse(kRoused);
    std::this_thread::sleep_for(std::chrono::microseconds(prng_.Below(3000)));
    if (!options_.grey && options_.seed % kRulesOneIn == 0) {
      AddRule(fmt::format("team-{}/", event));
    }
    if (options_.lfs_bucket) {
      StirLfsBucket();
    }
    Happen();
    Work(milliseconds(prng_.Below(1000)));
    Tend();
    CheckRotStays();
    if (targets_ != nullptr) {
      moments_.push_back(SimulatedArchive::Now(place_));
      Tell(fmt::format("moment {} is {}", moments_.size(), moments_.back().until.unix_micros));
    }
  }
  if (!place_.failure()) {
    Calm();
  }
  StopClients();
  if (!place_.failure()) {
    Tell("the clients stop");
    if (!options_.grey) {
      CutAllPower();
    }
    if (options_.lfs_bucket) {
      Eventually([this] { return FindUntidyLfsBucket(); });
    }
    CheckEnd();
  }
  if (!place_.failure() && targets_ != nullptr) {
    CheckTargets();
  }
}

void SimulationRun::Idle(milliseconds time) const {
  constexpr milliseconds kRuns(5);
  constexpr milliseconds kStride(500);
  if (!options_.year) {
    Pause(time);
    return;
  }
  for (milliseconds left = time; left.count() > 0; left -= kRuns) {
    if (const milliseconds stride = std::min(left, kStride);
        env::DeterministicScheduler::Mine()->TryLeap(stride)) {
      left -= stride;
    }
    Pause(kRuns);
  }
}

void SimulationRun::Work(milliseconds time) {
  place_.Rouse(kRoused);
  Pause(time);
}

void SimulationRun::Configure(cluster::NodeOptions& node, bool long_log) const {
  if (options_.year) {
    return;
  }
  if (options_.capacity) {
    CapacityRun::Configure(options_.seed, node);
    return;
  }
  if (options_.grey) {  // The promised times hold for a server's settings. Some groups sleep.
    node.idle_close_after = options_.seed % 4 == 0 ? milliseconds(3000) : node.idle_close_after;
    return;
  }
  node.sync_interval = milliseconds(300);
  node.idle_close_after = milliseconds(1500);
  node.transactions.log_bytes_kept = long_log ? 8 << 20 : log_bytes_kept_;
  node.objects.inline_bytes_max = inline_bytes_max_;
  node.replace_after = kReplaceAfter;
  node.scrub_interval = kScrubInterval;
  node.open_partitions_max = crowded_ ? 2 : node.open_partitions_max;
  node.copy_bytes_per_second = slow_copies_ ? 50'000 : 0;
  if (options_.read_replicas && zones_) {
    node.leader_zones = {"zone-0"};
  }
}

// Most simulation runs are cheap. A busy one has RocksDB, and clients that hardly rest.
// Returns the number of nodes.
std::size_t SimulationRun::ChooseCluster() {
  if (options_.grey) {
    rest_ = kRest;
    return std::array<std::size_t, 6>{3, 3, 3, 3, 4, 5}[prng_.Below(6)];
  }
  const bool busy = options_.busy || options_.seed % kBusyOneIn == 0;
  const std::size_t nodes = std::array<std::size_t, 8>{1, 2, 3, 3, 3, 4, 5, 5}[prng_.Below(8)];
  log_bytes_kept_ = std::array<std::uint64_t, 3>{1, 2000, 8 << 20}[prng_.Below(3)];
  crowded_ = prng_.OneIn(6);
  slow_copies_ = prng_.OneIn(3);
  zones_ = prng_.OneIn(3);
  const bool packs_beside_log = prng_.OneIn(busy ? 3 : 10);  // Each such pack costs files.
  inline_bytes_max_ = packs_beside_log ? 100 : 128 << 10;
  store_ = busy ? SimulatedNode::Store::kRocksDb : SimulatedNode::Store::kMemory;
  rest_ = busy ? kBusyRest : kRest;
  if (options_.archives || options_.seed % kArchivesOneIn == 0) {
    targets_ = std::make_unique<ClientTargets>(options_.folder + "/archive");
  }
  if (options_.lfs_bucket) {
    place_.lfs_bucket = std::make_unique<SimulatedBucket>(
        options_.folder + "/lfs", targets_ == nullptr ? "" : options_.folder + "/archive",
        prng_.Next());
  }
  Tell(
      fmt::format("seed {}: {} nodes, which keep {} bytes of log for others, and packs of {} bytes "
                  "within it{}{}{}{}",
                  options_.seed, nodes, log_bytes_kept_, inline_bytes_max_, busy ? "; busy" : "",
                  crowded_ ? "; crowded" : "", zones_ ? "; zones" : "",
                  targets_ != nullptr ? "; archive" : ""));
  return nodes;
}

void SimulationRun::Begin() {
  const std::size_t nodes = ChooseCluster();
  for (std::size_t i = 0; i < nodes; ++i) {
    Start(AddNode());
    if (i == 0 && targets_ != nullptr) {
      AddWebhook();
    }
    if (i == 0 && !options_.grey && options_.seed % kQuotasOneIn == 1) {
      AddQuota();
    }
    if (i == 0) {
      CreateRepository();
      errands_.clear();  // Waits for it.
    }
  }
  if (nodes >= cluster::kReplicasMax && options_.seed % 2 == 0) {
    SetReplicas(place_.nodes().front()->life(), cluster::kReplicasMax);
  }
  for (std::uint64_t left = options_.read_replicas ? 1 + prng_.Below(2) : 0; left > 0; --left) {
    AddReadReplica();
  }
  CreateRepository();
  errands_.clear();
  for (int i = 0; i < kClients; ++i) {
    clients_.emplace_back([this, prng = Prng(prng_.Next())](const std::stop_token& stop) mutable {
      SimulatedClient client(place_, prng.Next());
      while (!stop.stop_requested()) {
        ++place_.acting;
        client.Act();
        --place_.acting;
        place_.Rest(milliseconds(prng.Below(static_cast<std::uint64_t>(rest_.load().count()))));
      }
    });
  }
  if (options_.grey || !prng_.OneIn(4)) {
    Calm();
  }
  if (options_.grey) {
    MoveLeaderships();
    Work(milliseconds(1000 + prng_.Below(3000)));
  }
  if (options_.lossy) {
    network_.SetWeather({.lose_one_in = 5, .delay_max = milliseconds(10)});
  }
}

// Some repositories reach the limit, and accept pushes again after pruning.
void SimulationRun::AddQuota() {
  const std::uint64_t each = prng_.OneIn(2) ? 3000 : 1 << 30;
  Tell(fmt::format("each repository may use {} bytes", each));
  const Status added = AnyNode().life()->node().metadata().ChangeAccess("story").SetQuota(
      access::kEverything, {.total_bytes = 1ULL << 40, .each_bytes = each, .repositories = 1000});
  if (!added) {
    place_.Fail("the quota is not set: " + added.error().ToString());
  }
}

// It does not run yet.
SimulatedNode& SimulationRun::AddNode() {
  const std::string name = fmt::format("node-{}", ++last_node_);
  std::filesystem::create_directories(options_.folder + "/" + name);
  const auto node = std::make_shared<SimulatedNode>(
      name, options_.folder + "/" + name, store_, network_, log_,
      [this, long_log = prng_.OneIn(4),
       zone = zones_ ? fmt::format("zone-{}", prng_.Below(3)) : ""](cluster::NodeOptions& options) {
        options.zone = zone;
        Configure(options, long_log);
        if (options_.inject) {
          options_.inject(options);
        }
      },
      targets_.get());
  node->UseLfsBucket(place_.lfs_bucket.get());
  place_.Add(node);
  return *node;
}

void SimulationRun::Start(SimulatedNode& node) {
  std::vector<std::string> join;
  for (const auto& other : place_.nodes()) {
    if (other.get() != &node && other.get() != leaving_ && other->id() != NodeId{}) {
      join.push_back(other->address());
    }
  }
  const Status started = node.Start(join);
  if (started || node.WantsRestart() || &node == leaving_) {
    return;
  }
  const std::string why = node.name() + " cannot start: " + started.error().ToString();
  if (histories_meet_ && started.error().message().starts_with(kUnusableDirectory)) {
    Tell(why);
  } else {
    place_.Fail(why);
  }
}

// Does what the server and its service manager do for a node. Nodes repair damage by themselves, so only their logs show it.
void SimulationRun::Tend() {
  for (const auto& node : place_.all_nodes()) {
    if (node->WantsRestart()) {
      Tell(node->name() + " restarts by itself");
      restarts_ += node.get() == leaving_ ? 0 : 1;
      node->EndForRestart(prng_);
      Start(*node);
    }
  }
  CheckReadReplicasOnlyLearn();
  if (const std::optional<std::string> surprise = log_.surprise()) {
    place_.Fail(*surprise);
  }
}

bool SimulationRun::IsRestartDue() const {
  return std::ranges::any_of(place_.all_nodes(), [this](const auto& node) {
    return node->WantsRestart() && node.get() != leaving_;
  });
}

void SimulationRun::StopClients() {
  for (std::jthread& client : clients_) {
    client.request_stop();
  }
  place_.Rouse(kClients);
  clients_.clear();
}

// Empty disks come last: their nodes wait for the others.
void SimulationRun::Repair() {
  Tell("the network is whole, and every node runs");
  network_.Heal();
  RepairMachines();
  if (targets_ != nullptr) {
    targets_->archive.away = false;
  }
  if (options_.lfs_bucket) {
    place_.lfs_bucket->away = false;
    place_.lfs_bucket->steady = true;
  }
  for (const bool empty : {false, true}) {
    for (const auto& node : place_.all_nodes()) {
      if (node->life() == nullptr && (node->id() == NodeId{}) == empty) {
        Start(*node);
      }
    }
  }
}

// All nodes start at once, and nobody leads. That takes less time than the timeouts of elections would.
void SimulationRun::CutAllPower() {
  for (bool may_repeat = true;; may_repeat = false) {
    Tell("all nodes lose power");
    for (const auto& node : place_.all_nodes()) {
      node->CutPower(prng_);
    }
    const int copies = log_.copies();
    const auto begun = std::chrono::steady_clock::now();
    for (const auto& node : place_.all_nodes()) {
      errands_.emplace_back([this, node] { Start(*node); });
    }
    errands_.clear();
    ExpectReaders();
    const std::chrono::duration<double> taken = std::chrono::steady_clock::now() - begun;
    Tell(fmt::format("all can be read after {:.3f} s", taken.count()));
    if (!simulated_ || taken <= kRestart) {
      return;
    }
    // A reader may have waited for the copy of a replica that was far behind. That says nothing of elections.
    if (!may_repeat || log_.copies() == copies) {
      place_.Fail(fmt::format("all can be read only {:.3f} s after a power cut", taken.count()));
      return;
    }
    CheckEnd();  // Waits for the other copies, which would start again after the next cut.
  }
}

void SimulationRun::ExpectReaders() {
  for (const auto& repository : place_.repositories()) {
    if (repository->state == State::kThere) {
      Eventually([&] { return FindNoReader(place_, *repository); });
    }
  }
}

// Groups have all their replicas again.
void SimulationRun::Calm() {
  Repair();
  errands_.clear();
  EndDrains();
  RemoveLost();
  FinishLeaving();
  Eventually([this] {
    return rotten_ != nullptr && cluster::HasRottenPack(rotten_->data())
               ? rotten_->name() + " has a rotten pack"
               : FindUnrest(place_, log_);
  });
  Eventually([this] { return FindNotCaughtUp(place_); });
  ExpectReadReplicasServe();
  may_harm_ = size() >= 3;
  harmed_ = rotten_ = nullptr;
  if (place_.failure()) {
    return;
  }
  place_.disks_meant = static_cast<int>(cluster::VotersFor(size(), ReplicasOf(place_)) / 2 + 1);
  Tell("the cluster is at rest");
  CheckAgain();
}

// A loss that was forgiven excuses no later one.
void SimulationRun::CheckAgain() {
  for (const auto& repository : place_.repositories()) {
    if (repository->unchecked && repository->state == State::kThere) {
      const bool was_quiet = place_.quiet.exchange(true);
      Eventually([this] { return place_.acting > 0 ? "a client waits for its answer" : ""; });
      repository->CheckAgain();
      place_.quiet = was_quiet;
    }
  }
}

// New uploads would keep the archive busy for ever, so it counts only after the clients have stopped.
SimulationRun::Progress SimulationRun::MeasureProgress() {
  const bool drains = targets_ != nullptr && clients_.empty();
  return {.bytes_of_copies = CountBytesOfCopies(place_),
          .archived_files = drains ? targets_->archive.CountLfsFiles() : 0,
          .restarts = restarts_};
}

void SimulationRun::Eventually(const std::function<std::string()>& find_problem) {
  const auto begun = std::chrono::steady_clock::now();
  std::string told;
  Progress progress{.restarts = restarts_};
  milliseconds measured(0);
  milliseconds advanced(0);
  Tend();
  while (!place_.failure()) {
    const std::string problem = IsRestartDue() ? "a node restarts" : find_problem();
    if (problem.empty()) {
      return;
    }
    if (problem != told) {
      Tell("not yet: " + problem);
      told = problem;
    }
    const auto waited =
        std::chrono::duration_cast<milliseconds>(std::chrono::steady_clock::now() - begun);
    Idle(std::clamp(waited / 4, milliseconds(100), milliseconds(500)));
    Tend();  // Before the verdict, because `find_problem` may have waited for a restart.
    if (waited - measured < kProgressPeriod) {
      continue;
    }
    measured = waited;
    if (const Progress now = MeasureProgress(); now != std::exchange(progress, now)) {
      advanced = waited;
      ++advances_;
    }
    if (waited - advanced >= kTimeout || waited > kTimeoutMax) {
      place_.Fail("the cluster does not come to rest: " + problem);
    }
    if (waited > kTimeout) {
      rest_ = kRest;  // Busy clients write faster than a slowed copy reads.
    }
  }
}

// Every node has the same, and what was acknowledged.
void SimulationRun::CheckEnd() {
  if (!rules_.empty()) {
    Eventually([this] { return FindMissingRule(); });
  }
  for (const auto& repository : place_.repositories()) {
    if (repository->state == State::kThere) {
      Eventually([&] { return FindDifference(place_, *repository); });
    } else if (repository->state == State::kGone) {
      Eventually([&] { return FindRemains(place_, *repository); });
    } else if (!repository->is_lost) {
      Eventually([&] { return FindUndecided(place_, *repository); });
    }
  }
}

ClusterRunResult SimulateCluster(const ClusterRunOptions& options) {
  const env::DeterministicScheduler* const turns = env::BeginScheduling(options.seed);
  if ((options.grey || options.year) && turns == nullptr) {
    return {.failure = "this run needs simulated time, which a build with a sanitizer lacks"};
  }
  ClusterRunResult result = SimulationRun(options, turns != nullptr).Play();
  result.digest = turns == nullptr ? 0 : turns->digest();
  return result;
}

}  // namespace quorate::sim
