// The page for browsers, as far as the server has a part in it. test/e2e/page.sh looks at it in a browser.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "http/testing/server_world.h"

namespace quorate::http {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

using PageTest = ServerTest;

TEST_F(PageTest, ComesWithItsFilesAndForbidsOthers) {
  const std::string page = Request("GET", "/");
  EXPECT_EQ(Status(page), "200");
  EXPECT_THAT(page, HasSubstr("Content-Security-Policy: default-src 'self'"));
  for (const std::string file : {"/-/page.css", "/-/page.js", "/-/browse.js", "/-/account.js"}) {
    EXPECT_THAT(Body(page), HasSubstr("\"" + file.substr(1) + "\""));
    EXPECT_EQ(Status(Request("GET", file)), "200") << file;
  }
  EXPECT_THAT(Body(page), Not(HasSubstr("://"))) << "no request to another host";
}

TEST_F(PageTest, IsSentOnceToEachBrowser) {
  const std::string page = Request("GET", "/");
  const std::size_t at = page.find("ETag: ") + 6;
  const std::string tag = page.substr(at, page.find("\r\n", at) - at);
  EXPECT_EQ(Status(Request("GET", "/", "If-None-Match: " + tag + "\r\n")), "304");
}

TEST_F(PageTest, IsCompressedOnlyForClientsThatAcceptIt) {
  const std::string plain = Request("GET", "/-/highlight.js");
  const std::string packed = Request("GET", "/-/highlight.js", "Accept-Encoding: gzip\r\n");
  EXPECT_THAT(Body(plain), HasSubstr("registerLanguage"));
  EXPECT_THAT(packed, HasSubstr("Content-Encoding: gzip\r\n"));
  EXPECT_LT(packed.size(), plain.size() / 2);
}

TEST_F(PageTest, FindsItsFilesFromTheAddressOfEveryView) {
  const auto links_from = [this](const std::string& target, const std::string& root) {
    const std::string page = Request("GET", target, "Accept: text/html,*/*\r\n");
    EXPECT_THAT(page, HasSubstr("Content-Security-Policy: default-src 'self'")) << target;
    EXPECT_THAT(page, HasSubstr("src=\"" + root + "-/page.js\"")) << target;
  };
  links_from("/tool", "./");
  links_from("/team/", "./../");
  links_from("/-/account", "./../");
  links_from("/team/my%20tool.git", "./../");
  links_from("/team/tool/", "./../../");
  links_from("/team/tool.git/", "./../../");
  links_from("/team/tool.git/-/file?path=info/refs", "./../../../");
  links_from("/a/info/lfs/locks.git", "./../../../");
  links_from("/a/raw/b/c.git/-/tags", "./../../../../../");
}

TEST_F(PageTest, LeavesOtherAddressesAlone) {
  EXPECT_EQ(Status(Request("GET", "/group/project.git")), "404") << "for other clients";
  for (const char* target : {"/a.git/info/refs?service=git-upload-pack", "/a/info/refs",
                             "/a.git/HEAD", "/a/raw/main/file", "/a.git/raw/main/b.git/-/tags",
                             "/a/archive/v1.zip", "/a/info/lfs/locks", "/a.git?go-get=1",
                             "/api/v1/a.git/-/tags", "/-/other.js", "//a", "/%2Fa", "/.git"}) {
    EXPECT_THAT(Request("GET", target, "Accept: text/html\r\n"), Not(HasSubstr("page.js")))
        << target;
  }
}

}  // namespace
}  // namespace quorate::http
