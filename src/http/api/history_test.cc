// What the API shows of references and their history.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "git/testing/pack_builder.h"
#include "http/testing/access_world.h"

namespace quorate::http {
namespace {

using testing::HasSubstr;
using testing::Not;

class HistoryTest : public AccessTest {
 protected:
  // Bob creates references at a new commit, and gets its id.
  std::string Create(const std::vector<std::string>& refs,
                     const std::vector<std::string>& options = {}) {
    const git::SmallPush push = git::MakeSmallPush(git::ObjectFormat::kSha1, refs.front(), {});
    std::vector<std::string> commands;
    commands.reserve(refs.size());
    for (const std::string& ref : refs) {
      commands.push_back(fmt::format("{} {} {}", kZero, push.commit.ToHex(), ref));
    }
    const std::string body =
        PushBody(commands, "report-status push-options", Packets(options) + push.pack);
    EXPECT_THAT(
        Request("POST", "/a.git/git-receive-pack",
                Basic("bob", bob_) + "Content-Type: application/x-git-receive-pack-request\r\n",
                body),
        HasSubstr("ok " + refs.back()));
    return push.commit.ToHex();
  }

  const std::string path_ = "/api/v1/repositories/a";
};

TEST_F(HistoryTest, HiddenReferencesAreShownToAdministratorsOnly) {
  As(bob_, "POST", path_ + "/consumers", R"({"name":"c"})");
  const std::string open = Create({"refs/heads/main"});
  const std::string secret = Create({"refs/embargo/fix"});
  As(ann_, "PUT", path_ + "/config/transfer.hideRefs", R"({"values":["refs/embargo"]})");

  for (const char* rest : {"?refs=1", "/log?limit=1", "/changes?consumer=c"}) {
    EXPECT_THAT(As(ann_, "GET", path_ + rest), HasSubstr(secret)) << rest;
    EXPECT_THAT(
        As(bob_, "GET", path_ + rest),
        testing::AllOf(HasSubstr(open), Not(HasSubstr(secret)), Not(HasSubstr("embargo/fix"))))
        << rest;
  }
  for (const char* query : {"ref=refs/embargo/fix", "filter=embargo"}) {
    EXPECT_THAT(As(bob_, "GET", path_ + "/log?" + query), HasSubstr(R"("events":[],"next":null)"));
  }
}

TEST_F(HistoryTest, EachListedReferenceHasItsLastMove) {
  const std::string first = Create({"refs/heads/a", "refs/heads/b"});
  const std::string second = Create({"refs/heads/c"});
  const std::string body =
      PushBody({fmt::format("{} {} refs/heads/b", first, kZero)}, "report-status", "");
  EXPECT_THAT(
      Request("POST", "/a.git/git-receive-pack",
              Basic("ann", ann_) + "Content-Type: application/x-git-receive-pack-request\r\n",
              body),
      HasSubstr("ok refs/heads/b"));
  const std::string again = Create({"refs/heads/b"});

  const std::string listed = As(bob_, "GET", path_ + "?refs=3");
  for (const std::string& id : {first, second, again}) {
    EXPECT_THAT(listed, HasSubstr(id + R"(","actor":"bob)"));
  }
}

TEST_F(HistoryTest, TooManyPushOptionsAreRefusedAndNotShortened) {
  std::vector<std::string> refs(40);
  for (std::size_t i = 0; i < refs.size(); ++i) {
    refs[i] = fmt::format("refs/heads/{}", i);
  }
  Create(refs, std::vector<std::string>(64, std::string(16'000, 'o')));

  const std::string refused = As(bob_, "GET", path_ + "/log");
  EXPECT_THAT(refused.substr(0, 200),
              testing::AllOf(testing::StartsWith("429"), HasSubstr("a limit of 32 or less")));
  EXPECT_GT(As(bob_, "GET", path_ + "/log?limit=2").size(), 2 * 64 * 16'000U);
}

}  // namespace
}  // namespace quorate::http
