#include "base/hmac.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace quorate {
namespace {

// The example of GitHub's documentation, "Validating webhook deliveries".
TEST(HmacTest, Sha256MatchesAPublishedExample) {
  EXPECT_EQ(HexEncode(HmacSha256("It's a Secret to Everybody", "Hello, World!")),
            "757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17");
}

}  // namespace
}  // namespace quorate
