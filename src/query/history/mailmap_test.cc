#include "query/history/mailmap.h"

#include <gtest/gtest.h>

#include "query/testing/test_repo.h"

namespace quorate::query {
namespace {

TEST(MailmapTest, MapsPeopleLikeGit) {
  TestRepo test(CommitOfFiles({{".mailmap",
                                "# No <a@x>\nName <a@x>\n<new@x> <b@x>\nAdded <B@x>\n"
                                "Both <both@x> <c@x> # comment\n  Exact  <exact@x> Old <c@x>\r\n"
                                "First <first@x> Old <d@x>\n<second@x> Old <d@x>\nBroken <e@x\n"
                                "Empty <> <f@x>\nFor Empty <g@x> <>\n"}}));
  const std::shared_ptr<const Mailmap> mailmap = Mailmap::Of(test.repo()).value();
  Strings arguments = {"check-mailmap"};
  Strings found;
  for (const char* const written : {"Old", "OLD", "Other"}) {
    for (const char* const address : {"a@x", "A@X", "b@x", "c@x", "d@x", "e@x", "f@x", ""}) {
      std::string name = written;
      std::string email = address;
      arguments.push_back(name + " <" + email + ">");
      mailmap->Apply(name, email);
      found.push_back(name + " <" + email + ">");
    }
  }
  EXPECT_EQ(found, LinesIn(test.git().Output(arguments)));
}

}  // namespace
}  // namespace quorate::query
