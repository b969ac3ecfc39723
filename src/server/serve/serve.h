// `quorate serve`: connects the parts of one node and runs it until a signal stops it.
#pragma once

#include "base/result.h"
#include "server/config/config.h"

namespace quorate::server {

// Returns after SIGTERM or SIGINT and a clean stop. A second signal ends the process at once. After
// an error the server did not start, for example because the data directory or the port is in use.
// The message is the one line for the operator.
Status Serve(const Config& config);

}  // namespace quorate::server
