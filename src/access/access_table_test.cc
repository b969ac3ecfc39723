#include "access/access_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "access/expiry.h"
#include "access/own_rights.h"
#include "access/prefix_rules.h"
#include "access/renaming.h"
#include "access/tokens.h"
#include "txn/testing/world.h"

namespace quorate::access {
namespace {

constexpr std::int64_t kYear2100 = 4'102'444'800;

class AccessTableTest : public ::testing::Test {
 protected:
  AccessTableTest() {
    QUORATE_CHECK(world_.Open().has_value());
    world_.Run();
    QUORATE_CHECK(table_.Load(world_.manager()).has_value());
    table_.Confirm();
  }

  Lsn NextLsn() { return lsn_ = lsn_.Next(); }
  void Set(const Key& key, std::string value) {
    table_.OnKeys(NextLsn(), {{key.Encode(), std::move(value)}});
  }
  void Remove(const Key& key) { table_.OnKeys(NextLsn(), {{key.Encode()}}); }
  void AddUser(const std::string& name, bool administrator = false) {
    Set({.kind = Key::Kind::kUser, .first = name}, Encode(User{.administrator = administrator}));
  }
  void Grant(const std::string& subject, const std::string& scope, Level level) {
    Set({.kind = Key::Kind::kGrant, .first = subject, .second = scope}, Encode(level));
  }
  // Returns the token.
  std::string AddToken(const Token& token) {
    std::string text = MakeToken(world_.env());
    Set(KeyOfToken(text), Encode(token));
    return text;
  }
  Level LevelOf(const std::string& user, const std::string& repository) const {
    return table_.LevelOf({.user = user}, repository);
  }

