// What a caller learns about a name that differs only in letter case from that of another repository. The texts name
// that repository only if the caller may read it.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "net/asio.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// For a push or an upload that would create `name`: kPermissionDenied if there is such a repository. Reads what this
// node has applied; the creation checks again.
Awaitable<Status> CheckLetterCase(const Services& services, const RequestContext& context,
                                  const std::string& name);

// Adds the right spelling to a kNotFound for `name`. Returns other errors unchanged.
Awaitable<Error> SuggestLetterCase(const Services& services, const RequestContext& context,
                                   const std::string& name, Error error);

// For a command that has given a repository this name. Blocks.
std::optional<std::string> WarningForLetterCase(const Services& services,
                                                const RequestContext& context,
                                                const std::string& name);

}  // namespace quorate::service
