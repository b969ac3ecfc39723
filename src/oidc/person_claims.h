// Reads a person's name and groups from the claims of a provider. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "access/people.h"
#include "base/result.h"
#include "oidc/provider_options.h"

namespace quorate::oidc {

// Whether the claims of an ID token lack something that the userinfo endpoint may have.
bool NeedsUserInfo(const ProviderOptions& options, const nlohmann::json& claims);

// kInvalidArgument: there is no subject, or the provider has left out the groups because of their number.
Result<access::Person> PersonOf(const ProviderOptions& options, const nlohmann::json& claims);

}  // namespace quorate::oidc
