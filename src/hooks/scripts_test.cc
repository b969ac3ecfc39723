#include "hooks/scripts.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <optional>

#include "git/protocol/push_report.h"
#include "hooks/testing/repository_fixture.h"

namespace quorate::hooks {
namespace {

using ::testing::ElementsAre;

class ScriptsTest : public RepositoryTest {
 protected:
  // For a push that creates the branches a and b.
  Scripts::Push Prepare(const std::string& event, const std::string& text,
                        std::chrono::milliseconds time_max = std::chrono::minutes(1)) {
    EXPECT_TRUE(
        world_.node->metadata().ChangeAccess("test").SetScript(event, "*", "#!/bin/sh\n" + text));
    world_.node->metadata().ShareAccess();
    scripts_.emplace(
        ScriptOptions{
            .directory = directory_, .path_variable = "/usr/bin:/bin", .time_max = time_max},
        Scripts::Deps{.files = world_.files, .children = launcher_, .pool = world_.remote});
    const git::ObjectId commit = Push({"refs/heads/main"}, "text");
    snapshot_ = Snapshot();
    return {.repository = *repository_,
            .snapshot = *snapshot_,
            .moves = {{.ref = "refs/heads/a", .before = {}, .after = commit},
                      {.ref = "refs/heads/b", .before = {}, .after = commit}}};
  }
  Scripts::Verdict Validate(const Scripts::Push& push) {
    return scripts_->Validate(world_.node->access(), push).value();
  }

  const std::string directory_ = folder_.path() + "/scripts";
  std::optional<txn::Snapshot> snapshot_;
  std::optional<Scripts> scripts_;
};

TEST_F(ScriptsTest, UpdateRefusesSingleReferences) {
  EXPECT_THAT(Validate(Prepare("update", "test $1 = refs/heads/a")).refusals,
              ElementsAre("", git::reason::kHookDeclined));
}

TEST_F(ScriptsTest, ATimeoutRefusesTheWholePush) {
  const Scripts::Verdict verdict =
      Validate(Prepare("update", "test $1 = refs/heads/a || sleep 600", std::chrono::seconds(1)));
  EXPECT_THAT(verdict.refusals,
              ElementsAre(git::reason::kHookDeclined, git::reason::kHookDeclined));
  EXPECT_THAT(verdict.said, ::testing::HasSubstr("took longer than 1 s"));
}

TEST_F(ScriptsTest, AReplacementDoesNotHideWhatIsPushed) {
  const git::ObjectId commit = Push({"refs/heads/main"}, "text");
  Push({"refs/replace/" + commit.ToHex()}, "harmless");
  EXPECT_EQ(Validate(Prepare("update", "git grep -h -o 'text\\|harmless' $3")).said,
            "text\ntext\n");
}

TEST_F(ScriptsTest, PostReceiveMayLeaveWorkThatWritesOutputAndUsesGit) {
  const std::string go = folder_.path() + "/go";
  const std::string done = folder_.path() + "/done";
  const Scripts::Push push = Prepare(
      "post-receive", fmt::format("(for i in $(seq 600); do test -e {} && break; sleep 0.1; done\n"
                                  " seq 100000 && git rev-parse --verify main && touch {}) &",
                                  go, done));
  ASSERT_TRUE(scripts_->Tell(world_.node->access().Scripts().front(), push));
  ASSERT_TRUE(world_.files.WriteFile(go, ""));
  EXPECT_TRUE(Eventually([&] { return std::filesystem::exists(done); }));
  EXPECT_TRUE(Eventually([&] { return std::filesystem::is_empty(directory_); }));
}

TEST_F(ScriptsTest, WorkThatClosesItsDescriptorsKeepsItsRepository) {
  const std::string go = folder_.path() + "/go";
  const std::string done = folder_.path() + "/done";
  const Scripts::Push push = Prepare(
      "post-receive", fmt::format("exec 9>&- >/dev/null 2>&1\n"
                                  "(for i in $(seq 600); do test -e {} && break; sleep 0.1; done\n"
                                  " git rev-parse --verify main && touch {}) &",
                                  go, done));
  ASSERT_TRUE(scripts_->Tell(world_.node->access().Scripts().front(), push));
  ASSERT_TRUE(world_.files.WriteFile(go, ""));
  EXPECT_TRUE(Eventually([&] { return std::filesystem::exists(done); }));
}

}  // namespace
}  // namespace quorate::hooks
