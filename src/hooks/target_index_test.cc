#include "hooks/target_index.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/names.h"
#include "hooks/testing/repository_fixture.h"

namespace quorate::hooks {
namespace {

using ::testing::UnorderedElementsAre;

class TargetIndexTest : public RepositoryTest {
 protected:
  void AddHook(const std::string& name, const std::string& scope) {
    ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").AddWebhook(
        name, {.url = "https://ci.example.org/", .scope = scope}));
    world_.node->metadata().ShareAccess();
  }
};

TEST_F(TargetIndexTest, FindsTheTargetsOfAllScopesThatCoverARepository) {
  AddHook("all", std::string(access::kEverything));
  AddHook("team", "team/");
  AddHook("one", "team/tool");
  AddHook("other", "team/tools");
  const TargetIndex index(world_.node->access());

  EXPECT_THAT(index.ListActive("team/tool"), UnorderedElementsAre("all", "team", "one"));
  EXPECT_THAT(index.ListActive("teams/tool"), UnorderedElementsAre("all"));
  EXPECT_EQ(index.Find("other")->webhook.scope, "team/tools");
  EXPECT_EQ(index.Find("none"), nullptr);
}

TEST_F(TargetIndexTest, OnlyAChangeOfTargetsOutdatesIt) {
  AddHook("team", "team/");
  const TargetIndex index(world_.node->access());
  ASSERT_TRUE(world_.Create("team/new"));
  EXPECT_TRUE(index.is_current());

  ASSERT_TRUE(world_.node->metadata().ChangeAccess("test").RemoveWebhook("team"));
  world_.node->metadata().ShareAccess();
  EXPECT_FALSE(index.is_current());
}

}  // namespace
}  // namespace quorate::hooks
