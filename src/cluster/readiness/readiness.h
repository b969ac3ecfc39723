// Readiness decides when a node that has started has caught up, so that an orchestrator may stop
// the next one (docs/decisions/0076). It checks these conditions in order:
//
//   1.  The node's catalog passes a read barrier.
//   2.  The node calls each working node, and each has called it (MutualReach).
//   3.  The node's former ids are being replaced (Takeover).
//   4.  The node has caught up in every group (catch_up_need.h). A sleeping replica compares the
//       end of its log with those of the other members, and wakes only if they differ. An open
//       replica passes a read barrier.
//
// Once all conditions have held, the node counts as caught up until it stops. A group that cannot
// recover is left out with a warning, because it would otherwise keep all its nodes out of service.
//
// Poll() is for one thread at a time, and blocks on other nodes. Check() is safe from any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/disk/local_records.h"
#include "cluster/liveness/mutual_reach.h"
#include "cluster/placement/takeover.h"
#include "cluster/readiness/catch_up_need.h"
#include "cluster/sleep/catch_up.h"
#include "env/wait.h"

namespace quorate::cluster {

class Readiness {
 public:
  // ReplicaConditions has what the nodes report about their replicas.
  struct ReplicaConditions {
    // For each partition, the nodes whose replica is damaged or fenced.
    std::map<PartitionId, std::set<NodeId>> damaged{};
    std::set<PartitionId> copying{};
  };
  // All references outlive the Readiness.
  struct Deps {
    NodeId self;
    LocalRecords& records;
    const NodeEnv& env;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    const NodeTable& nodes;
    txn::TransactionManager& meta;
    Repositories& repositories;
    const NodeHealth& health;
    const MutualReach& reach;
    const GroupSurvey& survey;
    const CatchUp& catch_up;
    Takeover& takeover;
    const peer::Links& links;
    std::size_t woken_max;
    // See Scrubber::AwaitsRepair().
    std::function<bool(PartitionId, bool counts_checks)> awaits_repair;
    // Asks this node and the given other nodes about their replicas. Blocks.
    std::function<ReplicaConditions(const std::vector<NodeId>&)> ask_conditions;
  };
  explicit Readiness(Deps deps);

  // Advances the checks. Call it every tenth of a second.
  void Poll();

  // Fails with kUnavailable until the node has caught up. The message states what the node waits
  // for. It names no repository, because any client may read it.
  Status Check() const;
  bool is_complete() const { return is_complete_; }

 private:
  // Barrier asks for a read barrier again and again until one passes.
  class Barrier {
   public:
    bool HasPassed(txn::TransactionManager& group);

   private:
    std::optional<env::Future<Status>> asked_;
    bool passed_ = false;
  };
  struct Pending {
    Barrier barrier{};
    bool is_woken = false;
    std::optional<std::chrono::nanoseconds> leaderless_since{};
  };

  Status Advance();
  Result<std::vector<NodeId>> FindWitnesses() const;
  Result<StartedNode> DescribeSelf(const std::vector<NodeId>& witnesses) const;
  void TakeNextGroups();
  Status Examine(const std::vector<NodeId>& witnesses, const StartedNode& self);
  Status ExamineSleeping(const std::vector<NodeId>& witnesses, const Groups& sleeping);
  void LeaveOutHopeless(const std::vector<NodeId>& witnesses, const StartedNode& self,
                        const Groups& groups);
  std::string WhyHopeless(const SurveyedGroup& group, const StartedNode& self,
                          const ReplicaConditions& conditions);

  const Deps deps_;
  const std::chrono::nanoseconds begun_ = deps_.env.clock.Monotonic();
  Barrier catalog_barrier_;
  // The groups are taken in the order of their ids, so far up to this one.
  PartitionId taken_up_to_ = kMetaPartition;
  bool has_taken_all_ = false;
  std::size_t taken_ = 1;
  std::map<PartitionId, Pending> pending_;
  std::chrono::nanoseconds examines_at_{0};
  std::chrono::nanoseconds asks_conditions_at_{0};

  std::atomic<bool> is_complete_{false};
  mutable Mutex mutex_;
  std::string waits_for_ QUORATE_GUARDED_BY(mutex_) = "it has just started";
};

}  // namespace quorate::cluster
