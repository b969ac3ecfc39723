// SetAsideReplicas deletes the data that this node has set aside: of a damaged replica, of an old copy of its disk, or of
// a replica that a recovery did not choose. It does so when all replicas of the group serve again.
//
// Poll() is for one thread at a time, and blocks on other nodes.
#pragma once

#include <optional>
#include <vector>

#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/partition/group_survey.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/repositories/repositories.h"
#include "peer/links.h"

namespace quorate::cluster {

class SetAsideReplicas {
 public:
  // All outlive it.
  struct Deps {
    const NodeEnv& env;
    const NodeStores& stores;
    LocalRecords& records;
    const PartitionRegistry& registry;
    const Catalog& catalog;
    Repositories& repositories;
    const GroupSurvey& survey;
    peer::Links& links;
  };

  explicit SetAsideReplicas(const Deps& deps) : deps_(deps) {}

  void Poll();

 private:
  bool MayDelete(PartitionId number);
  std::vector<NodeId> FindVoters(PartitionId partition);
  bool Serves(NodeId node, PartitionId partition);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
  std::optional<Groups> groups_;  // Asked for once in each Poll(), if at all.
};

}  // namespace quorate::cluster
