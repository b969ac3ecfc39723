#include "server/serve/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "env/posix/clock.h"
#include "env/testing/loggers.h"
#include "env/testing/temporary_folder.h"
#include "server/data/local_node.h"

namespace quorate::server {
namespace {

using std::filesystem::perms;
using testing::ElementsAre;

class ServerTest : public testing::Test {
 protected:
  ServerTest() {
    config_.data = folder_.path() + "/data";
    config_.http = "127.0.0.1:0";
    config_.peer = "127.0.0.1:0";
    config_.threads = 1;
  }
  Result<std::unique_ptr<Server>> Start() {
    return Server::Start(config_, {}, {.clock = clock_, .logger = logger_});
  }
  std::vector<std::string> StoppedParts() const {
    std::vector<std::string> parts;
    for (const std::string& line : logger_.lines()) {
      if (line.contains("stopping a part")) {
        parts.push_back(line.substr(line.rfind('=') + 1));
      }
    }
    return parts;
  }
  perms Mode() const { return std::filesystem::status(config_.data).permissions(); }

  const env::TemporaryFolder folder_;
  Config config_;
  env::PosixClock clock_;
  env::RecordingLogger logger_;
};

TEST_F(ServerTest, StopsEachPartOnceInReverseOrder) {
  config_.backup_target = folder_.path() + "/archive";
  std::filesystem::create_directory(config_.backup_target);
  Start().value()->Stop();
  EXPECT_THAT(StoppedParts(), ElementsAre("mirrors", "webhooks", "http", "services", "workers",
                                          "archive", "lfs bucket", "node"));
}

TEST_F(ServerTest, AFailedStartStopsWhatRunsAndFreesTheDataDirectory) {
  config_.socket = folder_.path() + "/missing/admin.sock";
  ASSERT_FALSE(Start());
  EXPECT_THAT(StoppedParts(), ElementsAre("services", "workers", "lfs bucket", "node"));
  config_.socket = "";
  EXPECT_TRUE(Start());
}

TEST_F(ServerTest, ANewDataDirectoryIsPrivate) {
  config_.data = folder_.path() + "/parent/data/";
  ASSERT_TRUE(Start());
  EXPECT_EQ(Mode(), perms::owner_all);
  EXPECT_EQ(logger_.Count("other accounts"), 0);
}

TEST_F(ServerTest, ARestoredDataDirectoryIsPrivate) {
  ASSERT_TRUE(LocalNode::Open(config_.data));
  EXPECT_EQ(Mode(), perms::owner_all);
}

TEST_F(ServerTest, ARestoreClosesTheTopOfANewDisk) {
  std::filesystem::create_directories(config_.data + "/lost+found");
  std::filesystem::permissions(config_.data, perms::all);
  ASSERT_TRUE(LocalNode::Open(config_.data));
  EXPECT_EQ(Mode(), perms::owner_all | perms::group_all);
}

TEST_F(ServerTest, ADirectoryInUseIsClosedWithItsOtherDisks) {
  const std::string disk = folder_.path() + "/disk";
  std::filesystem::create_directory(disk);
  std::filesystem::create_directory(config_.data);
  std::filesystem::create_directory_symlink(disk, config_.data + "/db");
  ASSERT_TRUE(Start());
  std::filesystem::permissions(config_.data, perms::all);
  std::filesystem::permissions(disk, perms::all);
  ASSERT_TRUE(Start());
  EXPECT_EQ(Mode(), perms::owner_all | perms::group_all);
  EXPECT_EQ(std::filesystem::status(disk).permissions(), perms::owner_all | perms::group_all);
  EXPECT_EQ(logger_.Count("other accounts"), 0);
}

TEST_F(ServerTest, AWrongDirectoryStaysOpen) {
  std::filesystem::create_directories(config_.data + "/photos");
  std::filesystem::permissions(config_.data, perms::all);
  ASSERT_FALSE(Start());
  EXPECT_EQ(Mode(), perms::all);
}

}  // namespace
}  // namespace quorate::server
