// What an open replica reports to its node about its own data.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "base/ids.h"

namespace quorate::cluster {

enum class Finding : std::uint8_t {
  kUnverified,        // Its inventory awaits a check of connectivity.
  kUnreadable,        // It did not open, for a reason that may pass.
  kDamage,            // Objects are missing or damaged.
  kLostLfsFile,       // An LFS file is missing or damaged, and no other replica has delivered it.
  kRepairedLfsFile,   // Another replica has delivered it.
  kIndexesDiscarded,  // objects::StoreOwner::on_indexes_discarded
  kDispute,           // The second witness has refused a removal.
  kPruned,            // Pruning has ended without a dispute.
};

// Any thread may call it. It must not call the replica.
using OnFinding =
    std::function<void(StorageId storage_id, Finding finding, std::string_view reason)>;

}  // namespace quorate::cluster
