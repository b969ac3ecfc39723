// Opens the replica of a partition for work that another node has asked for. Blocks.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/meta/catalog.h"
#include "cluster/repositories/repositories.h"
#include "env/wait.h"

namespace quorate::cluster::internal {

// Opens the replica of a partition for work that another node has asked for. Blocks.
inline Result<std::shared_ptr<Repository>> OpenNow(Repositories& repositories,
                                                   PartitionId partition) {
  return env::Await<Result<std::shared_ptr<Repository>>>(
      [&](auto done) { repositories.Open(partition, std::move(done)); });
}

}  // namespace quorate::cluster::internal
