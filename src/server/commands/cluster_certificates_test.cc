#include "server/commands/cluster_certificates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::server {
namespace {

// That nodes accept such certificates is tested in peer/tcp_links_test.cc.
class ClusterCertificatesTest : public testing::Test {
 protected:
  Status Make(const std::vector<std::string>& nodes) {
    testing::internal::CaptureStdout();
    Status done = ClusterCertificates({.directory = directory_, .nodes = nodes});
    printed_ = testing::internal::GetCapturedStdout();
    return done;
  }
  std::vector<std::string> Names() { return files_.List(directory_).value(); }

  env::TemporaryFolder folder_;
  env::PosixFileSystem files_;
  std::string directory_ = folder_.path() + "/certificates";
  std::string printed_;
};

TEST_F(ClusterCertificatesTest, MakesPrivateFilesForAnAuthorityAndItsNodes) {
  ASSERT_TRUE(Make({"10.0.0.1", "git.example.org"}));
  EXPECT_THAT(Names(), testing::ElementsAre("10.0.0.1.crt", "10.0.0.1.key", "ca.crt", "ca.key",
                                            "git.example.org.crt", "git.example.org.key"));
  for (const auto& file : std::filesystem::directory_iterator(directory_)) {
    EXPECT_EQ(file.status().permissions(),
              std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
  }
  EXPECT_THAT(printed_, testing::HasSubstr(directory_ + "/10.0.0.1.key\n"));
}

TEST_F(ClusterCertificatesTest, AddsNodesAndOverwritesNothing) {
  ASSERT_TRUE(Make({"a"}));
  const std::string authority = files_.ReadFile(directory_ + "/ca.crt").value();
  EXPECT_EQ(Make({"b", "a"}).error().code(), Code::kAlreadyExists);
  EXPECT_FALSE(files_.Exists(directory_ + "/b.crt"));
  ASSERT_TRUE(Make({"b"}));
  EXPECT_EQ(files_.ReadFile(directory_ + "/ca.crt").value(), authority);
}

TEST_F(ClusterCertificatesTest, RefusesWhatIsNoHost) {
  for (const std::string node : {"", "a/b", "10.0.0.1:7081", "a,URI:b"}) {
    EXPECT_EQ(Make({node}).error().code(), Code::kInvalidArgument) << node;
  }
  EXPECT_THAT(Names(), testing::IsEmpty());
}

}  // namespace
}  // namespace quorate::server
