#include "oidc/signed_token.h"

#include <absl/strings/escaping.h>
#include <cjose/cjose.h>
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace quorate::oidc {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kKeysMax = 100;
constexpr std::size_t kRsaBitsMin = 2048;      // RFC 7518, 3.3.
constexpr std::size_t kEcSignatureBytes = 64;  // RFC 7518, 3.4.

// Abseil would accept both of these characters as padding, which a token must not have.
std::optional<std::string> Base64UrlDecode(std::string_view text) {
  std::string bytes;
  return text.find_first_of("=.") == std::string_view::npos &&
                 absl::WebSafeBase64Unescape({text.data(), text.size()}, &bytes)
             ? std::optional(std::move(bytes))
             : std::nullopt;
}

// An object; nothing: it is none.
std::optional<Json> ParseObject(std::string_view text) {
  Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  return json.is_object() ? std::optional(std::move(json)) : std::nullopt;
}

std::optional<Algorithm> AlgorithmOf(std::string_view name) {
  if (name == "RS256") {
    return Algorithm::kRs256;
  }
  return name == "ES256" ? std::optional(Algorithm::kEs256) : std::nullopt;
}

// Returns null unless `jwk` is a public key for RS256 or ES256.
std::shared_ptr<cjose_jwk_t> ImportKey(const Json& jwk) {
  // Only these texts are passed on, because dump() recurses once for each level of the input.
  Json flat;
  for (const char* member : {"kty", "n", "e", "crv", "x", "y"}) {
    flat[member] = TextOf(jwk, member);
  }
  const std::string text = flat.dump();
  const std::shared_ptr<cjose_jwk_t> key(cjose_jwk_import(text.data(), text.size(), nullptr),
                                         cjose_jwk_release);
  const bool fits = flat["kty"] == "RSA"
                        ? key != nullptr && cjose_jwk_get_keysize(key.get(), nullptr) >= kRsaBitsMin
                        : flat["kty"] == "EC" && flat["crv"] == "P-256";
  return fits ? key : nullptr;
}

Error Malformed(std::string_view why) {
  return Error(Code::kInvalidArgument, fmt::format("the identity token {}", why));
}

}  // namespace

std::string TextOf(const Json& object, const char* member) {
  const auto found = object.find(member);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

bool IsSignedToken(std::string_view text) {
  // '{"' in base64.
  return text.starts_with("eyJ") && std::ranges::count(text, '.') == 2;
}

std::string Base64Url(std::string_view bytes) {
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

Result<SignedToken> ParseSignedToken(std::string_view text, std::size_t bytes_max) {
  if (text.size() > bytes_max) {
    return Malformed(fmt::format("is longer than {} bytes", bytes_max));
  }
  const std::size_t first = text.find('.');
  const std::size_t second = text.rfind('.');
  if (first == std::string_view::npos || first == second) {
    return Malformed("is malformed");
  }
  const auto header_text = Base64UrlDecode(text.substr(0, first));
  const auto claims_text = Base64UrlDecode(text.substr(first + 1, second - first - 1));
  auto signature = Base64UrlDecode(text.substr(second + 1));
  const auto header = ParseObject(header_text.value_or(""));
  auto claims = ParseObject(claims_text.value_or(""));
  if (!header || !claims || !signature) {
    return Malformed("is malformed");
  }
  const std::optional<Algorithm> algorithm = AlgorithmOf(TextOf(*header, "alg"));
  if (!algorithm) {
    return Malformed("is not signed with RS256 or ES256");
  }
  // It lists extensions that must be understood, and there are none here.
  if (header->contains("crit")) {
    return Malformed("needs an extension");
  }
  return SignedToken{.algorithm = *algorithm,
                     .key_id = TextOf(*header, "kid"),
                     .text = std::string(text.substr(0, second)),
                     .signature = *std::move(signature),
                     .claims = *std::move(claims)};
}

Result<KeySet> KeySet::Parse(std::string_view json) {
  const std::optional<Json> set = ParseObject(json);
  // No copy of it: copying JSON recurses once for each level of the input.
  if (!set || !set->contains("keys") || !set->at("keys").is_array()) {
    return Error(Code::kInvalidArgument, "this is not a JSON Web Key Set");
  }
  KeySet result;
  for (const Json& json_key : set->at("keys")) {
    if (!json_key.is_object() || result.keys_.size() == kKeysMax) {
      continue;
    }
    const std::string use = TextOf(json_key, "use");
    const std::string type = TextOf(json_key, "kty");
    const std::string algorithm = TextOf(json_key, "alg");
    Key key{.id = TextOf(json_key, "kid"),
            .algorithm = type == "RSA" ? Algorithm::kRs256 : Algorithm::kEs256,
            .key = ImportKey(json_key)};
    if (key.key != nullptr && (use.empty() || use == "sig") &&
        (algorithm.empty() || AlgorithmOf(algorithm) == key.algorithm)) {
      result.keys_.push_back(std::move(key));
    }
  }
  if (result.keys_.empty()) {
    return Error(Code::kInvalidArgument, "the JSON Web Key Set has no key for RS256 or ES256");
  }
  return result;
}

const KeySet::Key* KeySet::Find(const SignedToken& token) const {
  if (token.key_id.empty()) {
    return keys_.size() == 1 && keys_.front().algorithm == token.algorithm ? &keys_.front()
                                                                           : nullptr;
  }
  const auto found = std::ranges::find_if(keys_, [&token](const Key& key) {
    return key.id == token.key_id && key.algorithm == token.algorithm;
  });
  return found == keys_.end() ? nullptr : &*found;
}

bool KeySet::Verify(const SignedToken& token) const {
  const Key* const key = Find(token);
  // cjose ignores the last byte of an ECDSA signature of odd length.
  if (key == nullptr ||
      (token.algorithm == Algorithm::kEs256 && token.signature.size() != kEcSignatureBytes)) {
    return false;
  }
  const std::string text = token.text + "." + Base64Url(token.signature);
  const std::unique_ptr<cjose_jws_t, void (*)(cjose_jws_t*)> signature(
      cjose_jws_import(text.data(), text.size(), nullptr), cjose_jws_release);
  return signature != nullptr && cjose_jws_verify(signature.get(), key->key.get(), nullptr);
}

}  // namespace quorate::oidc
