#include "txn/internal/apply/applied_position.h"

#include <gtest/gtest.h>

namespace quorate::txn::internal {
namespace {

constexpr Position PositionAt(std::uint64_t lsn) {
  return {.lsn = Lsn{lsn}, .term = Term{2}};
}

TEST(AppliedPositionTest, WhoWaitsIsWokenOnceAndAtOnceForWhatIsThere) {
  AppliedPosition applied;
  applied.Reset(PositionAt(8));
  int woken = 0;

  applied.WaitFor(Lsn{7}, [&] { ++woken; });
  EXPECT_EQ(woken, 1);
  applied.WaitFor(Lsn{8}, [&] { ++woken; });
  EXPECT_EQ(woken, 1);
  applied.Advance(Lsn{9});
  applied.Advance(Lsn{10});
  EXPECT_EQ(woken, 2);
}

TEST(AppliedPositionTest, AWaitEndsWithItsTicketOrWithAll) {
  AppliedPosition applied;
  int woken = 0;
  const auto wake = [&] { ++woken; };
  const std::uint64_t first = applied.WaitFor(Lsn{8}, wake);
  applied.WaitFor(Lsn{8}, wake);

  applied.EndWait(first);
  applied.EndWait(first);
  EXPECT_EQ(woken, 1);
  applied.EndAllWaits();
  EXPECT_EQ(woken, 2);
  applied.WaitFor(Lsn{8}, wake);
  EXPECT_EQ(woken, 3);
}

TEST(AppliedPositionTest, TheStrandHearsOfAWriteLater) {
  AppliedPosition applied(PositionAt(5));
  applied.BeginWrite();
  EXPECT_EQ(applied.written(), PositionAt(5));
  applied.EndWrite(PositionAt(6), nullptr);

  EXPECT_EQ(applied.written(), PositionAt(6));
  EXPECT_EQ(applied.lsn(), Lsn{5});
  applied.Advance(Lsn{6});
  EXPECT_EQ(applied.lsn(), Lsn{6});
}

}  // namespace
}  // namespace quorate::txn::internal
