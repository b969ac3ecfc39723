// Collect() compares the bucket with the names in all repositories. The leader of the meta partition calls it once a round.
//
// A copy that no repository names gets a mark, and loses it if a later census finds a name. It is deleted if a census after the
// grace still finds none. A copy that is named is examined if it is missing, has the wrong size, or has its turn to be read.
#pragma once

#include "base/result.h"
#include "offload/ownership.h"
#include "offload/place.h"
#include "offload/repairs.h"
#include "offload/rivals.h"

namespace quorate::offload {

// Blocks, and needs 48 bytes of memory for each copy. A round may end at any step, and rounds of two leaders may overlap.
Status Collect(const Place& place, Ownership& ownership, Rivals& rivals, Repairs& repairs);

}  // namespace quorate::offload
