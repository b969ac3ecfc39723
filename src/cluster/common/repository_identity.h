// RepositoryIdentity distinguishes a repository from all others, whatever its name and its
// partition.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace quorate::cluster {

// Repositories that were created before cluster version 3 have no identity, so all their numbers
// are 0.
struct RepositoryIdentity {
  // A data directory that comes back from a snapshot hands out a partition id again, but not this
  // random id.
  std::uint64_t random = 0;
  PartitionId forked_from{};  // The id is 0 if the repository is not a fork.
  Lsn forked_at{};            // The last change of the origin that the fork has.
  // The repository's original name, which is empty until the first rename. The archive knows a
  // repository without a random id by this name.
  std::string first_name{};

  std::string_view NameInSegments(std::string_view present) const {
    return random == 0 && !first_name.empty() ? first_name : present;
  }

  friend bool operator==(const RepositoryIdentity&, const RepositoryIdentity&) = default;
};

// The catalog stores it from cluster version 7 on.
struct RepositoryCreation {
  std::int64_t unix_seconds = 0;  // 0: unknown.
  std::string transaction{};      // The 16 bytes by which a client has named it, if any.

  friend bool operator==(const RepositoryCreation&, const RepositoryCreation&) = default;
};

}  // namespace quorate::cluster
