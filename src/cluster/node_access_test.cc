// Users, groups, grants and tokens of a node, through the transactions that change them.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "access/tokens.h"
#include "cluster/testing/world.h"
#include "env/testing/temporary_folder.h"

namespace quorate::cluster {
namespace {

using access::Level;

class NodeAccessTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(world_.Open());
    token_ =
        changes().CreateUser({.name = "Ann", .administrator = true, .token = "laptop"}).value();
  }

  access::AccessChanges changes() { return world_.node->metadata().ChangeAccess("test"); }
  access::AccessTable& table() { return world_.node->access(); }
  Level LevelOf(const std::string& user, const std::string& repository) {
    return table().LevelOf({.user = user}, repository);
  }

  // Gives the user "build" tokens in one transaction. Each expires a second after the one before.
  std::vector<std::string> FillTokens(std::chrono::seconds lifetime,
                                      std::size_t count = access::kTokensMax) {
    EXPECT_TRUE(changes().CreateUser({.name = "build"}));
    std::vector<std::string> tokens(count);
    EXPECT_TRUE(changes().Run([&](txn::Transaction& transaction) -> Status {
      access::Token record{
          .user = "build", .name = {}, .expires_unix = world_.wall.NowSeconds() + lifetime.count()};
      for (std::string& token : tokens) {
        token = access::MakeToken(world_.random);
        record.name = "job" + std::to_string(++record.expires_unix);
        QUORATE_TRY(
            transaction.StageKey(access::KeyOfToken(token).Encode(), std::nullopt, Encode(record)));
      }
      return Ok();
    }));
    return tokens;
  }

  const env::TemporaryFolder folder_;
  World world_{folder_.path() + "/data", LogMode::kRaft};
  std::string token_;
};

TEST(FirstUserTest, MustBeAnAdministratorWithAToken) {
  const env::TemporaryFolder folder;
  World world(folder.path() + "/data", LogMode::kRaft);
  ASSERT_TRUE(world.Open());
  access::AccessChanges changes = world.node->metadata().ChangeAccess("test");
  EXPECT_FALSE(changes.CreateUser({.name = "ann", .administrator = true}));
  EXPECT_FALSE(changes.CreateUser({.name = "ann", .token = "laptop"}));
  EXPECT_FALSE(world.node->access().has_users());
}

TEST_F(NodeAccessTest, TheTokenThatExpiredFirstMakesRoom) {
  const std::vector<std::string> tokens =
      FillTokens(-std::chrono::hours(2), 2 * access::kTokensMax);
  ASSERT_TRUE(changes().CreateToken({.user = "build", .name = "next"}));
  EXPECT_EQ(table().Authenticate(tokens[0]).error().message(),
            "the token is unknown or was revoked");
  EXPECT_TRUE(table().Authenticate(tokens[1]).error().message().ends_with("has expired"));
}

TEST_F(NodeAccessTest, AClockThatIsAheadEndsTokensAndSessionsButRemovesNone) {
  const std::vector<std::string> tokens = FillTokens(std::chrono::hours(2));
  const access::Session session{
      .user = "build",
      .user_created_unix_micros = table().FindUser("build").value().created_unix_micros,
      .expires_unix = world_.wall.NowSeconds() + 3600};
  const std::string secret = changes().StartSession(session, {}).value();
  EXPECT_EQ(changes().CreateToken({.user = "build", .name = "next"}).error().code(),
            Code::kResourceExhausted);

  world_.Close();
  world_.clock.ahead = std::chrono::days(100);
  ASSERT_TRUE(world_.Open());
  EXPECT_FALSE(table().Authenticate(tokens[0]));
  EXPECT_FALSE(table().AuthenticateSession(secret));
  EXPECT_TRUE(changes().CreateToken({.user = "build", .name = "next"}));
  EXPECT_TRUE(table().SessionsDisplacedBy(session).empty());

  world_.clock.ahead = std::chrono::days(0);
  EXPECT_TRUE(table().Authenticate(tokens[0]));
  EXPECT_TRUE(table().AuthenticateSession(secret));
}

TEST_F(NodeAccessTest, StaysAfterARestart) {
  ASSERT_TRUE(changes().CreateGroup("devs"));
  ASSERT_TRUE(changes().CreateUser({.name = "bob"}));
  ASSERT_TRUE(changes().AddMember("devs", "bob"));
  ASSERT_TRUE(changes().Grant("devs", "team/", Level::kWrite));
  world_.Close();
  ASSERT_TRUE(world_.Open());
  EXPECT_EQ(table().Authenticate(token_).value().ToString(), "ann/laptop");
  EXPECT_EQ(LevelOf("bob", "team/tool"), Level::kWrite);
}

TEST_F(NodeAccessTest, ARevokedTokenChangesNothingThoughItWasAcceptedBefore) {
  const std::string lost = changes().CreateToken({.user = "ann", .name = "lost"}).value();
  const access::Caller caller = table().Authenticate(lost).value();
  access::AccessChanges by_caller = changes();
  by_caller.OnBehalfOf(caller, {}, [] { return Ok(); });
  ASSERT_TRUE(by_caller.CreateGroup("before"));
  ASSERT_TRUE(changes().RevokeToken("ann", "lost"));
  EXPECT_EQ(by_caller.CreateToken({.user = "ann", .name = "again"}).error().code(),
            Code::kUnauthenticated);
}

