#include "sim/cluster/year/year.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

#include "base/check.h"
#include "cluster/meta/running_time.h"
#include "env/testing/paths_below.h"
#include "env/testing/scheduler/scheduler.h"
#include "sim/cluster/checks.h"

namespace quorate::sim {
namespace {

using std::chrono::days;
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;

constexpr days kYear(365);
// Jobs are started in rounds of five seconds. After two rounds without progress, the nodes wait for a later time.
constexpr std::chrono::seconds kStalledAfter(11);
// Pruning may first reach repositories in which it finds nothing, and pauses four times as long as it works.
constexpr int kWalksForAll = 30;
// The leaps that the jobs get after they are due: pruning and expiry run daily.
constexpr std::array<std::chrono::seconds, 7> kJobLeaps = {
    minutes(11), minutes(61), hours(7), hours(25), minutes(11), hours(25), minutes(61)};
constexpr minutes kAsleepAfter(6);

// The highest counter that a running node has stored. Nothing: no node runs.
std::optional<std::chrono::microseconds> FindRunningTime(const RunState& place) {
  std::optional<std::chrono::microseconds> highest;
  for (const auto& node : place.all_nodes()) {
    if (const std::shared_ptr<NodeLife> life = node->life()) {
      const Result<std::chrono::microseconds> passed =
          life->node().metadata().running_time.Passed();
      highest = passed ? std::max(highest, std::optional(*passed)) : highest;
    }
  }
  return highest;
}

// A job that polls does not keep the scheduler from leaping, and would seem to take the whole leap.
bool RunsJob(const RunState& place) {
  return std::ranges::any_of(place.all_nodes(), [](const auto& node) {
    const std::shared_ptr<NodeLife> life = node->life();
    return life != nullptr && life->world().storage.load().running > 0;
  });
}

}  // namespace

SimulatedYear::SimulatedYear(SimulationRun& run)
    : run_(run),
      place_(run.place_),
      prng_(run.prng_),
      team_(place_, ledger_, prng_, std::bind_front(&SimulatedYear::Insist, this)),
      checks_(place_, ledger_, run.options_.folder + "/archive") {
}

void SimulatedYear::Play() {
  Begin();
  while (TrueNow() < begun_ + kYear && !failed()) {
    Work();
    if (!failed()) {
      Happen();
    }
    LetChangesBeStamped();
    LetPass(AnyLeap());
    AwaitJobs();
    RestoreOldest();
  }
  team_.ReadAll();
  NoteMoment();
  RestoreNewest();
  if (!failed()) {
    const std::string damage = run_.targets_->archive.FindDamage();
    Expect(damage.empty() ? "" : "the archive is damaged: " + damage);
  }
}

void SimulatedYear::Tell(const std::string& what) {
  const std::chrono::duration<double, days::period> day = TrueNow() - begun_;
  run_.Tell(fmt::format("day {:.2f}: {}", day.count(), what));
}

void SimulatedYear::Expect(const std::string& wrong) {
  if (!wrong.empty() && !failed()) {
    for (const std::filesystem::path& path : env::PathsBelow(run_.options_.folder + "/archive")) {
      run_.Tell(path.native().substr(run_.options_.folder.size()));  // The names have the times.
    }
    place_.Fail(fmt::format("day {}: {}", (TrueNow() - begun_) / days(1), wrong));
  }
}

void SimulatedYear::Insist(const std::string& what, const std::function<Status()>& request) {
  run_.Eventually([&] {
    const Status done = request();
    return done ? "" : what + ": " + done.error().ToString();
  });
  if (!failed()) {
    Tell(what);
  }
}

void SimulatedYear::Begin() {
  const std::size_t voters = std::array<std::size_t, 6>{1, 1, 1, 3, 3, 3}[prng_.Below(6)];
  const bool has_reader = prng_.OneIn(3);
  restarts_nightly_ = prng_.OneIn(3);
  ledger_.keep = days(prng_.OneIn(2) ? 30 : 60);
  // In large repositories, one job outlasts a round.
  git_times_ = {.any = milliseconds(20), .walk = milliseconds(prng_.OneIn(8) ? 6000 : 50)};
  run_.targets_ = std::make_unique<ClientTargets>(run_.options_.folder + "/archive");
  run_.targets_->keep = ledger_.keep;
  Tell(fmt::format("seed {}: {} voters{}, backups for {} days, walks of {} ms{}",
                   run_.options_.seed, voters, has_reader ? " and a read replica" : "",
                   ledger_.keep / days(1), git_times_.walk.count(),
                   restarts_nightly_ ? ", nightly restarts" : ""));
  for (std::size_t i = 0; i < voters; ++i) {
    SimulatedNode& node = run_.AddNode();
    node.SetGitTimes(git_times_);
    run_.Start(node);
  }
  if (has_reader) {
    run_.AddReadReplica();
  }
  Start({});
}

void SimulatedYear::Stop(const RunState::Nodes& nodes) {
  for (const auto& node : nodes) {
    if (node->life() != nullptr) {
      run_.errands_.emplace_back([node] { node->Stop(); });
    }
  }
  run_.errands_.clear();
}

// Returns when all groups have their voters.
void SimulatedYear::Start(const RunState::Nodes& nodes) {
  for (const auto& node : nodes) {
    run_.errands_.emplace_back([this, node] { run_.Start(*node); });
  }
  run_.errands_.clear();
  run_.Eventually([this] { return FindUnrest(place_, run_.log_); });
}

void SimulatedYear::RestartAll() {
  Tell("all nodes restart");
  Stop(place_.all_nodes());
  Start(place_.all_nodes());
}

void SimulatedYear::Work() {
  team_.Work();
  NoteMoment();
}

void SimulatedYear::NoteMoment() {
  SimulationRun::Pause(milliseconds(20));  // The archiver knows of a push only when it is applied.
  run_.Eventually([this] { return FindLag(place_); });
  if (!failed()) {
    ledger_.NoteMoment();
    Tell(fmt::format("the archive has moment {}", ledger_.moments.back().time.count()));
    SimulationRun::Pause(milliseconds(1));
  }
}

// The short ones end just before objects or backups may go.
std::chrono::seconds SimulatedYear::AnyLeap() {
  const seconds part_of_day(prng_.Below(80'000));
  switch (prng_.Below(4)) {
    case 0:
      return days(5 + prng_.Below(5)) + part_of_day;
    case 1:
      return ledger_.keep - days(1 + prng_.Below(15)) + part_of_day;
    default:
      return days(20 + prng_.Below(70)) + part_of_day;
  }
}

// Between two jobs, which would otherwise seem to have taken so long.
void SimulatedYear::Leap(seconds time) {
  constexpr milliseconds kPause(7);
  constexpr minutes kBusyMax(10);
  if (failed()) {
    return;
  }
  CheckKept();
  checks_.NoteArchiveFiles();
  for (const auto& node : place_.all_nodes()) {
    if (const std::shared_ptr<NodeLife> life = node->life()) {
      life->world().CountRunningTime();  // A leap may come in the first second of a term.
    }
  }
  const std::optional<std::chrono::microseconds> before = FindRunningTime(place_);
  for (milliseconds waited(0);
       RunsJob(place_) || !env::DeterministicScheduler::Mine()->TryLeap(time); waited += kPause) {
    if (waited > kBusyMax) {
      Expect("the nodes are never idle");
      return;
    }
    SimulationRun::Pause(kPause);
  }
  Tell(fmt::format("{} s have passed", time.count()));
  if (!before) {
    ledger_.NoteStop(time);
    NoteUncounted(time);
  } else if (time > cluster::RunningTime::kTickMax) {
    // A change of leaders may lose the tick.
    const auto find_uncounted = [&] {
      return *before + time - FindRunningTime(place_).value_or(*before);
    };
    for (milliseconds waited(0); find_uncounted() > seconds(0) && waited < seconds(1);
         waited += kPause) {
      SimulationRun::Pause(kPause);
    }
    NoteUncounted(find_uncounted());
  }
}

void SimulatedYear::NoteUncounted(std::chrono::microseconds time) {
  if (time > seconds(0)) {
    Tell(fmt::format("the running time lacks {} s", time / seconds(1)));
    ledger_.NoteUncounted(time);
    checks_.NoteUncounted(time);
  }
}

// Nodes that restart every night do so before any daily job has run. Mostly they have been running until then.
void SimulatedYear::LetPass(seconds time) {
  if (failed()) {
    return;
  }
  run_.Eventually([this] { return checks_.FindUnlistedTimeline(); });
  if (restarts_nightly_ ? TrueNow() + time - started_ >= days(1)
                        : time > days(2) && prng_.OneIn(8)) {
    const bool has_run = restarts_nightly_ && !prng_.OneIn(4);
    if (has_run) {
      Leap(time);
    }
    CheckKept();
    Tell("all nodes are stopped");
    Stop(place_.all_nodes());
    if (!has_run) {
      Leap(time);
    }
    Start(place_.all_nodes());
    started_ = TrueNow();
  } else if (time > days(2)) {
    Leap(kAsleepAfter);
    SimulationRun::Pause(milliseconds(500));
    Leap(time - kAsleepAfter);
  } else {
    Leap(time);
  }
  team_.PushToBusy();
}

void SimulatedYear::CheckKept() {
  ledger_.NoteTime();
  Expect(checks_.FindPrunedEarly());
  for (const YearRepository& repository : set_aside_) {
    Expect(checks_.FindErased(repository));
  }
}

// As long as they make progress. Returns what is left.
std::string SimulatedYear::RunJobs(UnixTime due) {
  constexpr minutes kRunMax(30);
  const UnixTime begun = TrueNow();
  std::string left;
  for (UnixTime changed = begun; !failed(); run_.Idle(milliseconds(500))) {
    run_.Eventually([&] {  // Waits for nodes that restart.
      if (std::string now = fmt::format("{}", fmt::join(checks_.ListOverdue(due), "; "));
          now != left) {
        left = std::move(now);
        changed = TrueNow();
        Tell("still due: " + (left.empty() ? "nothing" : left));
      }
      return "";
    });
    if (left.empty() || TrueNow() - changed > kStalledAfter + kWalksForAll * git_times_.walk) {
      break;
    }
    Expect(TrueNow() - begun > kRunMax ? "the jobs do not end: " + left : "");
  }
  return left;
}

void SimulatedYear::AwaitJobs() {
  const UnixTime due = TrueNow();
  std::string left = RunJobs(due);
  for (const seconds leap : kJobLeaps) {
    if (left.empty() || failed()) {
      break;
    }
    LetPass(leap);
    left = RunJobs(due);
  }
  Expect(left.empty() ? "" : "overdue for more than two days: " + left);
  if (!failed()) {
    Tell("all that was due has happened");
    CheckKept();
  }
}

// A stamp is due a day after the last one, and the hourly round must come after the tick that shows that.
void SimulatedYear::LetChangesBeStamped() {
  constexpr seconds kTimeForAll(30);
  constexpr seconds kTimeForTick(2);
  if (!failed() && ledger_.NeedsStamps()) {
    Leap(hours(26));
    // Otherwise a follower would learn of the tick only after its round.
    run_.Idle(kTimeForTick);
    Leap(minutes(61));
    run_.Idle(kTimeForAll + kWalksForAll * git_times_.walk);
    ledger_.NoteStamps();
  }
}

void SimulatedYear::Restore(const YearLedger::Moment& moment) {
  const std::string name = fmt::format("node-{}", ++run_.last_node_);
  const std::string folder = run_.options_.folder + "/" + name;
  Tell(fmt::format("{} is restored to moment {}", name, moment.time.count()));
  std::filesystem::create_directories(folder);
  {
    SimulatedNode node(
        name, folder, SimulatedNode::Store::kMemory, run_.network_, run_.log_,
        [](cluster::NodeOptions&) {}, nullptr);
    const Status started = node.Start({});
    const std::string wrong =
        started ? checks_.FindWrongRestore(moment, *node.life()) : started.error().ToString();
    Expect(wrong.empty()
               ? ""
               : fmt::format("the restore to day {}: {}", (moment.time - begun_) / days(1), wrong));
  }
  std::filesystem::remove_all(folder);
}

// It must not expire during the restore.
void SimulatedYear::RestoreOldest() {
  ledger_.NoteTime();
  const auto oldest = std::ranges::find_if(ledger_.moments, [](const YearLedger::Moment& moment) {
    return moment.kept_until > TrueNow() + hours(1);
  });
  if (!failed() && oldest != ledger_.moments.end()) {
    Restore(*oldest);
    ledger_.moments.erase(oldest);
  }
}

void SimulatedYear::RestoreNewest() {
  if (!failed()) {
    Restore(ledger_.moments.back());
  }
}

}  // namespace quorate::sim
