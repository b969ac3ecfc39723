// A Finding is what an open replica reports to its node about its own data.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/ids.h"

namespace quorate::cluster {

enum class Finding : std::uint8_t {
  kUnverified,        // The replica's inventory awaits a check of connectivity.
  kUnreadable,        // The replica did not open, for a reason that may be temporary.
  kDamage,            // Objects are missing or damaged.
  kLostLfsFile,       // An LFS file is missing or damaged, and no other replica has delivered it.
  kRepairedLfsFile,   // Another replica has delivered a missing or damaged LFS file.
  kIndexesDiscarded,  // See objects::StoreOwner::on_indexes_discarded.
  kDispute,           // The second witness has refused a removal.
  kPruned,            // Pruning has ended without a dispute.
};

// Any thread may call this function. The function must not call the replica.
using OnFinding =
    std::function<void(StorageId storage_id, Finding finding, std::string_view reason)>;

}  // namespace quorate::cluster
