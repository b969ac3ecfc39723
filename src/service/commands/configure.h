// Changes the configuration of a repository, which includes its rules, or the rules of a prefix.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

struct ConfigChange {
  std::string name;                                  // Canonical.
  std::vector<std::string> values;                   // Empty: remove the variable.
  std::optional<std::vector<std::string>> expected;  // An empty list: the variable must not be set.
};

bool SetsAnyValue(const std::vector<ConfigChange>& changes);

// Commits all changes in one transaction, or none. Returns its LSN; 0 if the variables had these values
// already. kConflict: a variable has other values than expected. Blocks.
Result<Lsn> Configure(const Services& services, const RequestContext& context,
                      cluster::Repository& repository, const std::vector<ConfigChange>& changes);

// The same for a prefix from access::ParseScope(). Returns the nodes that do not know of the change yet.
Result<std::vector<NodeId>> ConfigurePrefix(const Services& services, const RequestContext& context,
                                            const std::string& prefix,
                                            const std::vector<ConfigChange>& changes);

}  // namespace quorate::service
