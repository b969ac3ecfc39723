#include "env/testing/paths_below.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <stop_token>
#include <thread>
#include <vector>

#include "env/testing/temporary_folder.h"

namespace quorate::env {
namespace {

namespace fs = std::filesystem;

TEST(PathsBelowTest, FoldersThatVanishHideNoOthers) {
  const TemporaryFolder folder;
  const fs::path top = folder.path();
  const std::vector lasting{top / "a", top / "a/b", top / "z"};
  for (const fs::path& path : lasting) {
    fs::create_directory(path);
  }
  ASSERT_EQ(PathsBelow(top), lasting);

  const std::jthread changes([&top](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      fs::create_directories(top / "m/n");
      fs::remove_all(top / "m");
    }
  });

  for (int i = 0; i < 3000; ++i) {
    ASSERT_TRUE(std::ranges::includes(PathsBelow(top), lasting));
  }
}

}  // namespace
}  // namespace quorate::env
