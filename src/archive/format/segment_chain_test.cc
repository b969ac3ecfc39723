#include "archive/format/segment_chain.h"

#include <gtest/gtest.h>

namespace quorate::archive {
namespace {

SegmentName Range(std::uint64_t after, std::uint64_t last, std::uint64_t bytes = 0) {
  return {.range = {.after = Lsn{after}, .last = Lsn{last}}, .bytes = bytes};
}

SegmentName Base(std::uint64_t last) {
  return {.range = {.after = Lsn{}, .last = Lsn{last}}, .kind = SegmentName::Kind::kBase};
}

void AddSegment(SegmentChain& chain, const SegmentName& segment) {
  std::vector<SegmentName> segments = chain.segments();
  segments.push_back(segment);
  chain = SegmentChain(std::move(segments));
}

// The ends of the segments, in the order in which a reader tries them.
std::string Tried(const Routes& routes, std::uint64_t at) {
  std::string text;
  for (const SegmentName& name : routes.From(Lsn{at})) {
    text += (name.is_base() ? " base " : " ") + std::to_string(name.range.last.value);
  }
  return text;
}

TEST(SegmentChainTest, TheLongestSegmentsLeadToTheEnd) {
  const SegmentChain chain({Range(0, 8), Range(8, 9), Range(9, 12), Range(0, 12), Range(10, 14)});
  EXPECT_EQ(chain.size(), 2U);
  EXPECT_EQ(chain.end(), Lsn{14});
}

TEST(SegmentChainTest, AChainEndsWhereASegmentIsMissing) {
  EXPECT_EQ(SegmentChain({Range(0, 8), Range(9, 12)}).end(), Lsn{8});
  EXPECT_EQ(SegmentChain({Range(1, 8)}).end(), Lsn{0});
}

TEST(SegmentChainTest, WhatWasWrittenWhileSegmentsWereMergedStays) {
  SegmentChain chain({Range(0, 8), Range(8, 9)});
  AddSegment(chain, Range(9, 10));
  AddSegment(chain, Range(0, 9));
  EXPECT_EQ(chain.end(), Lsn{10});
  EXPECT_EQ(chain.size(), 2U);
}

TEST(SegmentChainTest, AChainBeginsWithTheNewestBase) {
  const SegmentChain chain({Range(0, 8), Base(8), Range(12, 13), Base(12), Range(13, 14)});
  EXPECT_EQ(chain.size(), 3U);
  EXPECT_EQ(chain.end(), Lsn{14});
}

TEST(SegmentChainTest, NoSegmentThatBeginsBeforeTheBaseContinuesIt) {
  EXPECT_EQ(SegmentChain({Range(0, 8), Base(12), Range(8, 14), Range(14, 15)}).end(), Lsn{12});
}

TEST(SegmentChainTest, SmallPushesDoNotWriteALargeOneAgain) {
  for (const std::uint64_t large : {0U, 3U}) {
    SegmentChain chain;
    for (std::uint64_t push = 0; push < 70; ++push) {
      AddSegment(chain, Range(push, push + 1, push == large ? 8 << 20 : 300));
    }
    EXPECT_EQ(chain.BeginOfMerge(), large + 1);
  }
}

// A leader that came back went on from 8, and may have left out what the segment up to 10 has.
TEST(RoutesTest, AnOverlapIsTheLastResort) {
  const Routes routes({Range(0, 8), Range(8, 9), Range(9, 10), Range(0, 10), Range(8, 12),
                       Range(12, 13), Base(12)});
  EXPECT_EQ(Tried(routes, 0), " 8 10 base 12");
  EXPECT_EQ(Tried(routes, 8), " 12 9 10 base 12");
  EXPECT_EQ(Tried(routes, 10), " 12 base 12");
  EXPECT_EQ(routes.Reach(Lsn{10}), Lsn{10});
  EXPECT_EQ(routes.Reach(Lsn{12}), Lsn{13});
}

TEST(RoutesTest, TheFewestSegmentsComeFirst) {
  EXPECT_EQ(Tried(Routes({Range(0, 1), Range(1, 2), Range(2, 3), Range(0, 2), Range(3, 4)}), 0),
            " 2 1");
}

// However many pushes there are, a restore reads few segments, and each change is written a few times.
TEST(SegmentChainTest, ManyPushesNeedFewSegments) {
  constexpr std::uint64_t kPushes = 100'000;
  SegmentChain chain;
  std::uint64_t written = 0;
  std::size_t longest = 0;
  for (std::uint64_t push = 0; push < kPushes; ++push) {
    AddSegment(chain, Range(push, push + 1));
    ++written;
    longest = std::max(longest, chain.size());
    if (const auto begin = chain.BeginOfMerge()) {
      const std::uint64_t after = chain.segments()[*begin].range.after.value;
      written += push + 1 - after;
      AddSegment(chain, Range(after, push + 1));
    }
  }
  EXPECT_EQ(chain.end(), Lsn{kPushes});
  EXPECT_LE(longest, SegmentChain::kLengthMax + 10);
  EXPECT_LE(written, 12 * kPushes);
}

}  // namespace
}  // namespace quorate::archive
