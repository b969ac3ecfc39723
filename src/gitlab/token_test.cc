#include "gitlab/token.h"

#include <gtest/gtest.h>

namespace quorate::gitlab {
namespace {

// printf 1234 | openssl dgst -sha256 -hmac secret
std::string SignatureOf1234() {
  return "55124a287e8ddc58a97eb3eea634a4d3185428d552de1a2b5bd49511355ababa";
}

TEST(TokenTest, IsAnHmacOfTheTime) {
  EXPECT_EQ(MakeToken("secret", 1234), "Bearer v2." + SignatureOf1234() + ".1234");
}

TEST(TokenTest, EitherSecretIsValidForThirtySeconds) {
  for (const char* const secret : {"old", "new"}) {
    const auto check = [secret](std::int64_t now) {
      return CheckToken(MakeToken(secret, 1000), {"old", "new"}, now);
    };
    EXPECT_TRUE(check(970));
    EXPECT_TRUE(check(1030));
    EXPECT_EQ(check(969).error().code(), Code::kPermissionDenied);
    EXPECT_EQ(check(1031).error().code(), Code::kPermissionDenied);
  }
}

TEST(TokenTest, RefusesAWrongSignature) {
  const std::string signature = SignatureOf1234();
  for (const std::string& header :
       {MakeToken("other", 1234), MakeToken("", 1234), "Bearer v2." + signature + ".1235",
        "Bearer v1." + signature + ".1234", "Bearer v2." + signature.substr(0, 2) + ".1234",
        std::string("Bearer v2..1234")}) {
    EXPECT_EQ(CheckToken(header, {"secret"}, 1234).error().code(), Code::kPermissionDenied)
        << header;
  }
  EXPECT_FALSE(CheckToken(MakeToken("", 1234), {}, 1234));
}

TEST(TokenTest, RefusesAMalformedHeader) {
  for (const char* const header :
       {"", "Bearer", "Bearer secret", "Bearer v2.00", "Bearer v2.zz.1234", "Basic v2.00.1234"}) {
    EXPECT_EQ(CheckToken(header, {"secret"}, 1234).error().code(), Code::kUnauthenticated)
        << header;
  }
}

}  // namespace
}  // namespace quorate::gitlab
