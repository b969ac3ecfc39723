// Reads the tables [[oidc]] of the configuration file.
#pragma once

#include <toml++/toml.h>

#include <string_view>
#include <vector>

#include "base/result.h"
#include "oidc/issuer.h"

namespace quorate::server {

// kInvalidArgument: a key is unknown or has a wrong type, or oidc::CheckIssuer() refuses; the message has the place.
Result<std::vector<oidc::IssuerOptions>> ReadIssuers(const toml::node& node,
                                                     std::string_view origin);

}  // namespace quorate::server
