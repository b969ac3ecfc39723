#include "access/tokens.h"

#include <gtest/gtest.h>

#include <string>

#include "env/testing/manual_env.h"

namespace quorate::access {
namespace {

TEST(TokensTest, AMistypedTokenIsRecognised) {
  env::ManualEnv random;
  const std::string token = MakeToken(random);
  EXPECT_TRUE(IsToken(token)) << token;
  EXPECT_NE(token, MakeToken(random));
  for (std::size_t i = 0; i < token.size(); ++i) {
    std::string mistyped = token;
    mistyped[i] = mistyped[i] == 'x' ? 'y' : 'x';
    EXPECT_FALSE(IsToken(mistyped)) << mistyped;
  }
  EXPECT_FALSE(IsToken(token.substr(1)));
  EXPECT_FALSE(IsToken(""));
}

TEST(TokensTest, AnOperatorMayChooseALongRandomOne) {
  for (const std::string& good : {std::string(32, 'a'), std::string(255, '0') + "=",
                                  std::string("qrt_0000000000000000000000000000000027ALCc")}) {
    EXPECT_TRUE(MayBeChosenToken(good)) << good;
  }
  const std::string tail(38, 'a');
  for (const std::string& bad : {std::string(31, 'a'), std::string(257, 'a'), "qrt_" + tail,
                                 "qlfs_" + tail, "a.b." + tail, "a:" + tail, "a " + tail}) {
    EXPECT_FALSE(MayBeChosenToken(bad)) << bad;
  }
}

// A scanner that knows the form must find the tokens of later releases, too.
TEST(TokensTest, TheFormStays) {
  EXPECT_TRUE(IsToken("qrt_0000000000000000000000000000000027ALCc"));
}

}  // namespace
}  // namespace quorate::access
