// Tokens that a backend signs for its own robot, with a key that an administrator has registered
// (docs/using/building.md). Checking one reads memory only, and stores nothing.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "access/access_table.h"
#include "base/result.h"
#include "oidc/signed_token.h"

namespace quorate::oidc {

// Returns a record without a user. `pem` is a public key for RS256 or ES256. Other input fails with
// kInvalidArgument.
Result<access::SigningKey> ParseSigningKey(std::string_view pem);

// Returns the robot of the key, limited by the claims. Fails like AccessTable::Authenticate().
Result<access::Caller> AuthenticateOwnToken(const access::AccessTable& table, SignedToken token,
                                            std::int64_t now_unix);

}  // namespace quorate::oidc
