// Finds the rules of branches and the LFS locks that name a user. Both stay when the user is deleted.
//
// Each node reads the replicas that it has, and opens none. So the search wakes no repository and needs no majority.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <utility>

#include "service/services.h"

namespace quorate::service {

inline constexpr std::size_t kUserTracesMax = 1000;  // Of each kind.

struct UserTraces {
  using Places = std::set<std::pair<std::string, std::string>>;

  Places rules{};  // The repository or prefix, and the pattern.
  Places locks{};  // The repository and the path.
  // False if there are too many, or if no node has searched one of the repositories in time.
  bool is_complete = true;
};

// Asks all nodes that are alive. Blocks for some seconds at most.
UserTraces FindUserTraces(const Services& services, const std::string& user);

// Lets this node answer such a search.
void ShareUserTraces(const Services& services);

}  // namespace quorate::service
