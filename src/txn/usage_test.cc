#include "txn/usage.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quorate::txn {
namespace {

TEST(UsageTest, EveryLimitHoldsToTheByte) {
  const Usage usage{.bytes = 100,
                    .limits = {{.subject = "a", .bytes = 500},
                               {.subject = "b", .bytes = 1000, .used_elsewhere = 700}}};
  EXPECT_TRUE(usage.CheckFits(200));
  EXPECT_FALSE(usage.CheckFits(UINT64_MAX));
  const Error refusal = usage.CheckFits(201).error();
  EXPECT_TRUE(IsQuotaRefusal(refusal));
  EXPECT_THAT(refusal.message(), ::testing::HasSubstr("b may use 1000 bytes; 800 bytes are used"));
  EXPECT_FALSE(IsQuotaRefusal(Error(Code::kResourceExhausted, "the disk is full")));
}

TEST(UsageTest, OnlyZeroBytesFitBeyondALimit) {
  const Usage usage{.bytes = 100, .limits = {{.subject = "a", .bytes = 50}}};
  EXPECT_TRUE(usage.CheckFits(0));
  EXPECT_FALSE(usage.CheckFits(1));
}

TEST(UsageTest, WarnsFromNinetyPercent) {
  const Usage usage{.bytes = 800, .limits = {{.subject = "a", .bytes = 1000}}};
  EXPECT_EQ(usage.Warnings(99), "");
  EXPECT_EQ(usage.Warnings(100),
            "warning: quota almost reached: a may use 1000 bytes; 900 bytes are used\n");
}

}  // namespace
}  // namespace quorate::txn
