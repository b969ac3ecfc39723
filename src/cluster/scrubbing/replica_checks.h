// ReplicaChecks looks for damage in the objects of a repository on every node that has a replica, and has damaged
// replicas replaced by copies of intact ones.
//
//   check all at the same time ──► a replica is damaged, and another one is whole
//                                    │
//   it stops serving ◄───────────────┘      ReplicaRepair copies the state of the leader, as after any damage
//     │
//     └──► wait until it serves again, and check it once more
//
// Replicas are replaced one at a time. The replica of this node comes last, after the caller has
// its answer. A check gives a replica up only if all voters have answered, unless an earlier
// process of this node had given it up already.
//
// Each replica gets ten seconds to apply what was committed when the check began. Otherwise it counts as not checked.
//
// Safe from any thread. All calls block, for hours with a very large repository.
#pragma once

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
  // The referenced objects must outlive the ReplicaChecks.
  struct Deps {
    const NodeEnv& env;
    const PartitionRegistry& registry;
    Repositories& repositories;
    NodeId self;
    std::string views;   // A folder for views (git/view.h).
    peer::Links* links;  // The links are null if there are no other nodes.
    // Returns whether the node was removed from the cluster. It is called only if there are other
    // nodes.
    std::function<bool(NodeId)> is_removed;
    // Drops cached answers, which may have been built from damaged objects.
    std::function<void()> forget_answers;
    // The remaining callbacks concern the replica of this node. `verdict_on` returns the damage
    // that earlier checks and readers have found.
    std::function<DamageVerdict(PartitionId)> verdict_on;
    // Is called after a complete check, with the damage that it has found, if any.
    std::function<void(PartitionId, KnownDamage)> on_checked;
    // Is called when the replica needs a copy, and the replicas on the nodes `better` do not.
    std::function<void(PartitionId, const std::vector<NodeId>& better)> on_compared;
    // Is called when the replica is about to be fenced.
    std::function<void(PartitionId)> on_given_up;
  };
  explicit ReplicaChecks(const Deps& deps) : deps_(deps) {}

  Result<CheckReport> Run(Repository& repository, const CheckOptions& options);

  // Gives up the replica of this node, because it is damaged and another replica is intact.
  void GiveUp(Repository& repository);
  // Gives up a replica that cannot be opened. Returns false and keeps the replica if its group does
  // not serve without it.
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
  Mutex mutex_;  // Guards the members below.
  // The checks that run on behalf of other nodes.
  std::map<PartitionId, std::stop_source> running_ QUORATE_GUARDED_BY(mutex_);
  // Each pair is a partition and a node whose last check has found damage here. That node may ask
  // for a replacement.
  std::set<std::pair<PartitionId, NodeId>> reported_ QUORATE_GUARDED_BY(mutex_);
};

// Marks as damaged the replicas whose references differ from those of most replicas. `replicas` and
// `answers` are parallel lists.
void CompareReferences(const std::vector<internal::CheckReplicaResponse>& answers,
                       std::vector<CheckedReplica*>& replicas);

}  // namespace quorate::cluster
