#include "cluster/meta/key_watch.h"

#include <gtest/gtest.h>

namespace quorate::cluster {
namespace {

class KeyWatchTest : public ::testing::Test {
 protected:
  static bool IsWatched(std::string_view key) { return key != "other"; }
  void Set(std::uint64_t lsn, const std::string& before, const std::string& after) {
    watches_.OnKeys(Lsn{lsn}, {{.key = "k", .value = after, .before = before},
                               {.key = "other", .value = after, .before = before}});
  }
  static KeyDifferences Moved(const std::string& before, const std::string& after) {
    return {{"k", {.before = before, .after = after}}};
  }

  KeyWatches watches_;
  std::shared_ptr<KeyWatch> watch_ = watches_.Watch(IsWatched);
};

TEST_F(KeyWatchTest, ReportsTheDifferenceBetweenTwoSnapshots) {
  EXPECT_EQ(watch_->AdvanceTo(Lsn{1}), std::nullopt);
  Set(2, "a", "b");
  Set(3, "b", "c");
  Set(2, "a", "b");
  Set(4, "c", "d");
  EXPECT_EQ(watch_->AdvanceTo(Lsn{3}), Moved("a", "c"));
  Set(5, "d", "c");
  EXPECT_EQ(watch_->AdvanceTo(Lsn{5}), KeyDifferences());
}

TEST_F(KeyWatchTest, AnEntryBetweenItsBeginningAndTheFirstSnapshotIsNotOverlooked) {
  Set(2, "a", "b");
  watch_ = watches_.Watch(IsWatched);
  EXPECT_EQ(watch_->AdvanceTo(Lsn{1}), std::nullopt);
  EXPECT_EQ(watch_->AdvanceTo(Lsn{2}), std::nullopt);
  Set(3, "b", "c");
  EXPECT_EQ(watch_->AdvanceTo(Lsn{3}), Moved("b", "c"));
}

TEST_F(KeyWatchTest, AReaderThatFallsBehindMustReadAllKeys) {
  EXPECT_EQ(watch_->AdvanceTo(Lsn{1}), std::nullopt);
  Set(2, std::string(KeyWatch::kBytesMax, 'a'), "b");
  Set(3, "b", "c");
  EXPECT_EQ(watch_->AdvanceTo(Lsn{2}), std::nullopt);
  EXPECT_EQ(watch_->AdvanceTo(Lsn{3}), Moved("b", "c"));
}

}  // namespace
}  // namespace quorate::cluster
