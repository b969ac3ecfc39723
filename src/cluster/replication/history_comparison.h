// HistoryComparison fences replicas of this node whose history differs from that of their leader.
// Such a difference requires a node that has forgotten what it promised, such as one with an old
// copy of its disk.
//
// In a busy group the next entry shows a difference, because it names the hash of the history before it. So only an idle
// replica asks its leader, and only once.
//
// Poll() is for one thread at a time, and blocks on other nodes.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "cluster/disk/local_records.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/rpc/rpc_server.h"
#include "log/log_store.h"
#include "peer/links.h"

namespace quorate::cluster {

class HistoryComparison {
 public:
  // The referenced objects must outlive the HistoryComparison.
  HistoryComparison(const log::LogStore& logs, const LocalRecords& records,
                    const PartitionRegistry& registry, peer::Links& links)
      : logs_(logs), records_(records), registry_(registry), links_(links) {}

  void Register(RpcServer& rpc);

  void Poll();

  // Returns whether Poll() has fenced the partition's present replica. Must be called on the thread
  // of Poll().
  bool HasFenced(PartitionId partition) const {
    return fenced_.contains(records_.StoredAs(partition));
  }

 private:
  struct Seen {
    Lsn applied;
    ReplicaId leader;
    bool compared = false;
  };

  void Compare(NodeId leader, const std::vector<std::shared_ptr<Partition>>& replicas);

  const log::LogStore& logs_;
  const LocalRecords& records_;
  const PartitionRegistry& registry_;
  peer::Links& links_;
  std::map<PartitionId, Seen> seen_;  // The followers at the last Poll().
  // The fenced replicas. A copy that replaces one has another storage id.
  std::set<StorageId> fenced_;
};

}  // namespace quorate::cluster
