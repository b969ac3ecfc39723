// What tells a repository from all others, whatever its name and its partition.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace quorate::cluster {

// Repositories that were created before cluster version 3 have none: all members are 0.
struct RepositoryIdentity {
  // A data directory that comes back from a snapshot hands out a partition number again, but not this one.
  std::uint64_t random = 0;
  PartitionId forked_from{};  // 0: it is no fork.
  Lsn forked_at{};            // The last change of the origin that the fork has.

  friend bool operator==(const RepositoryIdentity&, const RepositoryIdentity&) = default;
};

}  // namespace quorate::cluster
