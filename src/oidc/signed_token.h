// Identity tokens of other systems: JSON Web Tokens (RFC 7519) that are signed with public keys (RFC 7515, 7517, 7518).
//
// Only RS256 and ES256 count. So nobody can make a token without a signature, or sign one with a public key as if it
// were a shared secret.
#pragma once

#include <cjose/jwk.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace quorate::oidc {

inline constexpr std::size_t kTokenBytesMax = 8192;

enum class Algorithm : std::uint8_t { kRs256, kEs256 };

struct SignedToken {
  Algorithm algorithm;
  std::string key_id{};  // Empty: it names none.
  std::string text{};    // What is signed.
  std::string signature{};
  nlohmann::json claims{};  // An object. To be believed only after KeySet::Verify().
};

// Whether it looks like a token of this kind, and not like one of access/tokens.h.
bool IsSignedToken(std::string_view text);
// kInvalidArgument: it is too long, malformed, or has another algorithm.
Result<SignedToken> ParseSignedToken(std::string_view text, std::size_t bytes_max = kTokenBytesMax);

// Base64 with '-' and '_', and without padding.
std::string Base64Url(std::string_view bytes);

// A member that is text; empty: it is missing, or something else.
std::string TextOf(const nlohmann::json& object, const char* member);

// The public keys of an issuer. Immutable; safe from any thread.
class KeySet {
 public:
  // `json` is a JSON Web Key Set. Skips keys that serve another purpose, and those of unknown kinds. kInvalidArgument:
  // it is none, or no key is left.
  static Result<KeySet> Parse(std::string_view json);

  // Whether there is a key that the token may have been signed with.
  bool HasKeyFor(const SignedToken& token) const { return Find(token) != nullptr; }
  // Whether the signature is right.
  bool Verify(const SignedToken& token) const;

 private:
  struct Key {
    std::string id;
    Algorithm algorithm;
    std::shared_ptr<cjose_jwk_t> key;
  };
  // Null: there is none. A token that names no key means the only one.
  const Key* Find(const SignedToken& token) const;

  std::vector<Key> keys_;
};

}  // namespace quorate::oidc
