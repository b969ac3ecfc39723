// SimulatedYear lets a cluster with a server's settings pass through a year. No job is started by hand.
//
// The year is a series of stretches. In each the team works, an incident may happen, and days pass in one leap of all
// clocks. Then the nodes run until they have done all that has become due. year.cc has this course, and incidents.cc
// the wrong clocks and the snapshots.
//
// The thread of the SimulationRun plays it. A broken promise fails that run.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "sim/cluster/simulation_run.h"
#include "sim/cluster/year/checks.h"
#include "sim/cluster/year/ledger.h"
#include "sim/cluster/year/team.h"

namespace quorate::sim {

class SimulatedYear {
 public:
  // `run` has no nodes yet, and outlives it. REQUIRES: time is simulated.
  explicit SimulatedYear(SimulationRun& run);

  void Play();

 private:
  using seconds = std::chrono::seconds;

  bool failed() const { return place_.failure().has_value(); }
  void Tell(const std::string& what);
  void Expect(const std::string& wrong);
  void Insist(const std::string& what, const std::function<Status()>& request);

  void Begin();
  void Stop(const RunState::Nodes& nodes);
  void Start(const RunState::Nodes& nodes);
  void RestartAll();
  void Work();
  void NoteMoment();
  seconds AnyLeap();
  void Leap(seconds time);
  void NoteUncounted(std::chrono::microseconds time);
  void LetPass(seconds time);
  void CheckKept();
  std::string RunJobs(UnixTime due);
  void AwaitJobs();
  void LetChangesBeStamped();
  void Restore(const YearLedger::Moment& moment);
  void RestoreOldest();
  void RestoreNewest();

  // incidents.cc
  struct WrongClock;
  // The ledger has the third one, that of the voters.
  struct Histories {
    std::vector<YearRepository> copied{};
    std::vector<YearRepository> of_reader{};
  };
  void Happen();
  void CutPowerOfOne();
  WrongClock ChooseWrongClock();
  void SetClock(SimulatedNode& node, seconds ahead, bool restarts);
  void LetPositionsBeListed();
  void RunWithWrongClock();
  void ReturnOneFromSnapshot();
  void ReturnAllFromSnapshots();
  void RecoverAll(const Histories& histories);
  void FollowPlan(const cluster::RecoveryPlan& plan, const Histories& histories);
  void DiscardSetAside();

  SimulationRun& run_;
  RunState& place_;
  Prng& prng_;
  const UnixTime begun_ = TrueNow();
  bool restarts_nightly_ = false;
  UnixTime started_ = begun_;  // All nodes.
  SimulatedChildren::Times git_times_;
  YearLedger ledger_;
  YearTeam team_;
  YearChecks checks_;
  std::vector<YearRepository> set_aside_;  // Of histories that a recovery has not chosen.
};

}  // namespace quorate::sim
