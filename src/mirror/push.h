// One run of a push mirror: it sends the LFS files, and then the newest value of each reference under its lease.
#pragma once

#include "base/result.h"
#include "mirror/run.h"

namespace quorate::mirror {

// Opens the repository only if the target differs. After an error the target may have some of the references.
Result<Outcome> Push(Run& run);

}  // namespace quorate::mirror
