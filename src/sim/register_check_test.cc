#include "sim/register_check.h"

#include <gtest/gtest.h>

namespace quorate::sim {
namespace {

TEST(RegisterCheckTest, AcceptsWritesOneAfterTheOther) {
  RegisterCheck check;
  const std::string first = check.Next({});
  EXPECT_FALSE(check.OnAcknowledged(first));
  EXPECT_EQ(check.floor(), 1U);
  const std::string second = check.Next(first);
  EXPECT_FALSE(check.OnRead(1, first));
  EXPECT_FALSE(check.OnRead(1, second));  // Committed, and not acknowledged yet.
  EXPECT_FALSE(check.OnAcknowledged(second));
}

TEST(RegisterCheckTest, NoticesAReadOfThePast) {
  RegisterCheck check;
  const std::string first = check.Next({});
  EXPECT_FALSE(check.OnAcknowledged(first));
  EXPECT_FALSE(check.OnRead(0, {}));  // It began before.
  EXPECT_TRUE(check.OnRead(check.floor(), {}));
}

TEST(RegisterCheckTest, NoticesALostWrite) {
  RegisterCheck check;
  EXPECT_FALSE(check.OnAcknowledged(check.Next({})));
  EXPECT_TRUE(check.OnAcknowledged(check.Next({})));
}

TEST(RegisterCheckTest, NoticesALossAfterOneThatWasAllowed) {
  RegisterCheck check;
  const std::string first = check.Next({});
  EXPECT_FALSE(check.OnAcknowledged(first));
  EXPECT_FALSE(check.OnAcknowledged(check.Next(first)));
  check.Forget();
  EXPECT_FALSE(check.OnRead(check.floor(), first));
  EXPECT_FALSE(check.OnAcknowledged(check.Next(first)));
  EXPECT_TRUE(check.OnRead(check.floor(), first));
}

TEST(RegisterCheckTest, NoticesARefusedWriteThatWasMade) {
  RegisterCheck check;
  const std::string value = check.Next({});
  EXPECT_FALSE(check.OnRefused(value));
  EXPECT_TRUE(check.OnRead(0, value));
  EXPECT_TRUE(check.OnRefused(value));
}

}  // namespace
}  // namespace quorate::sim