TEST_F(NodeAccessTest, ARightThatEndsDuringAChangeEndsTheChange) {
  ASSERT_TRUE(changes().CreateGroup("devs"));
  ASSERT_TRUE(changes().CreateUser({.name = "bob"}));
  ASSERT_TRUE(changes().AddMember("devs", "bob"));
  ASSERT_TRUE(changes().Grant("devs", "team/", Level::kAdmin));
  const access::Caller bob{.user = "bob"};
  access::AccessChanges by_bob = changes();
  by_bob.OnBehalfOf(bob, {}, [&]() -> Status {
    if (table().LevelOf(bob, "team/") < Level::kAdmin) {
      return Error(Code::kPermissionDenied, "no longer");
    }
    return changes().RemoveMember("devs", "bob");  // After the check, before the commit.
  });
  EXPECT_EQ(by_bob.Grant("bob", "team/", Level::kAdmin).error().code(), Code::kPermissionDenied);
  EXPECT_EQ(LevelOf("bob", "team/tool"), Level::kNone);
}

TEST_F(NodeAccessTest, AClientFromBeforeTheFirstUserChangesNothing) {
  const access::Caller stranger{.unrestricted = true};
  access::AccessChanges by_stranger = changes();
  by_stranger.OnBehalfOf(stranger, {}, [] { return Ok(); });
  EXPECT_EQ(by_stranger.CreateUser({.name = "eve", .administrator = true}).error().code(),
            Code::kUnauthenticated);

  const access::Caller root{.unrestricted = true, .on_socket = true};
  access::AccessChanges by_root = changes();
  by_root.OnBehalfOf(root, {}, [] { return Ok(); });
  EXPECT_TRUE(by_root.CreateUser({.name = "bob"}));
}

TEST_F(NodeAccessTest, WhatIsRemovedGivesNothing) {
  ASSERT_TRUE(changes().CreateGroup("devs"));
  ASSERT_TRUE(changes().CreateUser({.name = "bob"}));
  ASSERT_TRUE(changes().AddMember("devs", "bob"));
  ASSERT_TRUE(changes().Grant("devs", "team/", Level::kWrite));
  ASSERT_TRUE(changes().Grant("bob", "own/", Level::kAdmin));
  const std::string token = changes().CreateToken({.user = "bob", .name = "ci"}).value();

  ASSERT_TRUE(changes().DeleteGroup("devs"));
  EXPECT_EQ(LevelOf("bob", "team/tool"), Level::kNone);
  ASSERT_TRUE(changes().DeleteUser("bob"));
  EXPECT_FALSE(table().Authenticate(token));

  // A new user of that name begins with nothing.
  ASSERT_TRUE(changes().CreateUser({.name = "bob"}));
  ASSERT_TRUE(changes().CreateGroup("devs"));
  EXPECT_EQ(LevelOf("bob", "own/x"), Level::kNone);
  EXPECT_TRUE(table().Groups().at("devs").empty());
  EXPECT_TRUE(table().TokensOf("bob").empty());
}

TEST_F(NodeAccessTest, AnAdministratorIsLeft) {
  EXPECT_EQ(changes().DeleteUser("ann").error().code(), Code::kInvalidArgument);
  EXPECT_FALSE(changes().SetAdministrator("ann", false));
  ASSERT_TRUE(changes().CreateUser({.name = "bob", .administrator = true}));
  EXPECT_TRUE(changes().DeleteUser("ann"));
  EXPECT_FALSE(changes().DeleteUser("bob"));
}

TEST_F(NodeAccessTest, NamesAreUsedOnce) {
  ASSERT_TRUE(changes().CreateGroup("devs"));
  for (const std::string taken :
       {"ann", "ANN", "devs", "anonymous", "authenticated", "writers", "nobody"}) {
    EXPECT_EQ(changes().CreateUser({.name = taken}).error().code(), Code::kAlreadyExists) << taken;
    EXPECT_FALSE(changes().CreateGroup(taken)) << taken;
  }
  EXPECT_EQ(changes().CreateToken({.user = "ann", .name = "laptop"}).error().code(),
            Code::kAlreadyExists);
}

TEST_F(NodeAccessTest, RefusesWhatMeansNothing) {
  EXPECT_FALSE(changes().Grant("nobody", "team/", Level::kRead));
  EXPECT_FALSE(changes().Grant("anonymous", "team/", Level::kWrite));
  EXPECT_FALSE(changes().Grant("ann", "team/", Level::kNone)) << "there is none to take back";
  EXPECT_FALSE(changes().AddMember("nothing", "ann"));
  EXPECT_FALSE(changes().RevokeToken("ann", "other"));
  EXPECT_FALSE(changes().CreateToken({.user = "nobody", .name = "x"}));
}

TEST_F(NodeAccessTest, TheDayOfTheLastUseIsNoted) {
  ASSERT_TRUE(table().Authenticate(token_));
  ASSERT_TRUE(changes().NoteUses(table().TakeFirstUses()));
  EXPECT_GT(table().TokensOf("ann").front().used_day, 0);
  ASSERT_TRUE(table().Authenticate(token_));
  EXPECT_TRUE(table().TakeFirstUses().empty()) << "once a day";
}

}  // namespace
}  // namespace quorate::cluster
