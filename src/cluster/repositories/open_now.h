// These helpers open a replica and wait until it is open.
#pragma once

#include <memory>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/replica_holds.h"
#include "cluster/repositories/repositories.h"
#include "env/wait.h"

namespace quorate::cluster::internal {

// Opens the replica of a partition for work that another node has asked for. Blocks.
inline Result<std::shared_ptr<Repository>> OpenNow(Repositories& repositories,
                                                   PartitionId partition) {
  return env::Await<Result<std::shared_ptr<Repository>>>(
      [&](auto done) { repositories.Open(partition, std::move(done)); });
}

// Works like OpenNow(), and also takes a hold on the replica. It serves a step of a client's
// request, which would fail if the replica moved away.
inline Result<std::shared_ptr<Repository>> OpenAndHold(Repositories& repositories,
                                                       PartitionId partition) {
  return HoldReplica(OpenNow(repositories, partition));
}

}  // namespace quorate::cluster::internal
