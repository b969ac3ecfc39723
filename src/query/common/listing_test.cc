#include "query/common/listing.h"

#include <gtest/gtest.h>

#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

class ListingTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kItems = 1000;

  Strings Read(ReadAhead read_ahead, const ListPageRange& page) {
    const auto produce = [this](ListWriter& writer) -> Status {
      for (std::uint64_t i = 0; i < kItems; ++i, ++produced_) {
        QUORATE_TRY(writer.Add({std::to_string(i), value_}));
      }
      return Ok();
    };
    Strings names;
    EXPECT_TRUE(UntilEnough(
        ReadListing(test_.repo(), {{key_}, read_ahead, produce}, page, [&](const ListItem& item) {
          EXPECT_EQ(item.value, value_);
          names.emplace_back(item.name);
          return names.size() == page.count ? Enough() : Ok();
        })));
    return names;
  }
  // Returns how many items were produced.
  std::uint64_t ReadAllPages(ReadAhead read_ahead, bool by_name) {
    key_ += "+";
    produced_ = 0;
    for (std::uint64_t i = 0; i + 1 < kItems; ++i) {
      const Strings names = {std::to_string(i), std::to_string(i + 1)};
      EXPECT_EQ(Read(read_ahead, {by_name ? ListStart{.name = names[0]} : ListStart{i}, 2}), names);
    }
    return produced_;
  }

  TestRepo test_{CommitOfFiles({})};
  std::string key_;
  std::string value_ = "value";
  std::uint64_t produced_ = 0;
};

TEST_F(ListingTest, AllPagesCostAFewTimesTheList) {
  for (const bool by_name : {false, true}) {
    EXPECT_EQ(ReadAllPages(ReadAhead::kAll, by_name), kItems);
    EXPECT_EQ(ReadAllPages(ReadAhead::kAllAfterFirstPage, by_name), kItems + 2);
    EXPECT_LE(ReadAllPages(ReadAhead::kDoubling, by_name), 3 * kItems);
  }
}

TEST_F(ListingTest, AListMayBeLargerThanTheCache) {
  value_.resize(30'000);
  EXPECT_LE(ReadAllPages(ReadAhead::kAll, /*by_name=*/false), 3 * kItems);
  produced_ = 0;
  EXPECT_EQ(Read(ReadAhead::kAll, {}), Strings{"0"});
  EXPECT_GT(produced_, 0U);
}

TEST_F(ListingTest, AStartOutsideTheListHidesNoItem) {
  EXPECT_EQ(Read(ReadAhead::kAll, {{.name = "none"}}), Strings());
  EXPECT_EQ(Read(ReadAhead::kAll, {{kItems + 5}}), Strings());
  EXPECT_EQ(Read(ReadAhead::kAll, {{kItems - 1}, 5}), Strings{"999"});
  EXPECT_EQ(Read(ReadAhead::kAll, {}), Strings{"0"});
}

TEST_F(ListingTest, AFailureIsNotCached) {
  const auto fail = [](ListWriter& writer) -> Status {
    QUORATE_TRY(writer.Add({.name = "partial"}));
    return Error(Code::kCancelled, "the client has left");
  };
  EXPECT_FALSE(ReadListing(test_.repo(), {{key_}, ReadAhead::kAll, fail}, {},
                           [](const ListItem&) { return Ok(); }));
  EXPECT_EQ(Read(ReadAhead::kAll, {}), Strings{"0"});
}

TEST(ListingCacheTest, AWindowCountsWhileItIsRead) {
  ListingCache cache(10'000);
  const auto insert = [&cache](const std::string& key) {
    auto window = std::make_shared<ListWindow>();
    window->Add({.value = std::string(6000, 'x')});
    window->Seal(0, /*ends_list=*/true);
    return cache.Insert(ListKey({key}), window);
  };
  ASSERT_TRUE(insert("a"));
  ListingCache::Window held = cache.Find(ListKey({"a"}), {});
  EXPECT_FALSE(insert("b"));
  held.reset();
  EXPECT_TRUE(insert("b"));
  EXPECT_EQ(cache.Find(ListKey({"a"}), {}), nullptr);
}

}  // namespace
}  // namespace quorate::query
