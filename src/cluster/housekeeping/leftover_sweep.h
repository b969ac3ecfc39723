// This job removes the data that pushes were receiving when the node was killed. A store does that
// itself when it is opened (objects::ObjectStore::Open()), so the job is for the replicas that stay
// closed. It needs one pass after each start.
#pragma once

#include "cluster/repositories/repositories.h"
#include "cluster/scanner/replica_queue.h"

namespace quorate::cluster {

// The arguments must outlive the job.
inline ReplicaJob MakeLeftoverSweep(env::FileSystem& files, const DataDirectory& data,
                                    const LocalRecords& records, Repositories& repositories) {
  const auto incoming = [&](PartitionId id) {
    return data.partition(records.StoredAs(id)) + "/incoming";
  };
  return {.name = "sweep_leftovers",
          .feed = ReplicaScanner::Feed::kSlowPasses,
          .find_due =
              [&, incoming](const ScannedReplica& replica) {
                return DueIf(files.Exists(incoming(replica.partition)));
              },
          .process =
              [&, incoming](PartitionId id, const env::Cancelled&) {
                return repositories.RunIfClosed(id, [&] { return files.RemoveAll(incoming(id)); });
              }};
}

}  // namespace quorate::cluster
