// Dial: connects to another node and introduces this one.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "peer/internal/core.h"
#include "peer/internal/hello.h"

namespace quorate::peer::internal {

struct Dialed {
  std::shared_ptr<Socket> socket;
  Identity other;
};

// Within `connect_max`, or two times `connect_step_max` if `patient`. `strand` is the one of the connection that will
// use the socket. `tls` is null for plain TCP.
//   kNotFound         the port refuses connections
//   kInvalidArgument  the nodes do not accept each other; both log why
//   kUnavailable      anything else
Awaitable<Result<Dialed>> Dial(Core& core, const Strand& strand, std::string address,
                               TlsContext tls, std::optional<Channel> channel, NodeId expected,
                               bool patient);

}  // namespace quorate::peer::internal
