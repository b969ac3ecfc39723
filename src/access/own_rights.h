// What a caller may learn about its own rights. Reads memory only.
#pragma once

#include <string>
#include <vector>

#include "access/access_table.h"

namespace quorate::access {

// Whether the caller's token has a level or a scope.
bool HasLimits(const Caller& caller);

// The grants of the caller's user. Those outside of the token's scope are left out, because they name repositories.
std::vector<AccessTable::GrantEntry> OwnGrants(const AccessTable& table, const Caller& caller);

// The widest scopes in which the caller may create repositories with its credential, in order.
std::vector<std::string> PlacesToCreate(const AccessTable& table, const Caller& caller);

}  // namespace quorate::access
