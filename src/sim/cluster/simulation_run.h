// SimulationRun is one run of SimulateCluster(). simulate.cc has its course from the start to the last check,
// and the other sources that are named below what befalls the cluster.
//
// One thread plays it. Clients and errands have threads of their own.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "cluster/recovery/recovery.h"
#include "env/posix/clock.h"
#include "env/posix/thread_pool.h"
#include "env/posix/timers.h"
#include "sim/cluster/client.h"
#include "sim/cluster/followers.h"
#include "sim/cluster/log.h"
#include "sim/cluster/node.h"
#include "sim/cluster/simulate.h"

namespace quorate::sim {

class SimulationRun {
 public:
  SimulationRun(const ClusterRunOptions& options, bool simulated)
      : options_(options), simulated_(simulated), prng_(options.seed), log_(options.log) {}
  ~SimulationRun() { StopClients(); }

  SimulationRun(const SimulationRun&) = delete;
  SimulationRun& operator=(const SimulationRun&) = delete;

  ClusterRunResult Play();

  struct Event {
    std::string_view name;
    std::uint64_t weight;  // 0: it happens only as `ClusterRunOptions::often`.
    std::size_t nodes_min;
    void (SimulationRun::*happen)();
  };
  static std::span<const Event> Events();
  static std::span<const Event> GreyEvents();
  static std::span<const Event> ReadReplicaEvents();
  static std::span<const Event> EventsOf(bool grey, bool read_replicas);

 private:
  friend class CapacityRun;
  friend class SimulatedYear;

  using milliseconds = std::chrono::milliseconds;
  using State = SimulatedRepository::State;

  enum class Volumes : std::uint8_t { kLog, kObjects, kBoth };

  void Tell(std::string_view what) { log_.Write("STORY", what); }
  static void Pause(milliseconds time) { std::this_thread::sleep_for(time); }
  // In a year it leaps over most of that time, because the nodes' ticks cost more than their jobs.
  void Idle(milliseconds time) const;
  // With requests at its beginning, which meet what has just happened.
  void Work(milliseconds time);
  std::size_t size() const { return place_.nodes().size(); }
  SimulatedNode& AnyNode() { return *place_.nodes()[prng_.Below(size())]; }

  void PlayEvents();
  void Configure(cluster::NodeOptions& node, bool long_log) const;
  std::size_t ChooseCluster();
  void Begin();
  SimulatedNode& AddNode();
  void Start(SimulatedNode& node);
  void Tend();
  bool IsRestartDue() const;
  void StopClients();
  void Repair();
  void CutAllPower();
  void Calm();
  void CheckAgain();
  void ExpectReaders();
  struct Progress {
    std::uint64_t bytes_of_copies = 0;
    std::uint64_t archived_files = 0;
    int restarts = 0;

    friend bool operator==(const Progress&, const Progress&) = default;
  };
  Progress MeasureProgress();
  // Waits until `find_problem` returns nothing. Fails the run after 90 seconds without progress.
  void Eventually(const std::function<std::string()>& find_problem);
  void CheckEnd();

  // events.cc
  void Happen();
  void StopOne();
  void CutPower();
  void MayStart(SimulatedNode& node);
  void Disconnect();
  void WorsenWeather();

  void MoveLeadership();
  void MoveLeaderships();
  void PauseOne();
  void CutForLong();
  std::shared_ptr<SimulatedRepository> NewRepository();
  void CreateRepository();
  void CreateThrough(const SimulatedNode& node);
  void DeleteRepository();
  void DeleteThrough(const SimulatedNode& node,
                     const std::shared_ptr<SimulatedRepository>& repository);
  void RenameRepository();
  void Prune();
  void LeaveAlone();

  // rare_faults.cc
  SimulatedNode* AnyNodeAtRest(std::size_t nodes_min = 3);
  SimulatedNode& AnyOther(const SimulatedNode& node);
  void Isolate(const SimulatedNode& node);
  void ExpectNotToLead(SimulatedNode& node);
  void SlowDisk();
  void FillDisk();
  void SetClock();
  void RestoreOldCopy();

  void DrainNode();
  void StayAway();
  void InterruptLongDetour();
  std::optional<cluster::TransferDescription> CauseCopy(const SimulatedNode& node);
  void OvertakeCopy();
  void LoseSourceOfCopy();
  void SleepWithoutOne();

  // overlaps.cc
  void Split();
  void SplitOff(const std::vector<const SimulatedNode*>& part);
  void DeleteAcrossSplit();
  void Fork();
  void ForkThrough(const SimulatedNode& node);
  void ForkWithoutOne();
  void PushBesidePrune();
  void GiveOrders();
  void EndDrains();
  void CreateBesideDrained();
  void RotAndCopy();
  void LoseIdleLeader();
  void Endure();

  // grey_faults.cc
  void WatchFarNode();
  void WatchSlowLinks();
  void WatchSlowVolume();
  void WatchSlowVolumes();
  void WatchHungVolume();
  void WatchFullNode();
  void WatchCutLink();
  void WatchCutNode();
  void WatchFlappingNode();
  void WatchSlowFailover();
  GreyFault SlowAllLinks();
  GreyFault SlowAllVolumes();
  void Watch(const GreyFault& fault);

