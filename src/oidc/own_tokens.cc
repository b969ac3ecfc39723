#include "oidc/own_tokens.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "access/ref_limits.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "oidc/issuer.h"

namespace quorate::oidc {
namespace {

constexpr const char* kOwnAudience = "quorate";
constexpr auto kOwnClaims = std::to_array<std::string_view>(
    {"scope", "level", "refs", "exp", "sub", "iss", "aud", "nbf", "iat", "jti"});

Error BadOwnToken(std::string_view why) {
  return Error(Code::kInvalidArgument, fmt::format("the signed token {}", why));
}

// RFC 7518, 6: a coordinate has the full size of its curve, and other numbers have no leading zeros.
std::string NumberOfKey(const EVP_PKEY& key, const char* name, int size = 0) {
  BIGNUM* read = nullptr;
  if (EVP_PKEY_get_bn_param(&key, name, &read) != 1) {
    return "";
  }
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> number(read, BN_free);
  size = std::max(size, BN_num_bytes(number.get()));
  std::vector<unsigned char> bytes(static_cast<std::size_t>(size));
  BN_bn2binpad(number.get(), bytes.data(), size);
  return Base64Url(std::string(bytes.begin(), bytes.end()));
}

// The members are those of a thumbprint (RFC 7638), and dump() sorts them as that demands.
nlohmann::json WebKeyOf(const EVP_PKEY& key) {
  constexpr int kCoordinateBytes = 32;
  if (EVP_PKEY_is_a(&key, "RSA") == 1) {
    return {{"kty", "RSA"},
            {"n", NumberOfKey(key, OSSL_PKEY_PARAM_RSA_N)},
            {"e", NumberOfKey(key, OSSL_PKEY_PARAM_RSA_E)}};
  }
  std::array<char, 64> curve{};
  EVP_PKEY_get_group_name(&key, curve.data(), curve.size(), nullptr);
  return {{"kty", "EC"},
          {"crv", std::string_view(curve.data()) == "prime256v1" ? "P-256" : ""},
          {"x", NumberOfKey(key, OSSL_PKEY_PARAM_EC_PUB_X, kCoordinateBytes)},
          {"y", NumberOfKey(key, OSSL_PKEY_PARAM_EC_PUB_Y, kCoordinateBytes)}};
}

Result<KeySet> SetOfOneKey(const std::string& web_key) {
  return KeySet::Parse(R"({"keys":[)" + web_key + "]}");
}

// No single token can be revoked, so none may last long.
Status CheckOwnTimes(nlohmann::json& claims, std::int64_t now_unix) {
  constexpr std::chrono::seconds kLifetimeMax = std::chrono::days(1);
  if (!claims.contains("exp") || !claims["exp"].is_number() ||
      claims["exp"] > now_unix + kLifetimeMax.count() + kLeewaySeconds) {
    return BadOwnToken(R"(needs the claim "exp": a time within a day, in seconds since 1970)");
  }
  claims.emplace("aud", kOwnAudience);
  return CheckTimeAndAudience(claims, kOwnAudience, now_unix);
}

// A misspelt or missing limit must not leave the token with all rights of its robot.
Status LimitByClaims(const nlohmann::json& claims, access::Caller& caller) {
  for (const auto& [name, value] : claims.items()) {
    if (!std::ranges::contains(kOwnClaims, name)) {
      return BadOwnToken(fmt::format("has the unknown claim '{}'; there are {}", Printable(name),
                                     fmt::join(kOwnClaims, ", ")));
    }
  }
  const Result<std::string> scope = access::ParseScope(TextOf(claims, "scope"));
  if (!scope) {
    return BadOwnToken(
        R"(needs the claim "scope": a repository, a prefix such as "team/", or "*")");
  }
  caller.scope = *scope;
  caller.level_max = access::ParseLevel(TextOf(claims, "level")).value_or(access::Level::kNone);
  if (caller.level_max == access::Level::kNone) {
    return BadOwnToken(R"(needs the claim "level": read, write or admin)");
  }
  const auto refs = claims.find("refs");
  if (refs == claims.end()) {
    return Ok();
  }
  if (!refs->is_array() || !std::ranges::all_of(*refs, &nlohmann::json::is_string)) {
    return BadOwnToken(R"(must have a list of patterns in its claim "refs")");
  }
  refs->get_to(caller.refs);
  return access::CheckRefLimits(caller.refs, caller.level_max);
}

}  // namespace

Result<access::SigningKey> ParseSigningKey(std::string_view pem) {
  if (pem.contains("PRIVATE KEY")) {
    return Error(Code::kInvalidArgument,
                 "this is a private key. `openssl pkey -pubout` prints its public one");
  }
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  const auto no_password = [](char*, int, int, void*) { return -1; };
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PUBKEY(text.get(), nullptr, no_password, nullptr), EVP_PKEY_free);
  const std::string web_key = key == nullptr ? "" : WebKeyOf(*key).dump();
  ERR_clear_error();
  if (!SetOfOneKey(web_key)) {
    return Error(Code::kInvalidArgument,
                 "a signing key is a public key in PEM (\"BEGIN PUBLIC KEY\"): RSA of 2048 bits or "
                 "more, or EC with the curve P-256");
  }
  return access::SigningKey{.web_key = web_key, .fingerprint = Base64Url(Sha256(web_key).view())};
}

Result<access::Caller> AuthenticateOwnToken(const access::AccessTable& table, SignedToken token,
                                            std::int64_t now_unix) {
  // The set has one key without an id.
  const Result<std::string> name = access::ParseName(std::exchange(token.key_id, ""));
  const std::optional<access::SigningKey> key = name ? table.FindSigningKey(*name) : std::nullopt;
  const Result<KeySet> keys = SetOfOneKey(key ? key->web_key : "");
  if (!key || !keys || !keys->Verify(token)) {
    return BadOwnToken(
        R"(is not signed by a signing key that its header names as "kid", or that key was removed)");
  }
  QUORATE_TRY(CheckOwnTimes(token.claims, now_unix));
  const std::string job = TextOf(token.claims, "sub").empty() ? "" : ":" + NameOfJob(token.claims);
  access::Caller caller = QUORATE_TRY(table.FindRobot(key->user, *name + job));
  caller.is_self_signed = true;
  QUORATE_TRY(LimitByClaims(token.claims, caller));
  return caller;
}

}  // namespace quorate::oidc
