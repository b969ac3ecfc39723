// `quorate repair`. cluster/recovery/disk_repair.h does the work.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace quorate::server {

struct RepairArguments {
  std::string data;
  std::vector<std::string> join;
  bool accept_loss = false;
};

// Prints what was wrong, and what the next start will do.
Status Repair(const RepairArguments& arguments);

}  // namespace quorate::server
