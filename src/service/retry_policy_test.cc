#include "service/retry_policy.h"

#include <gtest/gtest.h>

namespace quorate::service {
namespace {

TEST(RetryPolicy, RepeatsWhatDidNothingButNoRefusal) {
  for (const Effect effect : {Effect::kReads, Effect::kWrites, Effect::kWritesOnce}) {
    RetryPolicy policy(effect);
    policy.NoteFailure(Code::kUnavailable);
    EXPECT_TRUE(policy.MayRepeat(Code::kUnavailable));
    EXPECT_EQ(policy.Outcome(Code::kUnavailable), Code::kUnavailable);
    EXPECT_FALSE(policy.MayRepeat(Code::kConflict));
    EXPECT_FALSE(policy.MayRepeat(Code::kCancelled));
  }
}

TEST(RetryPolicy, AReadHasNoUnknownOutcome) {
  RetryPolicy policy(Effect::kReads);
  policy.NoteFailure(Code::kOutcomeUnknown);
  EXPECT_FALSE(policy.may_be_committed());
  EXPECT_TRUE(policy.MayRepeat(Code::kOutcomeUnknown));
  EXPECT_EQ(policy.Outcome(Code::kOutcomeUnknown), Code::kUnavailable);
}

TEST(RetryPolicy, ALostWriteStaysUnknownAndIsRepeatedOnlyWithAnId) {
  for (const Effect effect : {Effect::kWrites, Effect::kWritesOnce}) {
    RetryPolicy policy(effect);
    for (const Code code : {Code::kOutcomeUnknown, Code::kUnavailable}) {
      policy.NoteFailure(code);
      EXPECT_EQ(policy.MayRepeat(code), effect == Effect::kWritesOnce);
      EXPECT_EQ(policy.Outcome(code), Code::kOutcomeUnknown);
    }
    EXPECT_EQ(policy.Outcome(Code::kResourceExhausted), Code::kOutcomeUnknown);
    EXPECT_EQ(policy.Outcome(Code::kConflict), Code::kConflict);
  }
}

}  // namespace
}  // namespace quorate::service
