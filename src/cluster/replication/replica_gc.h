// ReplicaGc removes the replicas of this node that their groups have replaced. It learns that from the group's
// descriptor, which wakes nothing. The descriptor comes late, needs the meta partition, and exists from cluster version 3
// on. So a removed replica that is open also asks for votes, or asks outright, and the leader tells its node to drop it.
//
// Safe from any thread.
#pragma once

#include <map>
#include <memory>
#include <string>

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
  // All outlive it.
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

  // A replica on another node may be no member any more.
  void NoteQuestion(PartitionId partition, ReplicaId replica);
  // Often. Answers those questions for the groups that this node leads. Does not block.
  void AnswerQuestions();
  // Now and then. Asks about the replicas of this node that may be removed. Does not block.
  void AskAboutRemoved();
  // Now and then. Drops the replicas that a newer descriptor does not list. Blocks on the store.
  void FollowDescriptors();

 private:
  void TellRemoved(const std::shared_ptr<Partition>& partition, ReplicaId replica);
  void TellRemovedNow(PartitionId partition, ReplicaId replica);
  void Ask(ReplicaId member, PartitionId partition, ReplicaId about);
  void OnAsked(const internal::DropReplicaRequest& asked);
  void DropReplica(const internal::DropReplicaRequest& removed);

  const Deps deps_;
  Mutex mutex_;
  std::map<PartitionId, ReplicaId> questions_
      QUORATE_GUARDED_BY(mutex_);  // The newest of each group.
};

}  // namespace quorate::cluster
