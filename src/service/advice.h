// Sentences that lead a user to a missing right or a new token. Their commands run as printed, once the words in capitals are replaced.
#pragma once

#include <string>
#include <string_view>

#include "access/access_table.h"

namespace quorate::service {

// The user has the level `needed`, but the token does not. Proposes a token for `scope`.
std::string AdviseOnLimits(const access::Caller& caller, access::Level needed,
                           std::string_view scope);
// The user lacks that level.
std::string AdviseGrant(const access::Caller& caller, access::Level needed, std::string_view scope);

std::string AdviseWhereToCreate(const access::AccessTable& table, const access::Caller& caller);
// For a server on which a push creates no repository.
std::string AdviseCreation(std::string_view name);

// One line for each way in which this user can get a token that outlasts the caller's.
std::string AdviseRenewal(const access::AccessTable& table, const access::Caller& caller,
                          bool has_provider);

}  // namespace quorate::service
