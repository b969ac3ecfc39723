// Finds out whether other nodes accept new certificates, before this node depends on them.
#pragma once

#include <vector>

#include "base/result.h"
#include "env/wait.h"
#include "peer/internal/core.h"

namespace quorate::peer::internal {

// Connects with `candidate` to each of `peers` that is alive. Blocks, so the threads of `core` must not call it.
//   kUnavailable  a connection with a node fails, although one with the certificates in use succeeds
//   kCancelled    `cancelled` returned true
Status TryCertificates(Core& core, const std::vector<PeerState>& peers, const TlsContext& candidate,
                       const env::Cancelled& cancelled);

}  // namespace quorate::peer::internal
