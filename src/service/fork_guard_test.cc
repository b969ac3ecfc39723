#include "service/fork_guard.h"

#include <gtest/gtest.h>

#include "git/protocol/pkt_line.h"
#include "service/commands/fork.h"
#include "service/commands/import_state.h"
#include "service/fetch/fetch_guard.h"
#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

// The origin has a commit that no branch reaches. Bob writes in the fork.
class ForkGuardTest : public ServiceTest {
 protected:
  void ForkWithLevelOnOrigin(access::Level level) {
    ASSERT_EQ(Verdict(Push(ann_, "refs/embargo/fix", secret_)), "ok");
    access::AccessChanges changes = world_.node->metadata().ChangeAccess("test");
    ASSERT_TRUE(changes.Grant("bob", "team/tool", level));
    ASSERT_TRUE(changes.Grant("bob", "fork", access::Level::kAdmin));
    ASSERT_TRUE(Fork(services(), ann_, *repository_, "fork"));
    repository_ = world_.Find("fork").value();
  }

  const git::SmallPush open_ = Commit("open");
  const git::SmallPush secret_ = Commit("secret");
};

TEST_F(ForkGuardTest, AWriterTakesNoObjectThatOnlyTheOriginHas) {
  ASSERT_EQ(Verdict(Push(ann_, "refs/heads/main", open_)), "ok");
  ForkWithLevelOnOrigin(access::Level::kNone);

  EXPECT_FALSE(FinishImport(services(), bob_, *repository_, secret_.commit.ToHex()));
  EXPECT_NE(Verdict(Push(bob_, "refs/heads/x", Commit("x", {secret_.commit}))), "ok");
  EXPECT_EQ(Verdict(Push(bob_, "refs/heads/x", Commit("x", {open_.commit}))), "ok");
}

TEST_F(ForkGuardTest, AReaderOfTheOriginDoesNotWait) {
  ASSERT_EQ(Verdict(Push(ann_, "refs/heads/main", open_)), "ok");
  ForkWithLevelOnOrigin(access::Level::kRead);

  EXPECT_TRUE(CheckForkIsWritable(services(), bob_, *repository_));
}

TEST_F(ForkGuardTest, AForkWithoutReferencesHasNoObjects) {
  ForkWithLevelOnOrigin(access::Level::kNone);

  EXPECT_NE(Verdict(Push(bob_, "refs/heads/x", Commit("x", {secret_.commit}))), "ok");
  EXPECT_EQ(Verdict(Push(bob_, "refs/heads/x", secret_)), "ok");
}

TEST_F(ForkGuardTest, AForkThatAwaitsItsFirstReferenceRefusesEveryWant) {
  ASSERT_EQ(Verdict(Push(ann_, "refs/embargo/fix", secret_)), "ok");
  ASSERT_TRUE(world_.node->repositories().Fork(
      {.from = "team/tool", .to = "fork", .actor = "ann", .stage_refs = [](auto&&...) -> Status {
         return Ok();
       }}));
  repository_ = world_.Find("fork").value();
  ASSERT_TRUE(repository_->objects().has_inherited_objects());
  std::string request;
  git::AppendPacket(request, "want " + secret_.commit.ToHex() + "\n");

  EXPECT_EQ(Run(FindRefusedWant(services(), *repository_, request)).value(), secret_.commit);
}

}  // namespace
}  // namespace quorate::service
