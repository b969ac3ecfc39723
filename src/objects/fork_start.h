// The references with which a new fork began. Other forks of its origin begin with much the same.
#pragma once

#include <vector>

#include "git/object/object_id.h"

namespace quorate::objects {

// It only decides what is remembered for those forks. No result depends on it.
struct ForkStart {
  git::ObjectId default_branch{};     // Zero: there was none.
  std::vector<git::ObjectId> tips{};  // Empty: the store is not that of a new fork.
};

}  // namespace quorate::objects
