// Tokens: what programs show instead of a password.
//
//   qrt_ + 32 random letters and digits + 6 letters and digits that are a CRC-32 of what precedes them
//
// So a scanner recognises a token that was published by mistake, and a mistyped one needs no look-up. The
// server stores only the SHA-256 of a token.
#pragma once

#include <string>
#include <string_view>

#include "env/random.h"

namespace quorate::access {

// 32 random letters and digits.
std::string MakeSecret(env::Random& random);
std::string MakeToken(env::Random& random);
// Whether it has the form of a token, and its CRC.
bool IsToken(std::string_view text);
// Whether an operator may choose it as the first administrator's token. Tools that generate secrets cannot add the CRC, so
// it may also be 32 to 256 letters, digits and "_-+/=" that begin like no credential of the server.
bool MayBeChosenToken(std::string_view text);

}  // namespace quorate::access
