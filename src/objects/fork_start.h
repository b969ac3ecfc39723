// ForkStart lists the references with which a new fork began. Other forks of the same origin begin with nearly the same
// references.
#pragma once

#include <vector>

#include "git/object/object_id.h"

namespace quorate::objects {

// A ForkStart only decides what the node caches for those other forks. No result depends on it.
struct ForkStart {
  // The tip of the default branch, or the zero id if there was none.
  git::ObjectId default_branch{};
  std::vector<git::ObjectId> tips{};  // The list is empty unless the store belongs to a new fork.
};

}  // namespace quorate::objects