  txn::World world_{txn::NewLocalMode(), std::nullopt};
  env::WallClock wall_{world_.env()};
  AccessTable table_{world_.env(), wall_};
  Lsn lsn_{100};
};

TEST_F(AccessTableTest, RulesFollowThePresentNameAndStopAtAStorage) {
  for (const char* prefix : {"*", "team/", "team/a/", "tea/", "gitlab/", "gitlab/main/"}) {
    Set({.kind = Key::Kind::kRules, .first = prefix}, "");
  }
  Set(KeyOfFormerName("tea/old"), "team/a/b");
  Set({.kind = Key::Kind::kStorage, .first = "main"}, "id");
  const auto prefixes_of = [this](std::string_view name) {
    std::string all;
    for (const auto& rules : table_.RulesOf(name)) {
      all += rules->prefix() + " ";
    }
    return all;
  };
  EXPECT_EQ(prefixes_of("team"), "* ");
  EXPECT_EQ(prefixes_of("team/"), "* team/ ");
  EXPECT_EQ(prefixes_of("tea/old"), "* team/ team/a/ ");
  EXPECT_EQ(prefixes_of("gitlab/main/x"), "gitlab/main/ ");
  EXPECT_EQ(table_.RulesWithin("team/").size(), 2);
}

TEST_F(AccessTableTest, RulesThatCannotBeReadForbidEveryPush) {
  const Key key{.kind = Key::Kind::kRules, .first = "team/"};
  Set(key, "\xff");
  const auto rules = table_.RulesOf("team/tool").at(0)->ProtectionsOf("refs/heads/any");
  EXPECT_EQ(rules.at(0).push.at(0).name, "nobody");
  EXPECT_LT(table_.SpareRuleBytes(), kAllRulesBytesMax);
  Remove(key);
  EXPECT_EQ(table_.SpareRuleBytes(), kAllRulesBytesMax);
}

TEST_F(AccessTableTest, RulesBeyondTheLimitsAreRefused) {
  txn::Transaction transaction = world_.manager().Begin({}).value();
  const auto stage = [&transaction](std::size_t bytes, std::size_t spare) {
    return StagePrefixRules(transaction, "team/", spare, [bytes](RuleVariables& variables) {
      variables["pushrule.message"] = {std::string(bytes, 'a')};
      return Ok();
    });
  };
  EXPECT_EQ(stage(kPrefixRulesBytesMax, kAllRulesBytesMax).error().code(),
            Code::kResourceExhausted);
  EXPECT_EQ(stage(100, 99).error().code(), Code::kResourceExhausted);
  EXPECT_TRUE(stage(kPrefixRulesBytesMax - 100, kAllRulesBytesMax));
}

TEST_F(AccessTableTest, OwnRightsAreThoseWithinTheToken) {
  using ::testing::ElementsAre;
  AddUser("ann", /*administrator=*/true);
  AddUser("bob");
  Set({.kind = Key::Kind::kMember, .first = "staff", .second = "bob"}, EncodeTime(1));
  Grant("staff", "team/", Level::kWrite);
  Grant("bob", "team/sub/", Level::kAdmin);
  Grant("bob", "secret", Level::kAdmin);
  Grant("authenticated", "play/", Level::kWrite);
  Grant("anonymous", "open/", Level::kRead);
  Grant("ann", "ann/", Level::kWrite);
  const auto scopes = [this](const Caller& caller) {
    std::string all;
    for (const AccessTable::GrantEntry& grant : OwnGrants(table_, caller)) {
      all += grant.scope + " ";
    }
    return all;
  };
  EXPECT_EQ(scopes({.user = "bob"}), "open/ play/ secret team/ team/sub/ ");
  EXPECT_EQ(scopes({.user = "bob", .scope = "team/x"}), "open/ team/ ");
  EXPECT_THAT(PlacesToCreate(table_, {.user = "ann"}), ElementsAre("*"));
  EXPECT_THAT(PlacesToCreate(table_, {.user = "bob"}), ElementsAre("play/", "team/"));
  EXPECT_THAT(PlacesToCreate(table_, {.user = "bob", .scope = "team/x/"}), ElementsAre("team/x/"));
  EXPECT_THAT(PlacesToCreate(table_, {.user = "bob", .scope = "team/x"}), ElementsAre());
  EXPECT_THAT(PlacesToCreate(table_, {.user = "bob", .scope = "secret"}), ElementsAre());
  EXPECT_THAT(PlacesToCreate(table_, {.user = "bob", .level_max = Level::kRead}), ElementsAre());
}

TEST_F(AccessTableTest, ASessionEndsWithItsLifetime) {
  AddUser("ann");
  const std::int64_t now = world_.env().WallUnix() / std::chrono::seconds(1);
  const Session session{.user = "ann", .expires_unix = now + 60};
  Set(KeyOfSession("s"), Encode(session));
  EXPECT_TRUE(table_.AuthenticateSession("s"));
  EXPECT_TRUE(table_.SessionsDisplacedBy({.user = "bob"}).empty());
  world_.env().Advance(std::chrono::seconds(60));
  EXPECT_FALSE(table_.AuthenticateSession("s"));
  for (std::size_t i = 0; i < kExpiredSessionsKept; ++i) {
    EXPECT_TRUE(table_.SessionsDisplacedBy({.user = "bob"}).empty()) << "the clock may be ahead";
    Set(KeyOfSession(std::to_string(i)), Encode(Session{.user = "ann", .expires_unix = now + 61}));
  }
  world_.env().Advance(std::chrono::seconds(1));
  EXPECT_THAT(table_.SessionsDisplacedBy({.user = "bob"}),
              ::testing::ElementsAre(KeyOfSession("s").Encode()));
}

TEST_F(AccessTableTest, ASessionBeyondTheLimitDisplacesOnlyTheOldestOfItsToken) {
  Session session{.user = "ann", .token = "token/1", .expires_unix = kYear2100};
  for (std::size_t i = 0; i < kSessionsMax; ++i, ++session.expires_unix) {
    EXPECT_TRUE(table_.SessionsDisplacedBy(session).empty());
    Set(KeyOfSession(std::to_string(i)), Encode(session));
  }
  EXPECT_THAT(table_.SessionsDisplacedBy(session),
              ::testing::ElementsAre(KeyOfSession("0").Encode()));
  EXPECT_TRUE(table_.SessionsDisplacedBy({.user = "ann", .token = "token/2"}).empty());
}

TEST_F(AccessTableTest, AFormerNameHasTheGrantsAndScriptsOfThePresentOne) {
  AddUser("ann");
  AddUser("bob");
  Grant("ann", "team/", Level::kAdmin);
  Grant("bob", "platform/", Level::kWrite);
  Set({.kind = Key::Kind::kScript, .first = "update", .second = "platform/tool"}, Encode(Script{}));
  Set(KeyOfFormerName("team/tool"), "platform/tool");

  EXPECT_EQ(LevelOf("ann", "team/tool"), Level::kNone);
  EXPECT_EQ(LevelOf("bob", "team/tool"), Level::kWrite);
  EXPECT_EQ(table_.ScriptsOf("team/tool", "update").size(), 1);
  // A request that began before the rename.
  EXPECT_EQ(table_.LevelOf({.user = "bob", .scope = "team/tool"}, "platform/tool"), Level::kWrite);
  EXPECT_EQ(table_.LevelOf({.user = "bob", .scope = "team/"}, "team/tool"), Level::kNone);
  // The name itself stays with its prefix.
  EXPECT_EQ(table_.LevelOnScope({.user = "bob"}, "team/tool"), Level::kNone);
  EXPECT_FALSE(table_.MayCreate({.user = "bob"}, "team/tool"));
  EXPECT_TRUE(table_.MayCreate({.user = "ann"}, "team/tool"));
}

TEST_F(AccessTableTest, ARenameShiftsOnlyWhatNoOtherGrantMakesUpFor) {
  for (const char* user : {"ann", "bob", "eve", "max"}) {
    AddUser(user);
    Grant(user, "team/", Level::kWrite);
  }
  AddUser("root", /*administrator=*/true);
  Grant("root", "team/", Level::kRead);
  Grant("bob", "team/tool", Level::kAdmin);
  Grant("eve", "platform/", Level::kRead);
  Grant("ops", "platform/tool", Level::kWrite);
  Set({.kind = Key::Kind::kMember, .first = "ops", .second = "max"}, EncodeTime(1));
  AddToken({.user = "bob", .name = "exact", .scope = "team/tool"});
  AddToken({.user = "bob", .name = "wide", .level_max = Level::kRead, .scope = "team/"});

  EXPECT_THAT(FindShifts(table_, {.from = "team/tool", .to = "platform/tool"}),
              ::testing::ElementsAre(AccessShift{"ann", "", Level::kWrite, Level::kNone},
                                     AccessShift{"bob", "wide", Level::kRead, Level::kNone},
                                     AccessShift{"eve", "", Level::kWrite, Level::kRead},
                                     AccessShift{"ops", "", Level::kNone, Level::kWrite}));
}

TEST_F(AccessTableTest, TheHighestGrantCounts) {
  AddUser("ann");
  Grant("ann", "team/", Level::kRead);
  Grant("devs", "team/tool", Level::kWrite);
  Grant(std::string(kAuthenticated), "docs", Level::kRead);
  Grant(std::string(kAnonymous), "public/", Level::kRead);

  EXPECT_EQ(LevelOf("ann", "team/tool"), Level::kRead);
  Set({.kind = Key::Kind::kMember, .first = "devs", .second = "ann"}, EncodeTime(1));
  EXPECT_EQ(LevelOf("ann", "team/tool"), Level::kWrite);
  EXPECT_EQ(LevelOf("ann", "team/other"), Level::kRead);
  EXPECT_EQ(LevelOf("ann", "docs"), Level::kRead);
  EXPECT_EQ(LevelOf("ann", "public/x"), Level::kRead);
  EXPECT_EQ(LevelOf("ann", "secret"), Level::kNone);
  EXPECT_EQ(LevelOf("", "docs"), Level::kNone);
  EXPECT_EQ(LevelOf("", "public/x"), Level::kRead);

  Remove({.kind = Key::Kind::kMember, .first = "devs", .second = "ann"});
  EXPECT_EQ(LevelOf("ann", "team/tool"), Level::kRead);
}

TEST_F(AccessTableTest, CreatingNeedsAPrefix) {
  AddUser("ann");
  Grant("ann", "team/tool", Level::kAdmin);
  EXPECT_FALSE(table_.MayCreate({.user = "ann"}, "team/tool"));
  Grant("ann", "team/", Level::kWrite);
  EXPECT_TRUE(table_.MayCreate({.user = "ann"}, "team/tool"));
}

TEST_F(AccessTableTest, ATokenGivesNoMoreThanItSays) {
  AddUser("ann", /*administrator=*/true);
  const std::string all = AddToken({.user = "ann", .name = "laptop"});
  const std::string ci =
      AddToken({.user = "ann", .name = "ci", .level_max = Level::kRead, .scope = "team/"});

  const Caller laptop = table_.Authenticate(all).value();
  EXPECT_EQ(laptop.ToString(), "ann/laptop");
  EXPECT_TRUE(table_.IsAdministrator(laptop));
  EXPECT_EQ(table_.LevelOf(laptop, "team/tool"), Level::kAdmin);

  const Caller robot = table_.Authenticate(ci).value();
  EXPECT_FALSE(table_.IsAdministrator(robot));
  EXPECT_EQ(table_.LevelOf(robot, "team/tool"), Level::kRead);
  EXPECT_EQ(table_.LevelOf(robot, "other"), Level::kNone);
}

TEST_F(AccessTableTest, ATokenEnds) {
  AddUser("ann");
  const std::string expired = AddToken({.user = "ann", .name = "old", .expires_unix = 1});
  const std::string valid = AddToken({.user = "ann", .name = "new", .expires_unix = kYear2100});
  EXPECT_FALSE(table_.Authenticate(expired));
  EXPECT_TRUE(table_.Authenticate(valid));
  EXPECT_EQ(table_.TakeFirstUses(), std::vector{KeyOfToken(valid).Encode()});
  EXPECT_FALSE(table_.TakeExpired(valid));
  EXPECT_TRUE(table_.TakeExpired(expired));
  EXPECT_FALSE(table_.TakeExpired(expired)) << "once a day";

  Remove(KeyOfToken(valid));
  EXPECT_FALSE(table_.Authenticate(valid)) << "revoked";

  const std::string last = AddToken({.user = "ann", .name = "last"});
  Remove({.kind = Key::Kind::kUser, .first = "ann"});
  EXPECT_FALSE(table_.Authenticate(last)) << "its owner is gone";
}

TEST_F(AccessTableTest, AKeyEndsWithItsExpiry) {
  AddUser("bob");
  const Key key{.kind = Key::Kind::kSshKey, .first = "ab"};
  Set(key, Encode(SshKey{.user = "bob", .name = "laptop", .expires_unix = kYear2100}));
  EXPECT_EQ(table_.AuthenticateKey("ab")->expires_unix, kYear2100);
  Set(key, Encode(SshKey{.user = "bob", .name = "laptop", .expires_unix = 1}));
  EXPECT_EQ(table_.AuthenticateKey("ab").error().message(), "key laptop of bob has expired");
  EXPECT_FALSE(table_.AuthenticateRecord(key.Encode()));
}

TEST_F(AccessTableTest, ASuspensionStopsTokensKeysAndChangesUnderWay) {
  AddUser("bob");
  const std::string token = AddToken({.user = "bob", .name = "ci"});
  Set({.kind = Key::Kind::kSshKey, .first = "ab"}, Encode(SshKey{.user = "bob"}));
  const Caller caller = table_.Authenticate(token).value();
  Set({.kind = Key::Kind::kUser, .first = "bob"}, Encode(User{.suspended = true}));
  EXPECT_EQ(table_.Authenticate(token).error().code(), Code::kPermissionDenied);
  EXPECT_EQ(table_.AuthenticateKey("ab").error().code(), Code::kPermissionDenied);
  EXPECT_FALSE(table_.AuthenticateRecord(caller.record));
  EXPECT_FALSE(table_.CheckStillValid(caller));
  EXPECT_EQ(table_.FindAuthenticated("Bob").error().code(), Code::kPermissionDenied);
  EXPECT_FALSE(table_.CheckStillValid({.user = "bob"}));
  AddUser("bob");
  EXPECT_TRUE(table_.FindAuthenticated("Bob"));
  EXPECT_TRUE(table_.Authenticate(token));
  EXPECT_TRUE(table_.AuthenticateKey("ab"));
}

TEST_F(AccessTableTest, EachSettingOfANameReservesItUnlessItIsPrepared) {
  using ::testing::ElementsAre;
  using ::testing::IsEmpty;
  const std::vector<std::pair<Key, std::string>> settings = {
      {{.kind = Key::Kind::kGrant, .first = "bob", .second = "a/b"}, Encode(Level::kRead)},
      {{.kind = Key::Kind::kWebhook, .first = "ci"}, Encode(Webhook{.scope = "a/b"})},
      {{.kind = Key::Kind::kScript, .first = "update", .second = "a/b"}, Encode(Script())},
      {KeyOfToken("text"), Encode(Token{.scope = "a/b"})}};
  Set(KeyOfQuota("a/b"), Encode(Quota()));  // It gives no access, and so reserves nothing.
  Grant("bob", "a/", Level::kWrite);
  for (const auto& [key, value] : settings) {
    Set(key, value);
    Set(key, value);
  }
  EXPECT_THAT(table_.FindReservation("a/b"),
              ElementsAre("grants", "webhooks", "scripts", "tokens"));
  Set(KeyOfPreparedName("a/b"), "");
  EXPECT_TRUE(CheckNotReserved(table_, "a/b"));
  EXPECT_THAT(table_.ListIdlePreparedNames(9), IsEmpty());
  Remove(KeyOfPreparedName("a/b"));
  for (const auto& [key, value] : settings) {
    EXPECT_FALSE(CheckNotReserved(table_, "a/b"));
    Remove(key);
    Remove(key);
  }
  EXPECT_TRUE(CheckNotReserved(table_, "a/b"));
  Set(KeyOfPreparedName("a/b"), "");
  EXPECT_THAT(table_.ListIdlePreparedNames(9), ElementsAre("a/b"));
}

TEST_F(AccessTableTest, NoNameOfGitLabIsReserved) {
  Grant("bob", "gitlab/main/x", Level::kRead);
  Set({.kind = Key::Kind::kStorage, .first = "main"}, "id");
  EXPECT_TRUE(CheckNotReserved(table_, "gitlab/main/x"));
}

TEST_F(AccessTableTest, AJobIsARobotThatAdministersNobody) {
  const Key build{.kind = Key::Kind::kUser, .first = "build"};
  Set(build, Encode(User{.robot = true, .administrator = true}));
  AddUser("ann");
  const Caller job = table_.FindRobot("Build", "repo:acme/tool").value();
  EXPECT_EQ(job.ToString(), "build/repo:acme/tool");
  EXPECT_EQ(table_.LevelOf(job, "team/tool"), Level::kAdmin);
  EXPECT_FALSE(table_.IsAdministrator(job));
  EXPECT_FALSE(table_.FindRobot("ann", "job")) << "a person";
  Remove(build);
  EXPECT_FALSE(table_.FindRobot("build", "job"));
}

// A rule of a repository outlives the users and groups that it names.
TEST_F(AccessTableTest, ARuleDoesNotPassToTheNextOfThatName) {
  const Key ann{.kind = Key::Kind::kUser, .first = "ann"};
  const Key devs{.kind = Key::Kind::kGroup, .first = "devs"};
  const Key member{.kind = Key::Kind::kMember, .first = "devs", .second = "ann"};
  Set(ann, Encode(User{.created_unix_micros = 5'000'001}));
  Set(devs, EncodeTime(6'000'001));
  Set(member, EncodeTime(7));
  const auto rule = table_.FindHolders({}, {"Ann"}).value();
  const auto group_rule = table_.FindHolders({}, {"devs"}).value();
  EXPECT_TRUE(table_.IsAmong({.user = "ann"}, rule));
  EXPECT_TRUE(table_.IsAmong({.user = "ann"}, group_rule));

  // An earlier release has changed the user, and dropped what it does not know.
  Set(ann, Encode(User{.created_unix_micros = 5'000'000}));
  EXPECT_TRUE(table_.IsAmong({.user = "ann"}, rule));

  Remove(ann);
  Set(ann, Encode(User{.created_unix_micros = 5'000'002}));
  Set(devs, EncodeTime(6'000'002));
  EXPECT_FALSE(table_.IsAmong({.user = "ann"}, rule));
  EXPECT_FALSE(table_.IsAmong({.user = "ann"}, group_rule));
  EXPECT_FALSE(table_.IsThere(rule.front()));
  EXPECT_TRUE(table_.IsAmong({.user = "ann"}, {{.name = "ann"}})) << "a rule of an earlier release";
}

TEST_F(AccessTableTest, ARuleNamesWhomThereIs) {
  AddUser("ann");
  Set({.kind = Key::Kind::kGroup, .first = "release"}, EncodeTime(1));
  EXPECT_TRUE(table_.FindHolders({}, {"ann", "release", "authenticated", "writers", "nobody"}));
  const Caller administrator{.unrestricted = true};
  EXPECT_EQ(table_.FindHolders(administrator, {"ann", "relaese"}).error().message(),
            "there is no user or group relaese; the nearest name is release");
  EXPECT_EQ(table_.FindHolders({.user = "ann"}, {"relaese"}).error().message(),
            "there is no user or group relaese")
      << "she may not list the others";
  EXPECT_THAT(table_.FindHolders(administrator, {std::string(60'000, 'x')}).error().message(),
              ::testing::HasSubstr("cannot be a name"));
}

TEST_F(AccessTableTest, ANodeThatHearsOfNoChangesTrustsNoToken) {
  AddUser("ann");
  const std::string token = AddToken({.user = "ann", .name = "laptop"});
  world_.env().Advance(std::chrono::minutes(6));
  EXPECT_EQ(table_.Authenticate(token).error().code(), Code::kUnavailable);
  table_.Confirm();
  EXPECT_TRUE(table_.Authenticate(token));
}

TEST_F(AccessTableTest, WebhooksHaveALimit) {
  const auto key = [](std::size_t i) {
    return Key{.kind = Key::Kind::kWebhook, .first = std::to_string(i)};
  };
  for (std::size_t i = 0; i < kWebhooksMax; ++i) {
    ASSERT_TRUE(table_.CheckWebhookLimit());
    Set(key(i), Encode(Webhook{}));
  }
  EXPECT_THAT(table_.CheckWebhookLimit().error().message(), ::testing::HasSubstr("10000"));
  Remove(key(0));
  EXPECT_TRUE(table_.CheckWebhookLimit());
}

TEST_F(AccessTableTest, AStartIsNoConfirmation) {
  AccessTable started(world_.env(), wall_);
  ASSERT_TRUE(started.Load(world_.manager()));
  const std::string token = MakeToken(world_.env());
  started.OnKeys(NextLsn(),
                 {{Key{.kind = Key::Kind::kUser, .first = "ann"}.Encode(), Encode(User{})}});
  started.OnKeys(NextLsn(),
                 {{KeyOfToken(token).Encode(), Encode(Token{.user = "ann", .name = "a"})}});
  EXPECT_EQ(started.CheckCurrent().error().code(), Code::kUnavailable);
  EXPECT_EQ(started.Authenticate(token).error().code(), Code::kUnavailable);
  EXPECT_EQ(started.FindAuthenticated("ann").error().code(), Code::kUnavailable);
  EXPECT_TRUE(started.AuthenticateUnconfirmed(token));
  started.Confirm();
  EXPECT_TRUE(started.Authenticate(token));
}

TEST_F(AccessTableTest, WithoutUsersNobodyIsAsked) {
  EXPECT_FALSE(table_.has_users());
  AddUser("ann", /*administrator=*/true);
  EXPECT_TRUE(table_.has_users());
  EXPECT_EQ(LevelOf("", "anything"), Level::kNone);
}

}  // namespace
}  // namespace quorate::access
