// Opens the replica of a partition for work that another node has asked for. Blocks.
#pragma once

#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/meta/catalog.h"
#include "cluster/repositories/repositories.h"

namespace quorate::cluster::internal {

// Opens the replica of a partition for work that another node has asked for. Blocks.
inline Result<std::shared_ptr<Repository>> OpenNow(Repositories& repositories,
                                                   PartitionId partition) {
  std::promise<Result<std::shared_ptr<Repository>>> opened;
  repositories.Open(partition, [&opened](Result<std::shared_ptr<Repository>> found) {
    opened.set_value(std::move(found));
  });
  return opened.get_future().get();
}

}  // namespace quorate::cluster::internal
