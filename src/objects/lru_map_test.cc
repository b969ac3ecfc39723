#include "objects/lru_map.h"

#include <gtest/gtest.h>

namespace quorate::objects {
namespace {

TEST(LruMapTest, KeepsTheMostRecentlyUsedValuesWithinItsBound) {
  LruMap<int, int> map(10'000);
  for (int key = 1; key <= 4; ++key) {
    map.Insert(key, -key, 2000);
  }
  EXPECT_EQ(map.Find(1), -1);

  map.Insert(5, -5, 2000);
  map.Insert(6, -6, 9000);

  EXPECT_FALSE(map.Find(2));
  EXPECT_FALSE(map.Find(6));
  EXPECT_TRUE(map.Find(1) && map.Find(3) && map.Find(4) && map.Find(5));
}

}  // namespace

}  // namespace quorate::objects
