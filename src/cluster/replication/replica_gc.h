// ReplicaGc removes the replicas of this node that their groups have replaced. It learns of a
// removal from the group's descriptor, without waking the group. But the descriptor lags, needs the
// meta partition, and exists only from cluster version 3 on. So the leader also orders the removal
// when a former member asks for votes, or asks whether it is still a member.
//
// Safe from any thread.
#pragma once

#include <map>
#include <memory>

#include "base/mutex.h"
#include "cluster/common/node_env.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/descriptors.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/rpc_server.h"

namespace quorate::cluster {

class ReplicaGc {
 public:
  // The referenced objects must outlive the ReplicaGc.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    Descriptors& descriptors;
    Repositories& repositories;
    peer::Links& links;
    TaskGroup& tasks;
  };

  explicit ReplicaGc(const Deps& deps) : deps_(deps) {}

  ReplicaGc(const ReplicaGc&) = delete;
  ReplicaGc& operator=(const ReplicaGc&) = delete;

  void Register(RpcServer& rpc);

  // Records the question whether `replica`, which is on another node, is still a member.
  void NoteQuestion(PartitionId partition, ReplicaId replica);
  // Answers the recorded questions for the groups that this node leads. Must be called often. Does
  // not block.
  void AnswerQuestions();
  // Asks other members about the replicas of this node that may have been removed. Must be called
  // periodically. Does not block.
  void AskAboutRemoved();
  // Drops the replicas that a newer descriptor does not list. Must be called periodically. Blocks
  // on the store.
  void FollowDescriptors();

 private:
  void TellRemoved(const std::shared_ptr<Partition>& partition, ReplicaId replica);
  void OnAsked(const internal::DropReplicaRequest& asked);
  void DropReplica(const internal::DropReplicaRequest& removed);

  const Deps deps_;
  Mutex mutex_;
  // The newest question for each group.
  std::map<PartitionId, ReplicaId> questions_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
