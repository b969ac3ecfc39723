#include "query/write/plain_mail.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "env/posix/file_system.h"
#include "env/testing/temporary_folder.h"
#include "query/testing/random_history.h"

namespace quorate::query {
namespace {

class PlainMailTest : public testing::Test {
 protected:
  static std::string CommitOn(const std::string& author, const std::string& message,
                              const std::string& content) {
    return fmt::format(
        "commit refs/heads/main\nauthor {}\ncommitter C <c@example.com> 9 +0000\n{}M 100644 inline "
        "a\n{}",
        author, DataCommand(message), DataCommand(content));
  }

  // Mails two commits after the first, and returns whether they come back with their ids.
  std::optional<bool> RoundTrip(const std::string& author, const std::string& message) {
    TestRepo test(CommitOfFiles({{"a", "1\n"}}) +
                  "reset refs/heads/first\nfrom refs/heads/main\n\n" +
                  CommitOn(author, message, "1\n- \n2\r\n") + CommitOn(author, "Last\n", "1\n"));
    const std::string mailbox = test.git().Run({"format-patch", "--stdout", "first..main"}).out;
    const std::optional<ObjectId> last =
        ApplyPlainMails(test.repo(), {.files = files_, .folder = folder_.path()},
                        test.Branch("first"), mailbox,
                        {.name = "C", .email = "c@example.com", .seconds = 9})
            .value();
    return last.transform([&test](const ObjectId& id) { return id == test.Branch("main"); });
  }

  const std::string ann_ = "Ann <ann@example.org> 1700000000 +0000";
  env::PosixFileSystem files_;
  const env::TemporaryFolder folder_;
};

TEST_F(PlainMailTest, MailsOfGitBecomeTheirCommitsAgain) {
  EXPECT_EQ(RoundTrip(ann_, "Subject\n"), true);
  EXPECT_EQ(RoundTrip(ann_, std::string(60, 's') + " and " + std::string(60, 't') +
                                "\n\nBody\n\n  More\n"),
            true);
  EXPECT_EQ(RoundTrip("M\u00fcller, J\u00f6rg <j@example.org> 1700000000 -0930",
                      "\u00c4nderung\n\nGr\u00fc\u00dfe\n"),
            true);
}

TEST_F(PlainMailTest, GitJudgesWhatIsUnusual) {
  EXPECT_EQ(RoundTrip("Bob B. <bob@example.org> 1700000000 +0000", "Subject\n"), std::nullopt);
  EXPECT_EQ(RoundTrip("Ann <ann@example.org> 5 +0000", "Subject\n"), std::nullopt);
  EXPECT_EQ(RoundTrip(ann_, "Subject\n\nFrom here on, Mon Sep 17 00:00:00 2001\n"), std::nullopt);
  EXPECT_EQ(RoundTrip(ann_, "Subject\n\n---\n--- a/b\n+++ b/b\n@@ -0,0 +1 @@\n+x\n"), std::nullopt);
}

}  // namespace
}  // namespace quorate::query
