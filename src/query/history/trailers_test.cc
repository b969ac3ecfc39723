#include "query/history/trailers.h"

#include <gtest/gtest.h>

#include "query/history/object_text.h"
#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

TEST(TrailersTest, TrailersAndSubjectsAreThoseOfGit) {
  const Strings messages = {"",
                            "Key: only a title\n",
                            "\n\nTwo  \nlines\n\nKey: value",
                            "Title\n\nA: 1\nB-c :  2 \n\n\n",
                            "Title\n\nA: 1\n\nText\n",
                            "Title\n\nA: 1\nText\n",
                            "Title\n\nA: 1\n  folded\n\ttwice\nB:\n",
                            "Title\n\nA:\n  folded\n",
                            "Title\n\n  indented\nA: 1\n",
                            "Title\n\nTwo words: 1\n",
                            "Title\n\nOne\nTwo\nThree\nSigned-off-by: A <a@x>\n",
                            "Title\n\nOne\nTwo\nThree\nFour\nSigned-off-by: A <a@x>\n",
                            "Title\n\nA: 1\n(cherry picked from commit 123)\n",
                            "Title\n\nA: 1\nB: 2\n\n# comment\n",
                            "Title\n\nA: 1\n\nConflicts:\n\tfile\n",
                            "Title\r\n\r\nA: 1\r\nB: 2\r\n",
                            "Title\n\nhttps://example.com\n"};
  std::string stream;
  for (const std::string& message : messages) {
    stream += "commit refs/heads/main\ncommitter C <c@example.com> 1 +0000\ndata " +
              std::to_string(message.size()) + "\n" + message + "\n";
  }
  const std::string log =
      TestRepo(stream).git().Output({"log", "--reverse", "-z", "--format=%s%n%(trailers:unfold)"});
  std::string_view rest = log;
  for (const std::string& message : messages) {
    Strings found = FindTrailerLines(message);
    found.insert(found.begin(), SubjectOf(message));
    EXPECT_EQ(found, LinesIn(TakeLine(rest, '\0'))) << message;
  }
}

}  // namespace
}  // namespace quorate::query
