#include "access/own_rights.h"

namespace quorate::access {

bool HasLimits(const Caller& caller) {
  return caller.level_max != Level::kAdmin || caller.scope != kEverything;
}

std::vector<AccessTable::GrantEntry> OwnGrants(const AccessTable& table, const Caller& caller) {
  std::vector<AccessTable::GrantEntry> grants = table.GrantsOf(caller.user);
  std::erase_if(grants, [&caller](const AccessTable::GrantEntry& grant) {
    return grant.subject != kAnonymous && !Covers(caller.scope, grant.scope) &&
           !Covers(grant.scope, caller.scope);
  });
  return grants;
}

std::vector<std::string> PlacesToCreate(const AccessTable& table, const Caller& caller) {
  const auto is_open = [&](const std::string& scope) {
    return table.MayCreate(caller, scope) && !table.IsInStorage(scope);
  };
  if (IsPrefix(caller.scope) && is_open(caller.scope)) {
    return {caller.scope};
  }
  std::vector<std::string> places;
  for (const AccessTable::GrantEntry& grant : table.GrantsOf(caller.user)) {
    const bool is_covered = !places.empty() && Covers(places.back(), grant.scope);
    if (IsPrefix(grant.scope) && !is_covered && is_open(grant.scope)) {
      places.push_back(grant.scope);
    }
  }
  return places;
}

}  // namespace quorate::access
