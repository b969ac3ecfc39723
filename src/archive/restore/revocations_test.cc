#include "archive/restore/revocations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "access/mirrors.h"
#include "access/ownership.h"
#include "access/records.h"
#include "archive/testing/archive_fixture.h"

namespace quorate::archive {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class RevocationsTest : public ArchiveFixture {
 protected:
  using Level = access::Level;
  static constexpr std::nullopt_t kGone = std::nullopt;

  static std::string User(bool administrator = false, std::int64_t created = 1) {
    return access::Encode(
        access::User{.administrator = administrator, .created_unix_micros = created});
  }
  static std::string Token(const std::string& user, const std::string& name,
                           std::int64_t expires = 0) {
    return access::Encode(access::Token{.user = user, .name = name, .expires_unix = expires});
  }
  static std::string Mirrors(const std::vector<std::uint64_t>& pushing) {
    std::vector<access::Mirror> mirrors = {{.id = 99, .name = "pull"}};
    for (const std::uint64_t id : pushing) {
      mirrors.push_back({.id = id, .name = "m" + std::to_string(id), .pushes = true});
    }
    return access::Encode(mirrors);
  }

  void Set(const KeyValues& values) { ASSERT_TRUE(CommitKeys(world_.node->meta(), values, {})); }

  void Rename(const std::string& from, const std::string& to, bool reuses_name = false) {
    ASSERT_TRUE(world_.Rename(world_.Find(from).value()->partition(), to, reuses_name));
    ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
  }
  // The moment is that of a manifest, so that no gap brings in later rights.
  void TakeMoment() {
    ArchiveAll();
    moment_ = LoadServerState(files_, ListManifestFiles(files_).value(), kLatest).value();
  }
  Revocations Repeat(bool revives = false) {
    server_ = moment_;
    return RepeatRevocations(files_, {.now_unix_micros = Now(), .revives = revives}, server_)
        .value();
  }
  std::vector<std::string> ArchiveAndRepeat() {
    ArchiveAll();
    return Repeat().rights;
  }
  std::vector<std::string> ArchiveAndPlanMoves() {
    EXPECT_TRUE(txn::AwaitSnapshot(world_.node->meta()));
    ArchiveAll();
    const Revocations revocations = Repeat();
    Contents contents{.server = server_, .repositories = {}};
    for (const auto& [key, value] : server_.records) {
      if (const auto archived = ParseRepository(key, value).value()) {
        contents.repositories.push_back(*archived);
      }
    }
    std::vector<std::string> moves;
    for (const RepeatedMove& move : PlanMoves(contents, revocations.later_names)) {
      moves.push_back(move.from + " " + move.to.substr(0, move.to.find('-')));
    }
    return moves;
  }
  std::vector<std::string> LostKeys() const {
    std::vector<std::string> keys;
    for (const auto& [key, value] : moment_.records) {
      if (!server_.records.contains(key)) {
        keys.push_back(key);
      }
    }
    return keys;
  }

