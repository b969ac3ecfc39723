// Asks another node for the checksum of its own replica.
#pragma once

#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "gitlab/internal/rpc.h"

namespace quorate::gitlab {

// Runs on the strand of the call. Fails if the node does not answer within a minute, or has no replica.
Awaitable<Result<std::string>> AskForChecksum(Request& request, NodeId node,
                                              const gitaly::Repository& repository);

}  // namespace quorate::gitlab
