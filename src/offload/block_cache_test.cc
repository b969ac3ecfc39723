#include "offload/block_cache.h"

#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <vector>

#include "base/testing/eventually.h"
#include "env/posix/file_system.h"
#include "env/posix/thread_pool.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/temporary_folder.h"
#include "env/wait.h"
#include "offload/block_fetcher.h"

namespace quorate::offload {
namespace {

class BlockCacheTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kBytes = 100'000;
  static BlockKey Key(std::uint64_t block, std::uint64_t family = 2) {
    return {.id = Sha256("a"), .family = {family}, .block = block};
  }
  void Put(const BlockKey& key) { cache_.Put(key, std::string(kBytes, 'x'), cache_.generation()); }
  bool Has(const BlockKey& key) { return cache_.Read(key, kBytes - 2, 10) == "xx"; }
  std::size_t CountFiles() { return disk_.List(folder_.path())->size(); }

  const env::TemporaryFolder folder_;
  env::PosixFileSystem disk_;
  env::FakeMetrics metrics_;
  std::uint64_t spare_ = 1 << 30;
  BlockCache cache_{
      folder_.path(), 3 * kBytes, {.files = disk_, .metrics = metrics_, .spare_bytes = [this] {
                                     return spare_;
                                   }}};
};

TEST_F(BlockCacheTest, EvictsTheLeastRecentlyUsed) {
  for (std::uint64_t block = 0; block < 3; ++block) {
    Put(Key(block));
  }
  EXPECT_EQ(cache_.FindWhole({.id = Sha256("a"), .size = 3 * kBytes}), PartitionId{2});
  EXPECT_TRUE(Has(Key(0)));
  Put(Key(3));
  EXPECT_TRUE(Has(Key(0)) && !Has(Key(1)) && Has(Key(2)) && Has(Key(3)));
  EXPECT_EQ(CountFiles(), 3U);
}

TEST_F(BlockCacheTest, SharesNothingBetweenFamilies) {
  Put(Key(0));
  EXPECT_FALSE(Has(Key(0, 3)));
}

TEST_F(BlockCacheTest, ForgetsAFileAndTheBlocksThatWereOnTheirWay) {
  Put(Key(0));
  Put(Key(0, 3));
  const std::uint64_t before = cache_.generation();
  cache_.Forget(Sha256("a"));
  cache_.Put(Key(1), "late", before);
  EXPECT_EQ(CountFiles(), 0U);
}

TEST_F(BlockCacheTest, TakesWrongBytesForAMiss) {
  std::string bytes = std::string(256 << 10, 'a') + "bcd";
  cache_.Put(Key(0), bytes, cache_.generation());
  EXPECT_EQ(cache_.Read(Key(0), bytes.size() - 4, 3), "abc");
  bytes.back() = 'x';
  ASSERT_TRUE(disk_.WriteFile(folder_.path() + "/1", bytes));
  EXPECT_EQ(cache_.Read(Key(0), bytes.size() - 1, 1), std::nullopt);
  EXPECT_EQ(CountFiles(), 0U);
}

TEST_F(BlockCacheTest, GivesWayWhenTheDiskFills) {
  Put(Key(0));
  Put(Key(1));
  spare_ = 0;
  cache_.Shrink({}, {});
  EXPECT_EQ(CountFiles(), 1U);
}

TEST_F(BlockCacheTest, EvictsABlockThatIsNoLongerUsed) {
  using std::chrono::days;
  Put(Key(0));
  Put(Key(1));
  cache_.Shrink(days(13), days(14));
  EXPECT_TRUE(Has(Key(0)));
  cache_.Shrink(days(15), days(14));
  EXPECT_TRUE(Has(Key(0)) && !Has(Key(1)));
}

class BlockFetcherTest : public BlockCacheTest {
 protected:
  struct AheadClock final : env::Clock {
    std::chrono::nanoseconds Monotonic() const override { return ahead; }
    std::chrono::nanoseconds SinceBoot() const override { return ahead; }
    std::chrono::microseconds WallUnix() const override { return {}; }
    std::atomic<std::chrono::nanoseconds> ahead{std::chrono::hours(1)};
  };
  void TearDown() override {
    answers_.Set();
    pool_.Stop();
  }
  env::Future<Result<SharedBlock>> Fetch(std::uint64_t block) {
    env::Future<Result<SharedBlock>> future;
    fetcher_.Fetch(Key(block), {}, future.NewCallback());
    return future;
  }

  AheadClock clock_;
  env::Event answers_;
  std::atomic<int> reads_ = 0;
  env::ThreadPool pool_{{.name = "fetch", .threads = BlockFetcher::kThreads}};
  BlockFetcher fetcher_{{.cache = cache_,
                         .pool = pool_,
                         .clock = clock_,
                         .read = [this](const txn::LfsFile&, std::uint64_t) -> Result<std::string> {
                           ++reads_;
                           answers_.Wait();
                           return std::string("bytes");
                         }}};
};

TEST_F(BlockFetcherTest, SharesOneRead) {
  auto first = Fetch(0);
  auto second = Fetch(0);
  answers_.Set();
  EXPECT_EQ(*first.get().value(), "bytes");
  EXPECT_EQ(*second.get().value(), "bytes");
  EXPECT_EQ(*Fetch(0).get().value(), "bytes");
  EXPECT_EQ(reads_, 1);
}

TEST_F(BlockFetcherTest, EndsTheWaitForABucketThatHangs) {
  std::vector<env::Future<Result<SharedBlock>>> waiting;
  waiting.reserve(2ULL * BlockFetcher::kThreads + 1);
  for (std::uint64_t block = 0; block < 2ULL * BlockFetcher::kThreads; ++block) {
    waiting.push_back(Fetch(block));
  }
  ASSERT_TRUE(Eventually([this] { return reads_ == BlockFetcher::kThreads; }));
  EXPECT_TRUE(fetcher_.Expire());
  clock_.ahead = clock_.ahead.load() + BlockFetcher::kPatience + std::chrono::seconds(1);
  EXPECT_FALSE(fetcher_.Expire());
  waiting.push_back(Fetch(100));
  clock_.ahead =
      clock_.ahead.load() + BlockFetcher::kPatienceAfterFailure + std::chrono::seconds(1);
  EXPECT_FALSE(fetcher_.Expire());
  for (auto& one : waiting) {
    EXPECT_EQ(one.get().error().code(), Code::kUnavailable);
  }
  answers_.Set();
  EXPECT_TRUE(Fetch(101).get());
  EXPECT_EQ(reads_, BlockFetcher::kThreads + 1);
}

}  // namespace
}  // namespace quorate::offload
