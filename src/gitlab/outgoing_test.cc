// The connections that a node makes for GitLab: to its internal API, for LFS files, and for imports.
#include <gmock/gmock.h>

#include <csignal>
#include <cstdlib>
#include <string>

#include "gitlab/lfs_filter.h"
#include "gitlab/testing/https_server.h"
#include "gitlab/testing/project_world.h"

namespace quorate::gitlab {
namespace {

// GitLab's certificate is in SSL_CERT_FILE.
class OutgoingTest : public ProjectTest {
 protected:
  OutgoingTest() {
    options_.rails.url = https_.url();
    // NOLINTNEXTLINE(concurrency-mt-unsafe): the node has not started.
    ::setenv("SSL_CERT_FILE", authority_.c_str(), 1);
  }

  static http_client::LoopbackServer::Reply Answer(const std::string& request) {
    if (request.starts_with("POST")) {
      return {.body = R"({"status":false,"message":"GitLab has answered"})",
              .headers = "Content-Type: application/json\r\n"};
    }
    if (request.contains("oid=aaaa")) {
      return {.body = LargeFile('a')};
    }
    return {.status = request.contains("oid=ffff") ? 500 : 404};
  }
  static std::string LargeFile(char byte) { return "<" + std::string(200'000, byte) + ">"; }
  static std::string Pointer(char digit) {
    return fmt::format("version https://git-lfs.github.com/spec/v1\noid sha256:{}\nsize 200002\n",
                       std::string(64, digit));
  }

  TestAnswer ArchiveWithLfs() {
    Commit("main", "attributes", {{".gitattributes", "*.bin filter=lfs\n"}});
    Load();
    auto request = About<gitaly::GetArchiveRequest>();
    request.set_commit_id("main");
    request.set_format(gitaly::GetArchiveRequest::TAR);
    request.set_include_lfs_blobs(true);
    return Call("RepositoryService/GetArchive", request);
  }
  TestAnswer ImportFrom(const HttpsServer& remote) {
    auto request = About<gitaly::CreateRepositoryFromURLRequest>();
    request.set_url(remote.url() + "/absent.git");
    return Call("RepositoryService/CreateRepositoryFromURL", request);
  }

  const std::string authority_ = folder_.path() + "/authority.pem";
  HttpsServer https_{authority_, Answer};
};

TEST_F(OutgoingTest, TheInternalApiIsTrusted) {
  Commit("main", "first", {{"a", "1"}});
  Load();
  auto request = ByAnn<gitaly::UserCreateBranchRequest>();
  request.set_branch_name("topic");
  request.set_start_point("main");
  EXPECT_THAT(Call("OperationService/UserCreateBranch", request).verdict(),
              ::testing::HasSubstr("GitLab has answered"));
}

TEST_F(OutgoingTest, AnImportTrustsThatAuthorityAndNoStranger) {
  EXPECT_THAT(ImportFrom(https_).verdict(), ::testing::StartsWith("NotFound"));
  HttpsServer stranger(folder_.path() + "/stranger.pem", Answer);
  EXPECT_THAT(ImportFrom(stranger).verdict(), ::testing::HasSubstr("certificate"));
}

TEST_F(OutgoingTest, AnArchiveLoadsAllLfsFilesOverOneConnection) {
  Commit("main", "files",
         {{"1.bin", Pointer('a')},
          {"2.bin", Pointer('b')},
          {"3.bin", LargeFile('c')},
          {"4.bin", Pointer('a')}});
  const TestAnswer answer = ArchiveWithLfs();
  ASSERT_EQ(answer.verdict(), "OK");
  const std::string tar = answer.data();
  EXPECT_LT(tar.find(LargeFile('a')), tar.rfind(LargeFile('a')));
  EXPECT_NE(tar.find(Pointer('b')), std::string::npos);  // GitLab lacks its file.
  EXPECT_NE(tar.find(LargeFile('c')), std::string::npos);
  EXPECT_EQ(https_.connections(), 1);
}

TEST_F(OutgoingTest, AnArchiveNamesItsTag) {
  Commit("main", "files",
         {{"d/.gitattributes", "version export-subst\n"},
          {"d/version", "is $Format:%(describe:tags=true)$"}});
  git_.Output({"tag", "v1", "main"});
  EXPECT_THAT(ArchiveWithLfs().data(), ::testing::HasSubstr("is v1-1-g"));
}

TEST_F(OutgoingTest, AnArchiveFailsWithTheDownloadOfAnLfsFile) {
  Commit("main", "files", {{"1.bin", Pointer('a')}, {"2.bin", Pointer('f')}});
  EXPECT_THAT(ArchiveWithLfs().verdict(), ::testing::HasSubstr("status 500"));
}

}  // namespace
}  // namespace quorate::gitlab

// Git starts the program of the server as its filter, and here that is the test.
int main(int argc, char** argv) {
  if (argc == 2 && argv[1] == quorate::gitlab::kLfsFilterArgument) {
    return quorate::gitlab::RunLfsFilter();
  }
  std::signal(SIGPIPE, SIG_IGN);  // A client may leave HttpsServer at any time.
  ::testing::InitGoogleMock(&argc, argv);
  return RUN_ALL_TESTS();
}
