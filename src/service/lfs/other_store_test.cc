#include "service/lfs/other_store.h"

#include <gtest/gtest.h>

namespace quorate::service {
namespace {

TEST(OtherLfsStoreTest, TheOwnApiOfTheSourceIsNoOtherServer) {
  for (const char* const url : {"https://old.test/a/b", "git@old.test:a/b.git"}) {
    const RemoteAccess source = AccessOf({.url = url}).value();
    EXPECT_FALSE(IsOtherLfsServer(source, "https://ann@old.test/a/b.git/info/lfs/"));
    EXPECT_FALSE(IsOtherLfsServer(source, "ssh://git@old.test/a/b"));
    EXPECT_TRUE(IsOtherLfsServer(source, "https://old.test/a/c.git/info/lfs"));
    EXPECT_TRUE(IsOtherLfsServer(source, "https://lfs.test/a/b.git/info/lfs"));
    EXPECT_TRUE(IsOtherLfsServer(source, "file:///srv/lfs"));
  }
}

}  // namespace
}  // namespace quorate::service
