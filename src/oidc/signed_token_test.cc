#include "oidc/signed_token.h"

#include <gtest/gtest.h>

#include <string>

#include "oidc/testing/test_key.h"

namespace quorate::oidc {
namespace {

using Json = nlohmann::json;

class SignedTokenTest : public ::testing::Test {
 protected:
  // Whether the token counts with these keys.
  static bool Verify(const std::string& token, const std::string& keys) {
    const Result<SignedToken> parsed = ParseSignedToken(token);
    return parsed && KeySet::Parse(keys).value().Verify(*parsed);
  }

  const TestKey rsa_ = TestKey::Rsa("r");
  const TestKey ec_ = TestKey::Ec("e");
  const std::string keys_ = KeySetOf({rsa_, ec_});
  const Json claims_ = {{"sub", "job"}};
};

TEST_F(SignedTokenTest, BothAlgorithmsAreVerified) {
  for (const TestKey& key : {rsa_, ec_}) {
    std::string token = key.Token(claims_);
    EXPECT_TRUE(IsSignedToken(token));
    EXPECT_TRUE(Verify(token, keys_));
    EXPECT_EQ(ParseSignedToken(token).value().claims, claims_);

    const std::string other = key.Token({{"sub", "other"}});
    const std::size_t claims_end = token.rfind('.');
    EXPECT_FALSE(Verify(token.substr(0, claims_end) + other.substr(other.rfind('.')), keys_));
    EXPECT_FALSE(Verify(token.substr(0, claims_end + 1), keys_)) << "no signature";
    EXPECT_FALSE(Verify(token + "A", keys_)) << "a byte after the signature";
  }
  EXPECT_FALSE(Verify(TestKey::Rsa("r").Token(claims_), keys_)) << "another key of this name";
  EXPECT_FALSE(Verify(TestKey::Rsa("unknown").Token(claims_), keys_));
}

// An attacker chooses the header.
TEST_F(SignedTokenTest, TheHeaderCannotWeakenTheCheck) {
  for (const std::string algorithm : {"none", "None", "HS256", "RS512", "PS256", ""}) {
    EXPECT_FALSE(ParseSignedToken(rsa_.Token(claims_, {{"alg", algorithm}, {"kid", "r"}})))
        << algorithm;
  }
  EXPECT_FALSE(ParseSignedToken(rsa_.Token(claims_, {{"kid", "r"}})));
  EXPECT_FALSE(Verify(rsa_.Token(claims_, {{"alg", "ES256"}, {"kid", "r"}}), keys_));
  EXPECT_FALSE(Verify(rsa_.Token(claims_, {{"alg", "RS256"}, {"kid", "e"}}), keys_));
  EXPECT_FALSE(
      ParseSignedToken(rsa_.Token(claims_, {{"alg", "RS256"}, {"kid", "r"}, {"crit", {"b64"}}})));
}

TEST_F(SignedTokenTest, ATokenWithoutAKeyMeansTheOnlyOne) {
  const std::string token = rsa_.Token(claims_, {{"alg", "RS256"}});
  EXPECT_TRUE(Verify(token, KeySetOf({rsa_})));
  EXPECT_FALSE(Verify(token, keys_));
}

TEST_F(SignedTokenTest, MalformedTokensAreRefused) {
  EXPECT_FALSE(ParseSignedToken(std::string(kTokenBytesMax + 1, 'e')));
  const std::string token = rsa_.Token(claims_);
  for (const std::string& bad : {std::string("a.b"), std::string(".."), std::string("eyJ.eyJ.x"),
                                 token + "=", token + ".x", "e" + token}) {
    EXPECT_FALSE(ParseSignedToken(bad)) << bad;
  }
  EXPECT_FALSE(IsSignedToken("qrt_x"));
}

TEST_F(SignedTokenTest, OnlyKeysForSignaturesCount) {
  Json other_use = rsa_.Jwk();
  other_use["use"] = "enc";
  Json other_algorithm = rsa_.Jwk();
  other_algorithm["alg"] = "RSA-OAEP";
  Json off_the_curve = ec_.Jwk();
  off_the_curve["x"] = off_the_curve["y"];
  for (const Json& key : {other_use, other_algorithm, off_the_curve, TestKey::Rsa("r", 1024).Jwk(),
                          Json{{"kty", "oct"}, {"k", "c2VjcmV0"}}, Json("text")}) {
    EXPECT_FALSE(KeySet::Parse(Json{{"keys", {key}}}.dump())) << key;
    EXPECT_TRUE(KeySet::Parse(Json{{"keys", {key, ec_.Jwk()}}}.dump())) << key;
  }
  for (const std::string bad : {"", "[]", "{}", R"({"keys":{}})", R"({"keys":[]})"}) {
    EXPECT_FALSE(KeySet::Parse(bad)) << bad;
  }
}

TEST_F(SignedTokenTest, ADeeplyNestedKeySetIsRefused) {
  constexpr std::size_t kDepth = 500'000;  // An issuer may send a megabyte.
  EXPECT_FALSE(
      KeySet::Parse(R"({"keys":)" + std::string(kDepth, '[') + std::string(kDepth, ']') + "}"));
  EXPECT_FALSE(KeySet::Parse(R"({"keys":[{"kty":"RSA","n":)" + std::string(kDepth, '[') +
                             std::string(kDepth, ']') + "}]}"));
}

}  // namespace
}  // namespace quorate::oidc
