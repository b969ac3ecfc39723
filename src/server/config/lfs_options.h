// Reads the table [lfs].
#pragma once

#include "base/result.h"
#include "offload/options.h"
#include "server/config/config.h"

namespace quorate::server {

// Leaves Options::archive empty. kInvalidArgument names the key.
Result<offload::Options> LfsOptionsOf(const Config& config);

}  // namespace quorate::server
