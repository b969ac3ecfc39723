// Lets one request read without a majority (docs/decisions/0054).
#pragma once

#include <chrono>
#include <optional>

#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Returns the age that the protocol must show to its client, or nothing if the answer will be current. If the group of
// `repository` has no majority, it replaces that handle with one whose reads pass no barrier. `repository` may be null.
std::optional<std::chrono::seconds> AllowStaleRead(const Services& services,
                                                   const RequestContext& context,
                                                   RepositoryHandle& repository);

// Whether AllowStaleRead() has made this handle.
bool ReadsStale(const cluster::Repository& repository);

}  // namespace quorate::service
