#include "server/commands/cluster_certificates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"

namespace quorate::server {
namespace {

// That nodes accept such certificates is tested in peer/tcp_links_test.cc.
class ClusterCertificatesTest : public testing::Test {
 protected:
  Status Make(const std::vector<std::string>& nodes, bool renew = false) {
    testing::internal::CaptureStdout();
    Status done = ClusterCertificates({.directory = directory_, .nodes = nodes, .renew = renew});
    printed_ = testing::internal::GetCapturedStdout();
    return done;
  }
  Status Renew(const std::vector<std::string>& nodes) { return Make(nodes, true); }
  std::string Read(const std::string& name) {
    return files_.ReadFile(directory_ + "/" + name).value();
  }
  std::vector<std::string> Names() { return files_.List(directory_).value(); }

  env::TemporaryFolder folder_;
  env::PosixFileSystem files_;
  std::string directory_ = folder_.path() + "/certificates";
  std::string printed_;
};

TEST_F(ClusterCertificatesTest, MakesPrivateFilesForAnAuthorityAndItsNodes) {
  ASSERT_TRUE(Make({"10.0.0.1", "git.example.org"}));
  EXPECT_THAT(Names(), testing::ElementsAre("10.0.0.1.crt", "10.0.0.1.https.pem", "10.0.0.1.key",
                                            "ca.crt", "ca.key", "git.example.org.crt",
                                            "git.example.org.https.pem", "git.example.org.key"));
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

TEST_F(ClusterCertificatesTest, ARenewalReplacesOnlyTheCertificatesOfItsNodes) {
  ASSERT_TRUE(Make({"a", "b"}));
  std::map<std::string, std::string> before;
  for (const std::string& name : Names()) {
    before[name] = Read(name);
  }
  ASSERT_TRUE(Renew({"a"}));
  EXPECT_EQ(printed_, directory_ + "/a.crt\n" + directory_ + "/a.https.pem\n");
  for (const std::string& name : Names()) {
    EXPECT_EQ(Read(name) != before.at(name), name == "a.crt" || name == "a.https.pem") << name;
  }
}

TEST_F(ClusterCertificatesTest, ARenewalAddsAMissingCertificateForHttps) {
  ASSERT_TRUE(Make({"a"}));
  ASSERT_TRUE(files_.RemoveAll(directory_ + "/a.https.pem"));
  ASSERT_TRUE(Renew({"a"}));
  EXPECT_TRUE(files_.Exists(directory_ + "/a.https.pem"));
}

TEST_F(ClusterCertificatesTest, ARenewalMakesNoAuthorityAndSignsNoForeignKey) {
  EXPECT_EQ(Renew({"a"}).error().code(), Code::kNotFound);
  EXPECT_FALSE(files_.Exists(directory_));
  ASSERT_TRUE(Make({"foreign"}));
  ASSERT_TRUE(files_.RemoveAll(directory_ + "/ca.crt"));
  ASSERT_TRUE(files_.RemoveAll(directory_ + "/ca.key"));
  ASSERT_TRUE(Make({"a"}));
  const std::string former = Read("a.crt");
  EXPECT_EQ(Renew({"a", "unknown"}).error().code(), Code::kNotFound);
  EXPECT_EQ(Renew({"a", "foreign"}).error().code(), Code::kInvalidArgument);
  EXPECT_EQ(Renew({"a", "ca"}).error().code(), Code::kInvalidArgument);
  EXPECT_EQ(Read("a.crt"), former);
}

TEST_F(ClusterCertificatesTest, RefusesWhatIsNoHost) {
  for (const std::string node : {"", "a/b", "10.0.0.1:7081", "a,URI:b"}) {
    EXPECT_EQ(Make({node}).error().code(), Code::kInvalidArgument) << node;
  }
  EXPECT_THAT(Names(), testing::IsEmpty());
}

}  // namespace
}  // namespace quorate::server
