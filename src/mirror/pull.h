// One run of a pull mirror: a fetch into a scratch repository, the guards, the LFS files, and then one transaction.
#pragma once

#include "base/result.h"
#include "mirror/run.h"

namespace quorate::mirror {

// Opens the repository only if the source has news. After an error no reference has moved, unless it is kOutcomeUnknown.
Result<Outcome> Pull(Run& run);

}  // namespace quorate::mirror
