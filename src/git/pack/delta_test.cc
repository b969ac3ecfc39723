#include "git/pack/delta.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "base/testing/prng.h"

namespace quorate::git {
namespace {

std::string RandomText(Prng& prng, std::size_t size, unsigned letters = 256) {
  std::string text(size, '\0');
  std::ranges::generate(text, [&] { return static_cast<char>(prng.Next() % letters); });
  return text;
}

TEST(ComputeDeltaTest, EveryDeltaProducesItsTarget) {
  Prng prng(1);
  for (int round = 0; round < 400; ++round) {
    const std::size_t size = prng.Next() % (round % 20 == 0 ? 200'000 : 600);
    const std::string base = RandomText(prng, size, round % 2 == 0 ? 2 : 256);
    std::string target = base;
    for (std::uint64_t edits = prng.Next() % 6; edits > 0; --edits) {
      const std::size_t length = prng.Next() % 80;
      const std::string moved = base.substr(prng.Next() % (size + 1), length);
      const std::size_t at = prng.Next() % (target.size() + 1);
      const std::string added = RandomText(prng, moved.size() % 3 * 100);
      target.replace(at, prng.Next() % 50, moved + added);
    }
    const std::string delta = ComputeDelta(base, target, 1 << 20).value();
    ASSERT_EQ(ApplyDelta(base, delta, 1 << 20).value(), target) << round;
    ASSERT_EQ(DeltaTargetSize(delta.substr(0, kDeltaHeadBytesMax)).value(), target.size());
  }
}

TEST(ComputeDeltaTest, FindsMovedPartsAndGivesUpOnOtherContent) {
  Prng prng(2);
  const std::string first = RandomText(prng, 50'000);
  const std::string second = RandomText(prng, 50'001);

  EXPECT_TRUE(ComputeDelta(first + second, second + "new" + first, 40));
  EXPECT_FALSE(ComputeDelta(first, second, 25'000));
}

}  // namespace
}  // namespace quorate::git
