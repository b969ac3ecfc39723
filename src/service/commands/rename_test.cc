// The rights that taking a name needs, and commands during which a name changes its repository.
#include "service/commands/rename.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "service/commands/repository_commands.h"
#include "service/testing/service_world.h"

namespace quorate::service {
namespace {

using ::testing::HasSubstr;

// Bob administers bob/, where he has the repository bob/x, and writes in team/.
class RenameTest : public ServiceTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(changes_.Grant("bob", "bob/", access::Level::kAdmin));
    ASSERT_TRUE(changes_.Grant("bob", "team/", access::Level::kWrite));
    ASSERT_TRUE(world_.Create("bob/x"));
  }

  template <class T>
  static std::string Said(const Result<T>& result) {
    return result ? "ok" : result.error().message();
  }
  std::string Rename(const RequestContext& context, const std::string& from,
                     const std::string& to) {
    return Said(RenameRepository(services(), context, *world_.Find(from).value(),
                                 {.from = from, .to = to, .reuses_name = true}));
  }
  std::string CreateAsBob(const std::string& name) {
    return Said(CreateRepository(services(), bob_, {.name = name, .reuses_name = true}));
  }
  void GiveTheNameOfToolToX() {
    EXPECT_EQ(Rename(ann_, "team/tool", "team/old"), "ok");
    EXPECT_EQ(Rename(ann_, "bob/x", "team/tool"), "ok");
  }

  access::AccessChanges changes_ = world_.node->metadata().ChangeAccess("test");
};

TEST_F(RenameTest, ReuseNeedsAdminOnTheNameOrOnItsRepository) {
  ASSERT_EQ(Rename(ann_, "team/tool", "team/kit"), "ok");
  ASSERT_EQ(Rename(ann_, "team/kit", "secure/kit"), "ok");
  EXPECT_THAT(CreateAsBob("team/tool"), HasSubstr("may not reuse"));
  EXPECT_THAT(Rename(bob_, "bob/x", "team/tool"), HasSubstr("may not reuse"));
  EXPECT_EQ(CreateAsBob("team/unused"), "ok");

  ASSERT_TRUE(changes_.Grant("bob", "team/tool", access::Level::kAdmin));
  EXPECT_EQ(CreateAsBob("team/tool"), "ok");
  ASSERT_TRUE(changes_.Grant("bob", "secure/", access::Level::kAdmin));
  EXPECT_EQ(Rename(bob_, "bob/x", "team/kit"), "ok");
}

TEST_F(RenameTest, AWriterNeitherBringsNorMeetsSettings) {
  const auto refused = HasSubstr("needs admin on team/x");
  for (const char* name : {"bob/x", "team/x"}) {
    ASSERT_TRUE(changes_.Grant("ann", name, access::Level::kRead));
    EXPECT_THAT(Rename(bob_, "bob/x", "team/x"), refused);
    ASSERT_TRUE(changes_.Grant("ann", name, access::Level::kNone));

    ASSERT_TRUE(changes_.AddWebhook("ci", {.url = "http://127.0.0.1:1/", .scope = name}));
    EXPECT_THAT(Rename(bob_, "bob/x", "team/x"), refused);
    ASSERT_TRUE(changes_.RemoveWebhook("ci"));
  }
  ASSERT_TRUE(changes_.SetScript("update", "*", "#!/bin/sh\n"));
  EXPECT_EQ(Rename(bob_, "bob/x", "team/x"), "ok");
}

TEST_F(RenameTest, OtherScriptsNeedAdminOnTheNewName) {
  ASSERT_TRUE(changes_.SetScript("pre-receive", "team/strict/", "#!/bin/sh\nexit 1\n"));
  EXPECT_THAT(Rename(bob_, "bob/x", "team/strict/x"), HasSubstr("needs admin on"));
  ASSERT_TRUE(changes_.SetScript("pre-receive", "bob/", "#!/bin/sh\nexit 1\n"));
  EXPECT_THAT(Rename(bob_, "bob/x", "team/x"), HasSubstr("needs admin on"));

  ASSERT_TRUE(changes_.Grant("bob", "team/", access::Level::kAdmin));
  EXPECT_EQ(Rename(bob_, "bob/x", "team/strict/x"), "ok");
}

TEST_F(RenameTest, AFirstPushDoesNotFollowANameThatHasBecomeAFormerOne) {
  ASSERT_EQ(Rename(ann_, "team/tool", "secure/tool"), "ok");
  repository_ = nullptr;  // The push has looked for the name before it existed.

  EXPECT_THAT(Verdict(Push(bob_, "refs/heads/main", Commit("x"))), HasSubstr("push again"));
}

TEST_F(RenameTest, ADeletionSparesBothIfTheNameMovesWhileItWaits) {
  const auto catch_up = [this](const std::string&) {
    GiveTheNameOfToolToX();
    return Ok();
  };
  world_.node->archive_link().Set({.describe = [] { return cluster::ArchiveDescription(); },
                                   .archived = [](PartitionId) { return Lsn{}; },
                                   .catch_up = catch_up});

  EXPECT_THAT(Said(DeleteRepository(services(), ann_, "team/tool", {})),
              HasSubstr("renamed meanwhile"));
  EXPECT_TRUE(world_.Find("team/tool"));
  EXPECT_TRUE(world_.Find("team/old"));
}

TEST_F(RenameTest, AForkTakesNoOtherRepositoryForItsOrigin) {
  GiveTheNameOfToolToX();
  const Status forked = world_.node->repositories().Fork(
      {.from = "team/tool",
       .meant = repository_->partition(),
       .to = "fork",
       .actor = "ann",
       .stage_refs = [](const auto&, const auto&, auto&) { return Ok(); }});

  EXPECT_THAT(Said(forked), HasSubstr("renamed meanwhile"));
}

}  // namespace
}  // namespace quorate::service
