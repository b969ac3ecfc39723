#include "cluster/partition/pack_copies.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate::cluster {
namespace {

class PackCopiesTest : public testing::Test {
 protected:
  static constexpr ReplicaId kOwn{1};
  static constexpr ReplicaId kHung{2};
  static constexpr ReplicaId kSound{3};

  std::string outcome_;
  PackCopies copies_{{kHung, kSound}, /*needed=*/1, [this](const Status& shared) {
                       outcome_ += shared ? "shared" : shared.error().message();
                     }};
};

TEST_F(PackCopiesTest, WaitsForALeaderOnlyWhileItLeads) {
  copies_.Tick(kHung);
  copies_.Answered(kSound, Ok());
  EXPECT_FALSE(copies_.Tick(kHung));
  EXPECT_FALSE(copies_.Tick({}));
  EXPECT_TRUE(copies_.Tick(kSound));
  copies_.Answered(kHung, Error(Code::kUnavailable, "late"));
  EXPECT_EQ(outcome_, "shared");
}

TEST_F(PackCopiesTest, AChangeOfTheLeaderReplacesNoCopy) {
  copies_.Tick(kHung);
  EXPECT_FALSE(copies_.Tick(kOwn));
  copies_.Answered(kHung, Error(Code::kResourceExhausted, "full"));
  EXPECT_EQ(outcome_, "");
  copies_.Answered(kSound, Error(Code::kResourceExhausted, "full"));
  EXPECT_EQ(outcome_, "full");
}

TEST_F(PackCopiesTest, FailsIfTheLeaderRefuses) {
  copies_.Tick(kSound);
  copies_.Answered(kSound, Error(Code::kResourceExhausted, "full"));
  EXPECT_EQ(outcome_, "full");
}

TEST_F(PackCopiesTest, WaitsForAnElectionOnlyForAWhile) {
  copies_.Answered(kSound, Ok());
  for (int tick = 0; tick < 100; ++tick) {
    copies_.Tick({});
  }
  EXPECT_EQ(outcome_, "shared");
}

}  // namespace
}  // namespace quorate::cluster