  // machines.cc
  milliseconds AnySlowness();
  Volumes AnyVolumes() { return static_cast<Volumes>(prng_.Below(3)); }
  void Delay(const SimulatedNode& node, milliseconds round_trip);
  void DelayOne();
  void ChangeVolumes(const SimulatedNode& node, Volumes volumes, const std::string& what,
                     const std::function<void(SimulatedVolume&)>& change);
  void SlowSyncs(const SimulatedNode& node, Volumes volumes, milliseconds time);
  void SlowSyncsOfOne();
  void Hang(const SimulatedNode& node, Volumes volumes, milliseconds time);
  void Stall(SimulatedNode& node);
  void StallOne();
  void Fill(SimulatedNode& node);
  void FillOne();
  void SetClockOf(SimulatedNode& node);
  void SetOneClock();
  void MoveNodes();
  SimulatedNode* Harm();
  void LoseDisk();
  void Wipe(SimulatedNode& node);
  void DamageReplica();
  bool Rot(SimulatedNode& node);
  void RotOne();
  void CheckRotStays();
  void RepairMachines();

  // members.cc
  void Join();
  void FailToJoin();
  void Leave();
  void ReplaceNode();
  void RollNodes();
  void ChangeReplicas();
  void SetReplicas(std::shared_ptr<NodeLife> life, std::size_t replicas);
  void LoseTwoDisks();
  void FinishLeaving();
  void RemoveLost();
  void DeleteLostAsAdvised(const std::string& advice, NodeLife& through);
  void ExpectRemoval(NodeId id, const SimulatedNode& through);

  // takeovers.cc
  void UndoTakeovers();
  void BorrowName();

  // read_replicas.cc
  void AddReadReplica();
  SimulatedNode& AnyReadReplica();
  void RestartReadReplica();
  void CutOffReadReplica();
  void DelayReadReplica();
  void WorkWithoutReadReplicas();
  void ReplaceReadReplica();
  void OrderReadReplica();
  void CheckReadReplicasOnlyLearn();
  void ExpectReadReplicasServe();

  // losses.cc
  void LoseMajority();
  void LoseAllButOneMajority();
  void LoseNodes(const std::vector<NodeId>& spared);
  bool Recover(const std::map<PartitionId, std::vector<NodeId>>& intact);
  void Forgive(const cluster::RecoveryPlan& plan);
  void SplitHistory();

  // rules.cc
  void AddRule(const std::string& prefix);
  std::string FindMissingRule() const;

  // lfs_bucket.cc
  void StirLfsBucket();
  std::string FindUntidyLfsBucket();

  // restore.cc
  void AddWebhook();
  void AddQuota();
  void LoseArchive();
  void CheckTargets();
  void Restore(const SimulatedArchive::Moment& moment, const std::string& when);

  const ClusterRunOptions& options_;
  const bool simulated_;  // Time.
  Prng prng_;
  RunLog log_;
  std::uint64_t log_bytes_kept_ = 0;
  std::size_t inline_bytes_max_ = 0;
  bool crowded_ = false;  // Few repositories may be open.
  bool slow_copies_ = false;
  std::atomic<milliseconds> rest_;  // Of a client.
  bool zones_ = false;
  bool has_had_five_ = false;  // Replicas, perhaps.
  SimulatedNode::Store store_ = SimulatedNode::Store::kMemory;
  int last_repository_ = 0;
  int last_node_ = 0;
  int restarts_ = 0;                        // Those that nodes have asked for.
  std::atomic<int> advances_{0};            // How often a wait has seen progress.
  std::unique_ptr<ClientTargets> targets_;  // Null: the nodes have no archive and no webhook.
  std::vector<SimulatedArchive::Moment> moments_;  // One after each event.
  // By prefix: whether its rule was acknowledged. A recovery may lose them.
  std::map<std::string, std::shared_ptr<std::atomic<bool>>> rules_;
  std::map<std::string, bool> rules_in_feed_;  // Whether the feed was on when the rule was added.

  // Until the cluster is at rest again:
  bool may_harm_ = false;  // Every group survives the loss of a disk.
  SimulatedNode* harmed_ = nullptr;
  SimulatedNode* rotten_ = nullptr;
  SimulatedNode* leaving_ = nullptr;
  bool histories_meet_ = false;  // A node's catalog may be fenced before its start is complete.
  std::vector<NodeId> lost_;     // An administrator has yet to remove them.
  std::set<std::string>
      half_joined_;  // Addresses at which a lost disk may have had an id that the simulation run never saw.

  env::ThreadPool pool_{{.name = "network", .threads = 2}};
  env::PosixTimers timers_;
  env::PosixClock clock_;
  peer::MemoryNetwork network_{pool_, timers_, clock_};
  RunState place_;
  std::vector<std::jthread> clients_;
  std::vector<std::jthread> errands_;  // Creations and deletions under way.
};

}  // namespace quorate::sim
