// The input has four lines: the header of a token, its claims, its signature, and a key set. No
// token verifies unless the issuer signed it, a signed one keeps its claims, and ValidateClaims()
// agrees with a model of the rules.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/testing/pieces.h"
#include "oidc/issuer.h"
#include "oidc/signed_token.h"
#include "oidc/testing/test_key.h"

namespace quorate::oidc {
namespace {

using Json = nlohmann::json;

constexpr std::int64_t kNow = 1000;

struct TestIssuer {
  TestKey key = TestKey::Ec("ec");
  KeySet keys = KeySet::Parse(KeySetOf({key, TestKey::Rsa("rsa")})).value();
  IssuerOptions options{
      .issuer = "https://ci.example",
      .audience = "git",
      .robots = {{.robot = "deploy", .claims = {{"repository", "acme/tool"}, {"attempt", "1"}}},
                 {.robot = "build", .claims = {{"sub", "repo:acme/*"}}}}};
};

const Json& Claim(const Json& claims, const char* name) {
  static const Json missing;
  return claims.contains(name) ? claims[name] : missing;
}

// The model of TestIssuer::options. Returns an empty name for a token that does not count.
std::string RobotOf(const Json& claims) {
  const auto has_begun = [&claims](const char* name) {
    const Json& time = Claim(claims, name);
    return !claims.contains(name) || (time.is_number() && time.get<double>() <= kNow + 60);
  };
  const Json& expires = Claim(claims, "exp");
  const Json& audience = Claim(claims, "aud");
  const bool in_time = expires.is_number() && expires.get<double>() + 60 > kNow &&
                       has_begun("nbf") && has_begun("iat");
  if (!in_time || audience.is_object() ||
      std::count(audience.begin(), audience.end(), Json("git")) == 0) {
    return "";
  }
  const Json& attempt = Claim(claims, "attempt");
  if (TextOf(claims, "repository") == "acme/tool" &&
      (TextOf(claims, "attempt") == "1" || (attempt.is_number_integer() && attempt == 1))) {
    return "deploy";
  }
  return TextOf(claims, "sub").starts_with("repo:acme/") ? "build" : "";
}

void CheckClaims(const TestIssuer& issuer, const Json& claims) {
  const Result<Job> job = ValidateClaims(issuer.options, claims, kNow);
  QUORATE_CHECK((job ? job->robot : "") == RobotOf(claims));
  const std::string name = NameOfJob(claims);  // It goes into logs and histories.
  QUORATE_CHECK(!name.empty() && name.size() <= 100);
  QUORATE_CHECK(std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; }));
}

void CheckSigning(const TestIssuer& issuer, const Json& claims) {
  const std::string text = issuer.key.Token(claims);
  Result<SignedToken> token = ParseSignedToken(text);
  QUORATE_CHECK(token.has_value() == (text.size() <= kTokenBytesMax));
  if (token) {
    QUORATE_CHECK(IsSignedToken(text) && issuer.keys.Verify(*token) && token->claims == claims);
    token->text[text.size() % token->text.size()] ^= 1;
    QUORATE_CHECK(!issuer.keys.Verify(*token));
  }
}

void Check(std::string_view input) {
  static const TestIssuer issuer;
  if (const Result<SignedToken> token = ParseSignedToken(input)) {
    QUORATE_CHECK(!issuer.keys.Verify(*token));
  }
  std::string text = Base64Url(TakeUntil(input, '\n'));
  text += "." + Base64Url(TakeUntil(input, '\n'));
  text += "." + Base64Url(TakeUntil(input, '\n'));
  const Result<SignedToken> token = ParseSignedToken(text);
  const Result<KeySet> keys = KeySet::Parse(input);
  if (!token) {
    QUORATE_CHECK(token.error().code() == Code::kInvalidArgument);
    return;
  }
  QUORATE_CHECK(!issuer.keys.Verify(*token));
  if (keys && keys->Verify(*token)) {
    QUORATE_CHECK(keys->HasKeyFor(*token));
  }
  CheckClaims(issuer, token->claims);
  CheckSigning(issuer, token->claims);
}

}  // namespace
}  // namespace quorate::oidc

// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  quorate::oidc::Check({reinterpret_cast<const char*>(data), size});
  return 0;
}
