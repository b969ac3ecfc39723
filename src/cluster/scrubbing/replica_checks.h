// ReplicaChecks looks for damage in the objects of a repository on every node that has a replica, and has damaged
// replicas replaced by copies of intact ones.
//
//   check all at the same time ──► a replica is damaged, and another one is whole
//                                    │
//   it stops serving ◄───────────────┘      ReplicaRepair copies the state of the leader, as after any damage
//     │
//     └──► wait until it serves again, and check it once more
//
// One replica at a time. That of this node comes last, after the caller has its answer. A check gives a replica up only if
// all voters have answered, unless an earlier process of this node had given it up already.
//
// Each replica gets ten seconds to apply what was committed when the check began. Otherwise it counts as not checked.
//
// Safe from any thread. Everything blocks, for hours with a very large repository.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/common/repository.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/rpc_server.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/scrubbing/suspects_file.h"
#include "peer/links.h"

namespace quorate::cluster {

class ReplicaChecks {
 public:
  // All outlive it.
  struct Deps {
    const NodeEnv& env;
    const PartitionRegistry& registry;
    Repositories& repositories;
    NodeId self;
    std::string views;   // A folder for views (git/view.h).
    peer::Links* links;  // Null: there are no other nodes.
    // The node has been removed from the cluster. Only called if there are other nodes.
    std::function<bool(NodeId)> is_removed;
    // Answers that were made of damaged objects.
    std::function<void()> forget_answers;
    // The rest is about the replica of this node. What earlier checks and readers have found:
    std::function<DamageVerdict(PartitionId)> verdict_on;
    // A complete check has found this damage, or none.
    std::function<void(PartitionId, KnownDamage)> on_checked;
    // It needs a copy, and the replicas of these nodes do not.
    std::function<void(PartitionId, const std::vector<NodeId>& better)> on_compared;
    // It is about to be fenced.
    std::function<void(PartitionId)> on_given_up;
  };
  explicit ReplicaChecks(const Deps& deps) : deps_(deps) {}

  Result<CheckReport> Run(Repository& repository, const CheckOptions& options);

  // The replica of this node is damaged, and another one is intact.
  void GiveUp(Repository& repository);
  // The same for a replica that does not open. False: its group does not serve without it, so it stays.
  bool GiveUpUnreadable(PartitionId partition, const Error& why, const std::stop_token& cancelled);
  // If the replica of this node leads, asks a voter on one of the nodes `better` to take over. Returns whether it has asked.
  bool HandOver(PartitionId partition, const std::vector<NodeId>& better);

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  Result<std::string> Answer(const Call& call);
  using Checked = internal::CheckReplicaResponse;

  Result<Checked> CheckHere(Repository& repository, const CheckOptions& options);
  void Judge(Repository& repository, objects::FsckReport& found);
  void NoteComparison(Repository& repository, const std::vector<CheckedReplica*>& replicas,
                      const std::vector<Checked>& answers, bool has_fenced);
  Result<std::string> AskWhileBusy(NodeId node, PartitionId partition, Result<std::string> answer,
                                   const std::stop_token& cancelled);
  bool HaveVotersAnswered(const CheckReport& report, const std::vector<ReplicaId>& voters) const;
  Result<std::string> Ask(NodeId node, std::string_view method, PartitionId partition,
                          const std::stop_token& cancelled);
  Status WaitUntilComplete(NodeId node, PartitionId partition, const std::stop_token& cancelled);
  void ReplaceDamaged(PartitionId partition, const CheckOptions& options, bool all_answered,
                      CheckReport& report);
  void Replace(PartitionId partition, const CheckOptions& options, CheckedReplica& replica);

  void StopOthers(const internal::Answers& others, const std::string& request);
  Result<std::string> CheckForOthers(Repository& repository, NodeId caller);
  bool WasReplacedSinceCheck(PartitionId partition, NodeId caller);

  const Deps deps_;
  Mutex mutex_;  // Guards what follows.
  std::map<PartitionId, std::stop_source> running_
      QUORATE_GUARDED_BY(mutex_);  // Checks for other nodes.
  // The last check for that node has found damage here, so it may ask for a replacement.
  std::set<std::pair<PartitionId, NodeId>> reported_ QUORATE_GUARDED_BY(mutex_);
};

// Adds a damage to replicas whose references are not those that most have. `replicas` and `answers` go together.
void CompareReferences(const std::vector<internal::CheckReplicaResponse>& answers,
                       std::vector<CheckedReplica*>& replicas);

}  // namespace quorate::cluster
