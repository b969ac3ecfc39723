// What befalls the cluster during a year: power cuts, wrong clocks, and machines that return from snapshots.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <utility>

#include "base/check.h"
#include "cluster/cluster_admin.h"
#include "cluster/recovery/recovery_file.h"
#include "env/wall_clock.h"
#include "sim/cluster/checks.h"
#include "sim/cluster/year/year.h"

namespace quorate::sim {
namespace {

using env::WallClock;
using std::chrono::days;
using std::chrono::hours;
using std::chrono::minutes;

// A little more than two rounds of housekeeping.
constexpr std::chrono::milliseconds kTimeForHarm(10'500);
// The daily jobs come due with it, and the last moment lies before a small error.
constexpr hours kNextDay(25);
// A server that runs has a manifest of the last hour, which a leap has skipped.
constexpr std::chrono::milliseconds kUntilManifest(1500);

// A replica lacks entries of another one.
std::string FindBehind(const RunState& place) {
  std::map<PartitionId, Lsn> applied;
  for (const auto& node : place.all_nodes()) {
    const auto partitions = node->life()->node().admin().DescribePartitions();
    if (!partitions) {
      return partitions.error().ToString();
    }
    for (const cluster::PartitionDescription& one : *partitions) {
      if (!one.voters.empty() &&
          applied.try_emplace(one.id, one.applied).first->second != one.applied) {
        return fmt::format("the replicas of partition {} differ", one.id.value);
      }
    }
  }
  return {};
}

std::string FindUncheckedRecovery(RunState& place) {
  for (const auto& node : place.all_nodes()) {
    const Result<cluster::RecoveryReport> report =
        node->life()->node().admin().DescribeRecovery().at(node->id());
    if (!report || report->unchecked > 0) {
      return node->name() + " has not compared the result with the plan";
    }
    for (const cluster::RecoveryReport::Difference& one : report->differences) {
      place.Fail(fmt::format("after the recovery {} {}", one.repository, one.what));
    }
  }
  return {};
}

}  // namespace

struct SimulatedYear::WrongClock {
  seconds ahead{};
  seconds lasts{};  // Beside the seconds of work.
  bool begins_at_start = false;
  bool outlasts_restart = false;
  bool ends_at_start = false;

