#include "objects/internal/repack/repack_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/digest.h"
#include "objects/internal/common/pack_names.h"

namespace quorate::objects::internal {
namespace {

PackFile Kept(std::uint64_t objects) {
  return {.name = "pack-" + std::string(40, 'a'), .objects = objects, .bytes = 0};
}
PackFile FromSmallPushes(std::uint64_t objects) {
  return {.name = UnsyncedPackName(Lsn{objects}, "0123456789"), .objects = objects, .bytes = 0};
}

std::vector<std::uint64_t> Chosen(std::vector<PackFile> packs) {
  std::vector<std::uint64_t> sizes;
  for (const PackFile& pack : ChooseRepack(std::move(packs))) {
    sizes.push_back(pack.objects);
  }
  std::ranges::sort(sizes);
  return sizes;
}

using Sizes = std::vector<std::uint64_t>;

TEST(RepackPlanTest, ASeriesStays) {
  EXPECT_EQ(Chosen({}), Sizes());
  EXPECT_EQ(Chosen({Kept(5)}), Sizes());
  EXPECT_EQ(Chosen({Kept(400), Kept(10), Kept(100)}), Sizes());
}

TEST(RepackPlanTest, AFewSmallPushesAreNoReasonToJoin) {
  const PackFile old{.name = "pack", .objects = 50'000, .bytes = 50 << 20};
  const auto is_due = [&old](std::size_t count, const PackFile& pack) {
    const std::vector<PackFile> chosen(count, pack);
    std::vector<PackFile> all = chosen;
    all.push_back(old);
    return IsRepackDue(chosen, all);
  };
  EXPECT_FALSE(is_due(7, {.name = "pack", .objects = 5, .bytes = 30 << 10}));
  EXPECT_TRUE(is_due(8, {.name = "pack", .objects = 5, .bytes = 30 << 10}));
  EXPECT_TRUE(is_due(2, {.name = "pack", .objects = 3, .bytes = 5 << 20}));
  EXPECT_TRUE(is_due(3, {.name = "pack", .objects = 500, .bytes = 3 << 20}));
}

TEST(RepackPlanTest, AnIndexPaysWhenClonesHaveMissedItOrItLacksTooMuch) {
  const MultiPackIndex index{.packs = {"old"}, .objects = 80'000};
  const auto pays = [&index](std::uint64_t outside, std::uint64_t clones) {
    return DoesIndexPay({{.name = "old", .objects = 80'000}, Kept(outside)}, index, 500, clones);
  };
  EXPECT_FALSE(pays(5000, 1000));
  EXPECT_FALSE(pays(20'000, 2));
  EXPECT_TRUE(pays(20'000, 3));
  EXPECT_TRUE(pays(60'000, 0));
  EXPECT_TRUE(DoesIndexPay({Kept(80'000)}, index, 500, 0));
  EXPECT_TRUE(DoesIndexPay({Kept(80'000)}, {}, 500, 0));
}

TEST(RepackPlanTest, OnlyTheLargestSharedPacksStay) {
  std::vector<PackFile> packs = {Kept(1), Kept(1)};
  for (std::uint64_t objects = 100; objects < 124; ++objects) {
    packs.push_back(
        {.name = "pack-a", .objects = objects, .bytes = objects << 10, .is_shared = true});
  }
  EXPECT_EQ(Chosen(packs), (Sizes{1, 1}));

  packs.push_back({.name = "pack-b", .objects = 200, .bytes = 200 << 10, .is_shared = true});
  packs.push_back({.name = "pack-c", .objects = 300, .bytes = 300 << 10, .is_shared = true});
  EXPECT_EQ(Chosen(packs), (Sizes{1, 1, 100, 101}));
}

TEST(RepackPlanTest, WhatBreaksTheSeriesIsJoinedWithAllThatIsSmaller) {
  EXPECT_EQ(Chosen({Kept(1000), Kept(10), Kept(15)}), Sizes({10, 15}));
  EXPECT_EQ(Chosen({Kept(1000), Kept(10), Kept(15), Kept(40)}), Sizes({10, 15, 40}));
  EXPECT_EQ(Chosen({Kept(1000), Kept(900), Kept(10)}), Sizes({10, 900, 1000}));
}

TEST(RepackPlanTest, AFewLargeFilesAreNotRewrittenForSmallPushes) {
  PackFile large = Kept(22);
  large.bytes = 20 << 20;
  EXPECT_EQ(Chosen({large, FromSmallPushes(15)}), Sizes({15}));
}

TEST(RepackPlanTest, PacksFromSmallPushesAreAlwaysJoined) {
  EXPECT_EQ(Chosen({Kept(1000), FromSmallPushes(9)}), Sizes({9}));
  EXPECT_EQ(Chosen({Kept(1000), FromSmallPushes(300), FromSmallPushes(300)}),
            Sizes({300, 300, 1000}));
}

TEST(PackNamesTest, TheNewestEntryIsInTheName) {
  const std::string name = UnsyncedPackName(Lsn{1234}, std::string(20, '\x7f'));
  EXPECT_EQ(name, "pack-00000000000004d2-7f7f7f7f7f7f7f7f7f7f7f7f7f7f7f7f7f7f7f7f");
  EXPECT_EQ(NewestEntryOf(name + ".idx"), Lsn{1234});
  EXPECT_EQ(NewestEntryOf("pack-" + std::string(40, 'a') + ".idx"), std::nullopt);
  EXPECT_EQ(NewestEntryOf(InstalledName(Sha256("x")) + ".pack"), std::nullopt);
  EXPECT_EQ(NewestEntryOf("multi-pack-index"), std::nullopt);
}

TEST(RepackPlanTest, ThePacksOfALargeIndexStay) {
  const std::vector<PackFile> packs = {
      {"pack-large", 1'000'000}, {"pack-indexed", 10}, {"pack-a", 10}, {"pack-b", 10}};
  MultiPackIndex index{.packs = {"pack-large", "pack-indexed"}, .objects = 1'000'010};

  EXPECT_EQ(ChooseRepackBeside(packs, index).size(), 2U);
  index.objects = 1000;
  EXPECT_EQ(ChooseRepackBeside(packs, index).size(), 3U);
}

}  // namespace
}  // namespace quorate::objects::internal
