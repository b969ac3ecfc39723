// This job removes the data that pushes were receiving when the node was killed. A store does that
// itself when it is opened (objects::ObjectStore::Open()), so the job is for the replicas that stay
// closed. It needs one pass after each start.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "cluster/repositories/repositories.h"
#include "cluster/scanner/replica_queue.h"

namespace quorate::cluster {

// The arguments must outlive the job.
inline ReplicaJob MakeLeftoverSweep(env::FileSystem& files, const DataDirectory& data,
                                    const LocalRecords& records, Repositories& repositories) {
  const auto list = [&](PartitionId id) {
    const std::string incoming = data.partition(records.StoredAs(id)) + "/incoming/";
    Result<std::vector<std::string>> names = files.List(incoming);
    std::vector<std::string> paths = names ? *std::move(names) : std::vector<std::string>();
    std::erase(paths, kRelinkFolder);
    for (std::string& path : paths) {
      path.insert(0, incoming);
    }
    return paths;
  };
  const auto remove = [&files, list](PartitionId id) -> Status {
    for (const std::string& path : list(id)) {
      QUORATE_TRY(files.RemoveAll(path));
    }
    return Ok();
  };
  return {
      .name = "sweep_leftovers",
      .feed = ReplicaScanner::Feed::kSlowPasses,
      .find_due =
          [list](const ScannedReplica& replica) { return DueIf(!list(replica.partition).empty()); },
      .process =
          [&repositories, remove](PartitionId id, const env::Cancelled&) {
            return repositories.RunIfClosed(id, [&] { return remove(id); });
          }};
}

}  // namespace quorate::cluster