  ServerState moment_;
  ServerState server_;
};

TEST_F(RevocationsTest, OnlyWhatWasRevokedIsLeftOut) {
  const std::string write = access::Encode(Level::kWrite);
  const auto key = [](const char* user) {
    return access::Encode(access::SshKey{.user = user, .name = "laptop"});
  };
  Set({{"user/ann", User(true)},
       {"user/bob", User(true)},
       {"token/1", Token("ann", "kept")},
       {"token/2", Token("bob", "stolen")},
       {"token/3", Token("bob", "expired", 5)},
       {"ssh-key/1", key("ann")},
       {"ssh-key/2", key("bob")},
       {"group/g", access::EncodeTime(1)},
       {"member/g/ann", access::EncodeTime(1)},
       {"member/g/bob", access::EncodeTime(1)},
       {"grant/g/team/", write},
       {"grant/bob/a", write},
       {"grant/anonymous/a", access::Encode(Level::kRead)},
       {"quota/a", access::Encode(access::Quota{.total_bytes = 1})}});
  TakeMoment();
  EXPECT_THAT(Repeat().rights, IsEmpty());
  Set({{"user/bob", User()},
       {"user/intruder", User(true)},
       {"token/2", kGone},
       {"token/3", kGone},
       {"ssh-key/2", key("ann")},
       {"member/g/bob", kGone},
       {"grant/g/team/", access::Encode(Level::kAdmin)},
       {"grant/bob/a", access::Encode(Level::kRead)},
       {"grant/anonymous/a", kGone},
       {"quota/a", kGone}});

  const std::vector<std::string> rights = ArchiveAndRepeat();
  EXPECT_THAT(rights, UnorderedElementsAre("bob as an administrator", "token stolen of bob",
                                           "key laptop of bob", "bob as a member of g",
                                           "grant of write on a to bob, who keeps read",
                                           "grant of read on a to anonymous"));
  EXPECT_THAT(LostKeys(), UnorderedElementsAre("token/2", "token/3", "ssh-key/2", "member/g/bob",
                                               "grant/anonymous/a"));
  EXPECT_EQ(server_.records.at("user/bob"), User());
  EXPECT_EQ(server_.records.at("grant/bob/a"), access::Encode(Level::kRead));
  EXPECT_EQ(server_.records.at("grant/g/team/"), write);
  EXPECT_FALSE(server_.records.contains("user/intruder"));
  EXPECT_FALSE(LacksAdministrator(server_, Now()));

  EXPECT_EQ(Repeat(/*revives=*/true).rights, rights);
  EXPECT_EQ(server_.records, moment_.records);
}

TEST_F(RevocationsTest, ALaterUserOfTheSameNameKeepsNothingAlive) {
  Set({{"user/ann", User(true)},
       {"token/1", Token("ann", "first")},
       {"grant/ann/a", access::Encode(Level::kRead)}});
  TakeMoment();
  Set({{"user/ann", User(true, 2)}});

  ArchiveAndRepeat();
  EXPECT_THAT(LostKeys(), UnorderedElementsAre("user/ann", "token/1", "grant/ann/a"));
  EXPECT_TRUE(server_.records.contains("user/restored")) << "without users everybody is admitted";
  EXPECT_TRUE(LacksAdministrator(server_, Now()));
}

TEST_F(RevocationsTest, AMomentBeforeTheFirstUserAdmitsNobody) {
  TakeMoment();
  ArchiveAndRepeat();
  EXPECT_EQ(server_.records, moment_.records);
  EXPECT_FALSE(LacksAdministrator(server_, Now()));

  Set({{"user/ann", User(true)}});
  ArchiveAll();
  for (const bool revives : {false, true}) {
    Repeat(revives);
    EXPECT_TRUE(server_.records.contains("user/restored"));
    EXPECT_TRUE(LacksAdministrator(server_, Now()));
  }
}

TEST_F(RevocationsTest, NoCodeGoesToAFormerReceiver) {
  const auto webhook = [](const char* url, const char* secret = "") {
    return access::Encode(access::Webhook{.url = url, .secret = secret});
  };
  const std::string script = access::Encode(access::Script{.text = "#!/bin/sh"});
  ASSERT_TRUE(world_.Create("a"));
  Set({{"webhook/removed", webhook("http://a")},
       {"webhook/moved", webhook("http://a")},
       {"webhook/rotated", webhook("http://a", "leaked")},
       {"hook/post-receive/*", script},
       {"hook/pre-receive/*", script},
       {"mirrors/a", Mirrors({1, 2})}});
  TakeMoment();
  Set({{"webhook/removed", kGone},
       {"webhook/moved", webhook("http://b")},
       {"webhook/rotated", webhook("http://a", "new")},
       {"hook/post-receive/*", kGone},
       {"hook/pre-receive/*", kGone},
       {"mirrors/a", Mirrors({2, 3})}});

  EXPECT_THAT(ArchiveAndRepeat(),
              UnorderedElementsAre("webhook removed", "webhook moved",
                                   "the former secrets of webhook rotated",
                                   "hook post-receive for *", "push mirror m1 of a"));
  EXPECT_THAT(LostKeys(),
              UnorderedElementsAre("webhook/removed", "webhook/moved", "hook/post-receive/*"));
  EXPECT_EQ(server_.records.at("webhook/rotated"), webhook("http://a", "new"));
  EXPECT_EQ(server_.records.at("mirrors/a"), Mirrors({2}));
}

TEST_F(RevocationsTest, SuspensionsAndPausesStay) {
  access::User ann{.administrator = true, .issuer = "https://id", .subject = "1"};
  access::SshKey key{.user = "ann", .name = "laptop"};
  access::Webhook webhook{.owner = "bob"};
  access::Mirror mirror{.name = "out", .pushes = true, .added_by = "bob"};
  const auto records = [&] {
    return KeyValues{{"user/ann", access::Encode(ann)},
                     {"ssh-key/1", access::Encode(key)},
                     {"webhook/w", access::Encode(webhook)},
                     {"mirrors/a", access::Encode(std::vector{mirror})}};
  };
  ASSERT_TRUE(world_.Create("a"));
  Set(records());
  TakeMoment();
  EXPECT_FALSE(LacksAdministrator(moment_, Now()));
  ann.suspended = true;
  key.expires_unix = 5;
  access::Disown(webhook);
  access::Disown(mirror);
  Set(records());

  EXPECT_EQ(ArchiveAndRepeat().size(), 4U);
  for (const auto& [name, value] : records()) {
    EXPECT_EQ(server_.records.at(name), value) << name;
  }
  EXPECT_TRUE(LacksAdministrator(server_, Now()));
}

TEST_F(RevocationsTest, WhatALaterUserHasAdoptedPausesAndIsListed) {
  const auto give_to = [this](const std::string& user) {
    const access::Mirror mirror{.name = "out", .pushes = true, .added_by = user};
    Set({{"user/" + user, User()},
         {"webhook/w", access::Encode(access::Webhook{.owner = user})},
         {"mirrors/a", access::Encode(std::vector{mirror})}});
  };
  ASSERT_TRUE(world_.Create("a"));
  give_to("bob");
  TakeMoment();
  Set({{"user/bob", kGone}});
  give_to("cem");

  EXPECT_THAT(ArchiveAndRepeat(),
              UnorderedElementsAre("user bob", "webhook w, until a user adopts it",
                                   "push mirror out of a, until a user adopts it"));
}

TEST_F(RevocationsTest, RightsFollowRepositoriesThatSwapTheirNames) {
  const std::string read = access::Encode(Level::kRead);
  ASSERT_TRUE(world_.Create("a") && world_.Create("b"));
  Set({{"grant/anonymous/a", read},
       {"grant/anonymous/b", read},
       {"webhook/w", access::Encode(access::Webhook{.scope = "b"})},
       {"mirrors/b", Mirrors({1})}});
  TakeMoment();
  Set({{"grant/anonymous/a", kGone}});
  Rename("a", "c");
  Rename("b", "a", /*reuses_name=*/true);

  EXPECT_THAT(ArchiveAndRepeat(), UnorderedElementsAre("grant of read on a to anonymous"));
  EXPECT_THAT(LostKeys(), UnorderedElementsAre("grant/anonymous/a"));
  EXPECT_EQ(server_.records.at("webhook/w"), moment_.records.at("webhook/w"));
}

TEST_F(RevocationsTest, ADeletionRevokesNothing) {
  ASSERT_TRUE(world_.Create("a"));
  Set({{"grant/anonymous/a", access::Encode(Level::kRead)}, {"mirrors/a", Mirrors({1, 2})}});
  TakeMoment();
  Rename("a", "b");
  Set({{"mirrors/b", Mirrors({2})}});
  ArchiveAll();
  ASSERT_TRUE(world_.Delete("b"));
  ASSERT_TRUE(txn::AwaitSnapshot(world_.node->meta()));

  EXPECT_THAT(ArchiveAndRepeat(), UnorderedElementsAre("push mirror m1 of a"));
  EXPECT_THAT(LostKeys(), IsEmpty());
  EXPECT_EQ(server_.records.at("mirrors/a"), Mirrors({2}));
}

TEST_F(RevocationsTest, TheGrantOfASuccessorKeepsNothingAlive) {
  const std::string read = access::Encode(Level::kRead);
  ASSERT_TRUE(world_.Create("a"));
  Set({{"grant/anonymous/a", read}});
  TakeMoment();
  Rename("a", "b");
  Set({{"grant/anonymous/b", kGone}});
  ArchiveAll();
  ASSERT_TRUE(world_.Delete("b") && world_.Create("a"));
  Set({{"grant/anonymous/a", read}});

  EXPECT_THAT(ArchiveAndRepeat(), UnorderedElementsAre("grant of read on a to anonymous"));
}

TEST_F(RevocationsTest, AMoveOutOfAnOpenPrefixIsRepeated) {
  ASSERT_TRUE(world_.Create("public/a") && world_.Create("public/b") && world_.Create("public/z"));
  Set({{"grant/anonymous/public/", access::Encode(Level::kRead)}});
  TakeMoment();
  Rename("public/a", "private/a");
  Rename("public/b", "public/c");
  EXPECT_THAT(ArchiveAndPlanMoves(), ElementsAre("public/a private/a"));

  ASSERT_TRUE(world_.Delete("private/a"));
  EXPECT_THAT(ArchiveAndPlanMoves(), ElementsAre("public/a private/a"));

  Rename("public/z", "private/a");
  EXPECT_THAT(ArchiveAndPlanMoves(), ElementsAre("public/z private/a", "public/a private/a.moved"));
}

TEST_F(RevocationsTest, AMoveOutOfTheScopeOfATokenIsRepeated) {
  ASSERT_TRUE(world_.Create("ci/a") && world_.Create("other/b"));
  Set({{"user/ann", User(true)},
       {"token/1", access::Encode(access::Token{.user = "ann", .name = "ci", .scope = "ci/"})},
       {"token/2", Token("ann", "all")}});
  TakeMoment();
  Rename("ci/a", "private/a");
  Rename("other/b", "private/b");

  EXPECT_THAT(ArchiveAndPlanMoves(), ElementsAre("ci/a private/a"));
}

TEST_F(RevocationsTest, AMoveTakesNoNameThatIsInUse) {
  const std::string read = access::Encode(Level::kRead);
  const std::string script = access::Encode(access::Script{.text = "#!/bin/sh"});
  for (const char* name : {"public/a", "public/b", "public/c", "team/a", "private/b"}) {
    ASSERT_TRUE(world_.Create(name));
  }
  Set({{"grant/anonymous/public/", read},
       {"grant/authenticated/team/", read},
       {"hook/update/public/c", script},
       {"hook/update/private/c", script}});
  TakeMoment();
  Rename("team/a", "private/a");
  Rename("public/a", "team/a", /*reuses_name=*/true);
  Rename("private/b", "private/old");
  Rename("public/b", "private/b", /*reuses_name=*/true);
  Set({{"hook/update/private/c", kGone}});
  Rename("public/c", "private/c");

  EXPECT_THAT(ArchiveAndPlanMoves(),
              ElementsAre("team/a private/a", "public/a team/a", "public/b private/b.moved",
                          "public/c private/c.moved"));
}

TEST_F(RevocationsTest, WhatASnapshotHasLostWasNotRevoked) {
  Set({{"user/ann", User(true)},
       {"token/1", Token("ann", "before")},
       {"token/2", Token("ann", "after")}});
  ArchiveAll();
  RollBack([this] {
    Set({{"token/3", Token("ann", "lost")}});
    TakeMoment();
    Set({{"token/1", kGone}});
  });
  ArchiveAll();
  ASSERT_EQ(ListManifestFiles(files_)->back().timeline, 2U);
  Set({{"token/2", kGone}});

  EXPECT_THAT(ArchiveAndRepeat(),
              UnorderedElementsAre("token before of ann", "token after of ann"));
}

TEST_F(RevocationsTest, ADamagedLaterManifestMayHaveRevokedAnything) {
  Set({{"user/ann", User(true)}, {"token/1", Token("ann", "stolen")}});
  TakeMoment();
  Set({{"token/1", kGone}});
  ArchiveAll();
  ASSERT_TRUE(
      world_.files.WriteFile(target_ + "/" + ListManifestFiles(files_)->back().path(), "rotten"));

  EXPECT_TRUE(Repeat().may_be_more);
  EXPECT_EQ(server_.damage.size(), 1U) << "so RestoreAccess() gives no rights";
  EXPECT_TRUE(Repeat(/*revives=*/true).may_be_more);
  EXPECT_THAT(server_.damage, IsEmpty());
}

}  // namespace
}  // namespace quorate::archive
