#include "cluster/readiness/stale_reads.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>

#include "env/testing/manual_env.h"
#include "kv/testing/memory_store.h"

namespace quorate::cluster {
namespace {

// Node 1 of five, all of which vote in the directory.
class StaleReadsTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t kNeedsBarrier = -1;

  void SetUp() override { Start(std::chrono::minutes(10)); }

  void Start(std::chrono::seconds age_max) {
    confirmed_.reset();
    reads_ = std::make_unique<StaleReads>(
        StaleReads::Deps{.self = NodeId{1},
                         .age_max = age_max,
                         .clock = env_,
                         .pace = pace_,
                         .records = records_,
                         .reaches = [this](NodeId node) { return !lost_.contains(node.value); }});
    ASSERT_TRUE(reads_->Load());
  }

  void Pass(int count, bool confirms = true) {
    for (int i = 0; i < count; ++i) {
      env_.Pass(std::chrono::seconds(1));
      if (confirms && lost_.size() < 3) {
        confirmed_ = env_.Monotonic();
      }
      ASSERT_TRUE(reads_->Note({all_.begin() + 1, all_.end()}, confirmed_));
    }
  }

  std::int64_t Age(const std::vector<NodeId>& group) const {
    return reads_->AgeOf(group, all_).value_or(std::chrono::seconds(kNeedsBarrier)).count();
  }

  const std::vector<NodeId> all_{NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}};
  const std::vector<NodeId> three_{NodeId{1}, NodeId{2}, NodeId{3}};
  env::ManualEnv env_;
  txn::Pace pace_;
  kv::MemoryStore store_;
  LocalRecords records_{store_};
  std::set<std::uint64_t> lost_;
  std::optional<std::chrono::nanoseconds> confirmed_;
  std::unique_ptr<StaleReads> reads_;
};

TEST_F(StaleReadsTest, BeginsAfterSomeSecondsAndEndsAtTheLimit) {
  Pass(10);
  lost_ = {2, 3, 4};
  Pass(4);
  EXPECT_EQ(Age(all_), kNeedsBarrier);
  Pass(596);
  EXPECT_EQ(Age(all_), 600);
  Pass(1);
  EXPECT_EQ(Age(all_), kNeedsBarrier);
}

TEST_F(StaleReadsTest, EachGroupHasItsOwnAge) {
  Pass(10);
  lost_ = {2};
  Pass(100);
  EXPECT_EQ(Age(three_), kNeedsBarrier);
  lost_ = {2, 3};
  Pass(50);
  EXPECT_EQ(Age(three_), 50);
  EXPECT_EQ(Age(all_), kNeedsBarrier);
  lost_ = {2, 3, 4};
  Pass(20);
  EXPECT_EQ(Age(three_), 70);
  EXPECT_EQ(Age(all_), 20);
  lost_ = {2, 4};
  EXPECT_EQ(Age(three_), kNeedsBarrier) << "at once";
}

TEST_F(StaleReadsTest, ARestartKeepsTheAgeAndFirstLooksForTheOthers) {
  Pass(10);
  lost_ = {2, 3, 4, 5};
  Pass(100);
  Start(std::chrono::minutes(10));
  EXPECT_EQ(Age(three_), kNeedsBarrier);
  Pass(20);
  EXPECT_EQ(Age(three_), 120);
}

TEST_F(StaleReadsTest, ContactWithoutAConfirmationDoesNotRenewTokens) {
  Pass(10);
  Pass(100, /*confirms=*/false);
  lost_ = {2, 3, 4};
  Pass(20);
  EXPECT_EQ(Age(all_), 120);
}

TEST_F(StaleReadsTest, MayBeAllowedDuringTheOutage) {
  Start(std::chrono::seconds(0));
  Pass(90);
  lost_ = {2, 3, 4};
  Pass(100);
  EXPECT_EQ(Age(all_), kNeedsBarrier);
  Start(std::chrono::hours(1));
  Pass(20);
  EXPECT_EQ(Age(all_), 120);
}

TEST_F(StaleReadsTest, AnUnknownAgeAllowsNothing) {
  lost_ = {2, 3, 4};
  Pass(20);
  EXPECT_EQ(Age(all_), kNeedsBarrier) << "it never had a majority";
  lost_ = {};
  Pass(1);
  lost_ = {2, 3, 4};
  Pass(20);
  env_.SetWallBack(std::chrono::hours(1));
  EXPECT_EQ(Age(all_), kNeedsBarrier);
}

}  // namespace
}  // namespace quorate::cluster
