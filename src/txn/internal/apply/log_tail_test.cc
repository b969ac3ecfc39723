#include "txn/internal/apply/log_tail.h"

#include <gtest/gtest.h>

#include <string>

#include "log/testing/log_world.h"
#include "txn/internal/formats/entry_codec.h"
#include "txn/testing/test_ids.h"

namespace quorate::txn::internal {
namespace {

constexpr std::uint64_t kKept = 16'000;

class LogTailTest : public testing::Test {
 protected:
  LogTailTest() {
    EXPECT_TRUE(world_.store().Bootstrap(kTestStorageId, {.replica = ReplicaId{1}}, ""));
  }

  void Append(int count, std::size_t bytes) { Append(count, std::string(bytes, 'x')); }

  void Append(int count, const std::string& data) {
    log::PersistRequest request{.storage_id = kTestStorageId};
    for (int i = 0; i < count; ++i) {
      last_ = last_.Next();
      request.entries.push_back({.lsn = last_, .term = Term{1}, .data = data});
    }
    world_.store().Persist(std::move(request), *strand_, [] {});
    world_.env().RunUntilIdle();
  }

  std::size_t BytesAfter(Lsn lsn) {
    std::size_t total = 0;
    EXPECT_TRUE(
        world_.store().ForEachSize(kTestStorageId, lsn.Next(), last_.Next(),
                                   [&](std::size_t bytes, std::string_view) { total += bytes; }));
    return total;
  }

  log::LogWorld world_;
  std::unique_ptr<env::Strand> strand_ = world_.env().NewStrand();
  Lsn last_ = kBootstrapPosition.lsn;
  LogTail tail_{kTestStorageId, world_.store(), kKept};
};

TEST_F(LogTailTest, KeepsAllOfAShortLog) {
  EXPECT_EQ(tail_.Before(last_), Lsn{0});
  Append(3, 100);
  EXPECT_EQ(tail_.Before(last_), Lsn{0});
}

TEST_F(LogTailTest, KeepsTheWantedBytesAndNotManyMore) {
  for (int round = 0; round < 20; ++round) {
    Append(30, 100 + 40 * static_cast<std::size_t>(round));
    const Lsn before = tail_.Before(last_);
    const std::size_t kept = BytesAfter(before == Lsn{0} ? kBootstrapPosition.lsn : before);
    if (before != Lsn{0}) {
      EXPECT_GE(kept, kKept);
    }
    EXPECT_LE(kept, kKept + kKept / 8 + 1000);
    if (round % 3 == 0 && before != Lsn{0}) {  // What it has counted may be cut.
      world_.store().TruncatePrefix(kTestStorageId, {.lsn = before, .term = Term{1}});
      world_.env().RunUntilIdle();
    }
  }
}

TEST_F(LogTailTest, CountsPacksBesideTheLog) {
  LogRecord record;
  record.transaction_id = std::string(16, 'i');
  record.changes.emplace_back(PackAdd{
      .repository = RepositoryId{1},
      .pack = {.digest = Sha256("large"), .size = kKept / 2, .objects = 1, .inline_bytes = {}}});
  Append(10, EncodeRecord(record));
  EXPECT_EQ(tail_.Before(last_), Lsn{last_.value - 2});
}

TEST_F(LogTailTest, OneLargeEntryIsEnough) {
  Append(50, 100);
  Append(1, 1 << 20);
  EXPECT_LT(tail_.Before(last_), last_);
  EXPECT_LT(BytesAfter(tail_.Before(last_)), (1 << 20) + kKept / 8);
}

TEST_F(LogTailTest, BeginsAnewWhereTheLogWasCut) {
  Append(10, 100);
  EXPECT_EQ(tail_.Before(last_), Lsn{0});
  Append(200, 100);
  const Lsn cut = last_;
  world_.store().TruncatePrefix(kTestStorageId, {.lsn = cut, .term = Term{1}});
  world_.env().RunUntilIdle();
  Append(10, 100);

  EXPECT_EQ(tail_.Before(last_), Lsn{0});
  Append(200, 100);
  EXPECT_GE(BytesAfter(tail_.Before(last_)), kKept);
}

}  // namespace
}  // namespace quorate::txn::internal