  // Whether the archive of a sole voter may look as it would with a right clock.
  bool MayPassUnseenAlone() const {
    return lasts >= days(1) || outlasts_restart || (begins_at_start && ahead <= days(30));
  }
};

void SimulatedYear::Happen() {
  const std::uint64_t lot = prng_.Below(20);
  if (lot < 5) {
    RunWithWrongClock();
  } else if (lot < 7) {
    CutPowerOfOne();
  } else if (lot < 9) {
    ReturnAllFromSnapshots();
  } else if (lot < 10 && run_.size() >= 3) {
    ReturnOneFromSnapshot();
  }
}

void SimulatedYear::CutPowerOfOne() {
  const RunState::Nodes nodes = place_.all_nodes();
  const std::shared_ptr<SimulatedNode>& node = nodes[prng_.Below(nodes.size())];
  team_.Work();
  Tell(node->name() + " loses power");
  node->CutPower(prng_);
  Start({node});
  NoteMoment();
}

SimulatedYear::WrongClock SimulatedYear::ChooseWrongClock() {
  constexpr std::array<seconds, 7> kErrors = {seconds(5), minutes(10), hours(3), days(3),
                                              days(20),   days(40),    days(600)};
  constexpr std::array<seconds, 4> kSpans = {seconds(0), seconds(0), hours(2), hours(50)};
  const seconds error = kErrors[prng_.Below(kErrors.size())];
  return {.ahead = prng_.OneIn(3) ? -error : error,
          .lasts = kSpans[prng_.Below(kSpans.size())],
          .begins_at_start = prng_.OneIn(4),
          .outlasts_restart = prng_.OneIn(6),
          .ends_at_start = prng_.OneIn(4)};
}

void SimulatedYear::SetClock(SimulatedNode& node, seconds ahead, bool restarts) {
  if (restarts) {
    node.Stop();
  }
  node.SetClock(ahead);
  ledger_.NoteClock(ahead);
  Tell(fmt::format("the clock of {} is {} s ahead{}", node.name(), ahead.count(),
                   restarts ? " at its start" : ""));
  if (restarts) {
    run_.Start(node);
    Start({});
  }
}

// A restore relies on the manifest that lists a segment within minutes, so no leap may skip that.
void SimulatedYear::LetPositionsBeListed() {
  run_.Idle(kUntilManifest);
  Leap(minutes(1));
  run_.Idle(2 * kUntilManifest);
}

// The jobs get a chance to do harm, and then must come due as if nothing had happened.
void SimulatedYear::RunWithWrongClock() {
  const RunState::Nodes nodes = place_.all_nodes();
  SimulatedNode& node = *nodes[prng_.Below(nodes.size())];
  const WrongClock clock = ChooseWrongClock();
  const bool may_pass_unseen =
      run_.size() == 1 && &node == place_.nodes().front().get() && clock.MayPassUnseenAlone();
  Leap(kNextDay);
  if (!prng_.OneIn(4)) {  // Otherwise the machine has just resumed from a pause.
    run_.Idle(kUntilManifest);
  }
  SetClock(node, clock.ahead, clock.begins_at_start);
  if (prng_.OneIn(2)) {
    SimulationRun::Pause(kNoticedWithin);
  }
  team_.Work();
  if (!may_pass_unseen && std::chrono::abs(clock.ahead) > clock.lasts + minutes(15)) {
    NoteMoment();
  }
  if (clock.outlasts_restart) {
    SetClock(node, clock.ahead, /*restarts=*/true);
  }
  if (clock.lasts > seconds(0)) {
    LetPositionsBeListed();
    Leap(clock.lasts);
    team_.Work();
  }
  run_.Idle(kTimeForHarm);
  SetClock(node, seconds(0), clock.ends_at_start);
  // Later changes may inherit a time that is only a little ahead.
  if (std::chrono::abs(clock.ahead) <= WallClock::kAheadMax) {
    Leap(WallClock::kAheadMax);
  }
  Work();
  RestoreNewest();
  RestoreOldest();
  // A leap looks like a stop. With one on either side of the correction, the archive cannot show which side was wrong.
  if (clock.ahead > WallClock::kAheadMax && clock.ahead < clock.lasts) {
    LetPositionsBeListed();
    for (seconds left = clock.ahead; left > seconds(0); left -= hours(1)) {
      Leap(hours(1) - minutes(2));
      LetPositionsBeListed();
      Leap(minutes(1));
      run_.Idle(kUntilManifest);
    }
  }
}

// The others refuse it, and it joins them again by itself.
void SimulatedYear::ReturnOneFromSnapshot() {
  DiscardSetAside();
  const std::shared_ptr<SimulatedNode> node = place_.nodes()[prng_.Below(run_.size())];
  Tell("the disk of " + node->name() + " is copied");
  node->CutPower(prng_);
  node->CopyDisk();
  Start({node});
  LetPass(days(1 + prng_.Below(12)));
  Work();
  run_.Eventually([this] { return FindBehind(place_); });
  if (failed()) {
    return;
  }
  Tell("the disk of " + node->name() + " is restored");
  const NodeId before = node->id();
  node->CutPower(prng_);
  node->RestoreDisk();
  run_.Start(*node);
  run_.Eventually([&] { return node->id() == before ? node->name() + " is an old copy" : ""; });
  Start({});
  team_.ReadAll();
}

// All voters go back to one moment, and the team goes on from there. A read replica keeps the other history.
void SimulatedYear::ReturnAllFromSnapshots() {
  DiscardSetAside();
  Tell("all nodes are stopped, and the disks of the voters are copied");
  Stop(place_.all_nodes());
  for (const auto& node : place_.nodes()) {
    node->CopyDisk();
  }
  Histories histories{.copied = ledger_.repositories};
  Start(place_.all_nodes());
  // Either history may get the higher terms.
  for (std::uint64_t left = prng_.Below(3); left > 0 && !failed(); --left) {
    RestartAll();
  }
  LetPass(hours(1 + prng_.Below(100)));
  team_.Create();
  Work();
  run_.Eventually([this] { return FindBehind(place_); });
  if (failed()) {
    return;
  }
  Tell("all nodes are stopped, and the voters return from their snapshots");
  CheckKept();
  Stop(place_.all_nodes());
  for (const auto& node : place_.nodes()) {
    node->RestoreDisk();
  }
  histories.of_reader = ledger_.repositories;
  ledger_.GoBackTo(histories.copied);
  Start(place_.nodes());
  team_.ReadAll();
  team_.Create();
  Work();
  if (!place_.read_replicas().empty() && !failed()) {
    RecoverAll(histories);
  }
}

// As in "Nodes that cannot run" of docs/runbooks/recovery.md. The operator chooses either history.
void SimulatedYear::RecoverAll(const Histories& histories) {
  Stop(place_.all_nodes());
  cluster::StoredRecovery recovery{.coordinator = place_.nodes().front()->id(), .decided = true};
  for (const auto& node : place_.all_nodes()) {
    QUORATE_CHECK(recovery.survivors.Add(node->Summarize().value()).has_value());
  }
  const NodeId reader = place_.read_replicas().front()->id();
  std::vector<cluster::HistoryChoice> choices;
  const bool prefers_reader = prng_.OneIn(2);
  cluster::RecoveryPlan plan = recovery.survivors.Plan().value();
  if (plan.FindOpenFork() == nullptr) {
    Expect("the survivors have two histories, and the plan asks for no choice");
    return;
  }
  for (; plan.FindOpenFork() != nullptr; plan = recovery.survivors.Plan().value()) {
    const cluster::RecoveryPlan::Fork& fork = *plan.FindOpenFork();
    const auto history = std::ranges::find_if(fork.histories, [&](const auto& one) {
      return (std::ranges::count(one.nodes, reader) > 0) == prefers_reader;
    });
    choices.push_back({.repository = fork.repository, .node = history->nodes.front()});
    QUORATE_CHECK(recovery.survivors.Choose(choices).has_value());
  }
  Tell(fmt::format("all nodes are recovered with the history of the {}",
                   prefers_reader ? "read replica" : "voters"));
  FollowPlan(plan, histories);
  env::PosixFileSystem files;
  for (const auto& node : place_.all_nodes()) {
    QUORATE_CHECK(cluster::SaveRecovery(recovery, node->data(), files).has_value());
  }
  Start(place_.all_nodes());
  team_.ReadAll();
  run_.Eventually([this] { return FindUncheckedRecovery(place_); });
  NoteMoment();
  CheckKept();
}

// Each push since the snapshots must continue, or the plan must name its repository as set aside.
void SimulatedYear::FollowPlan(const cluster::RecoveryPlan& plan, const Histories& histories) {
  const NodeId reader = place_.read_replicas().front()->id();
  const std::vector<YearRepository> of_voters = ledger_.repositories;
  std::vector<YearRepository> chosen;
  for (const cluster::RecoveryPlan::Group& group : plan.groups) {
    const auto& history = group.from == reader ? histories.of_reader : of_voters;
    const auto found = std::ranges::find(history, group.repository, &YearRepository::name);
    if (found != history.end()) {
      chosen.push_back(*found);
    } else if (!group.repository.empty()) {
      Expect(fmt::format("the plan takes {} from node {}, which lacks it", group.repository,
                         group.from.value));
    }
  }
  for (const auto* history : {&of_voters, &histories.of_reader}) {
    for (const YearRepository& one : *history) {
      const auto has_tip = [&one](const YearRepository& other) {
        return other.name == one.name && other.HasHad(one.tip());
      };
      if (std::ranges::any_of(chosen, has_tip) || std::ranges::any_of(histories.copied, has_tip)) {
        continue;
      }
      set_aside_.push_back(one);
      if (std::ranges::count(plan.set_aside, one.partition,
                             &cluster::RecoveryPlan::SetAside::partition) == 0) {
        Expect(fmt::format("the plan drops a push to {} without a word", one.name));
      }
    }
  }
  for (YearRepository& repository : chosen) {
    repository.NoteShared();  // Perhaps with a fork that is set aside.
  }
  ledger_.GoBackTo(std::move(chosen));
}

// Until then no job may delete it.
void SimulatedYear::DiscardSetAside() {
  CheckKept();
  for (const auto& node : set_aside_.empty() ? RunState::Nodes() : place_.all_nodes()) {
    Insist(node->name() + " discards what is set aside", [&node]() -> Status {
      QUORATE_TRY(node->life()->node().admin().DiscardKept(node->id()));
      return Ok();
    });
  }
  set_aside_.clear();
}

}  // namespace quorate::sim
