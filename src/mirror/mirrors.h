// Mirrors is the part of a node that runs pull and push mirrors, answers other nodes about them, and exports their metrics.
#pragma once

#include <set>

#include "changefeed/follow_loop.h"
#include "cluster/common/periodic_tasks.h"
#include "env/metrics.h"
#include "mirror/push_follower.h"
#include "mirror/runner.h"
#include "mirror/schedule.h"

namespace quorate::mirror {

// It outlives Node::Stop(), because the node asks it until then.
class Mirrors {
 public:
  // For the pool: the runs, the schedule, and the follower with its rounds.
  static constexpr int kThreads = static_cast<int>(Runner::kRunsMax) + 4;

  // `services` and `pool` are used until Stop(). Tasks of the pool block.
  Mirrors(HostOptions hosts, const service::Services& services, env::StrandPool& pool);

  void Start();
  // Cancels the runs, and begins no others. Blocks, but does not wait for the runs.
  void BeginStop();
  // Waits for the runs. Must follow BeginStop(), and precede the destructor.
  void Stop();

 private:
  Answer AnswerTo(const Question& question);
  std::map<std::string, Replica> FindReplicas(const std::set<std::string>& repositories) const;
  void Survey();
  Status DisownLost();
  void UpdateMetrics();
  void UpdatePartitions();

  const service::ServiceDeps deps_;
  StatusBoard board_;
  Runner runner_;
  Schedule schedule_;
  PushFollower follower_;
  std::set<env::Labels> exported_;                 // Used by `tasks_`, like the next member.
  std::map<std::string, PartitionId> partitions_;  // Of the repositories with mirrors.
  cluster::PeriodicTasks tasks_;
  changefeed::FollowLoop loop_;
};

}  // namespace quorate::mirror
