// Warnings for a grant, rule, script, webhook or quota that does not guard what it seems to.
//
// Call them after the change. They name only repositories that the caller may read, wake none, and never fail, because the
// change stands either way. They block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "service/commands/configure.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// The scope covers no repository. REQUIRES: the caller administers it, and it is from access::ParseScope().
std::optional<std::string> WarningForScope(const Services& services, const RequestContext& context,
                                           const std::string& scope);

// A changed rule of this repository or prefix matches no reference, or a wider prefix overrules it.
std::optional<std::string> WarningForRules(const Services& services, const RequestContext& context,
                                           const std::string& scope,
                                           const std::vector<ConfigChange>& changes);

}  // namespace quorate::service
