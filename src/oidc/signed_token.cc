#include "oidc/signed_token.h"

#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/ecdsa.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"

namespace quorate::oidc {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kKeysMax = 100;
constexpr int kRsaBitsMin = 2048;             // RFC 7518, 3.3.
constexpr std::size_t kCoordinateBytes = 32;  // Of P-256.

const unsigned char* Raw(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

// Without padding, and with two other digits than Base64Decode().
std::optional<std::string> Base64UrlDecode(std::string_view text) {
  if (text.find_first_of("+/=") != std::string_view::npos) {
    return std::nullopt;
  }
  std::string usual(text);
  std::ranges::replace(usual, '-', '+');
  std::ranges::replace(usual, '_', '/');
  return Base64Decode(usual);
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

struct Free {
  void operator()(OSSL_PARAM_BLD* builder) const { OSSL_PARAM_BLD_free(builder); }
  void operator()(OSSL_PARAM* parameters) const { OSSL_PARAM_free(parameters); }
  void operator()(EVP_PKEY_CTX* context) const { EVP_PKEY_CTX_free(context); }
  void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  void operator()(BIGNUM* number) const { BN_free(number); }
  void operator()(ECDSA_SIG* signature) const { ECDSA_SIG_free(signature); }
};
template <class T>
using Owned = std::unique_ptr<T, Free>;

Owned<BIGNUM> Number(std::string_view bytes) {
  return Owned<BIGNUM>(BN_bin2bn(Raw(bytes), static_cast<int>(bytes.size()), nullptr));
}

// Null: OpenSSL does not accept the key.
std::shared_ptr<EVP_PKEY> MakeKey(const char* type, OSSL_PARAM_BLD* builder) {
  const Owned<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(builder));
  const Owned<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters == nullptr || context == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    return nullptr;
  }
  return {key, EVP_PKEY_free};
}

std::shared_ptr<EVP_PKEY> RsaKey(const Json& json) {
  const auto n = Base64UrlDecode(TextOf(json, "n"));
  const auto e = Base64UrlDecode(TextOf(json, "e"));
  if (!n || !e || n->empty() || e->empty()) {
    return nullptr;
  }
  const Owned<BIGNUM> modulus = Number(*n);
  const Owned<BIGNUM> exponent = Number(*e);
  const Owned<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  std::shared_ptr<EVP_PKEY> key = MakeKey("RSA", builder.get());
  return key != nullptr && EVP_PKEY_get_bits(key.get()) >= kRsaBitsMin ? key : nullptr;
}

std::shared_ptr<EVP_PKEY> EcKey(const Json& json) {
  const auto x = Base64UrlDecode(TextOf(json, "x"));
  const auto y = Base64UrlDecode(TextOf(json, "y"));
  if (TextOf(json, "crv") != "P-256" || !x || !y || x->size() != kCoordinateBytes ||
      y->size() != kCoordinateBytes) {
    return nullptr;
  }
  const std::string point = "\x04" + *x + *y;  // Uncompressed.
  const Owned<OSSL_PARAM_BLD> builder(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  return MakeKey("EC", builder.get());
}

// A JSON Web Signature has the two numbers side by side; OpenSSL wants them in ASN.1. Empty: they are something else.
std::string EcSignature(std::string_view raw) {
  if (raw.size() != 2 * kCoordinateBytes) {
    return "";
  }
  const Owned<ECDSA_SIG> signature(ECDSA_SIG_new());
  ECDSA_SIG_set0(signature.get(), Number(raw.substr(0, kCoordinateBytes)).release(),
                 Number(raw.substr(kCoordinateBytes)).release());
  unsigned char* bytes = nullptr;
  const int size = i2d_ECDSA_SIG(signature.get(), &bytes);
  std::string encoded(reinterpret_cast<char*>(bytes), static_cast<std::size_t>(std::max(size, 0)));
  OPENSSL_free(bytes);
  return encoded;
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
  std::string text = Base64Encode(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text.substr(0, text.find('='));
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
            .key = type == "RSA"  ? RsaKey(json_key)
                   : type == "EC" ? EcKey(json_key)
                                  : nullptr};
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
  if (key == nullptr) {
    return false;
  }
  const std::string signature =
      token.algorithm == Algorithm::kEs256 ? EcSignature(token.signature) : token.signature;
  const Owned<EVP_MD_CTX> context(EVP_MD_CTX_new());
  return !signature.empty() &&
         EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key->key.get()) == 1 &&
         EVP_DigestVerify(context.get(), Raw(signature), signature.size(), Raw(token.text),
                          token.text.size()) == 1;
}

}  // namespace quorate::oidc
