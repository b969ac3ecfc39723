#include "cluster/meta/other_spellings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <string>
#include <utility>
#include <vector>

#include "cluster/testing/cluster_fixture.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::cluster {
namespace {

class OtherSpellingsTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(world_.Open()); }

  std::vector<OtherSpelling> Find(const std::string& name) {
    return FindOtherSpellings(txn::AwaitSnapshot(world_.node->meta()).value(), name).value();
  }
  // Whether a transaction that has checked `name` can commit after the creation of `rival`.
  bool Outlasts(const std::string& name, const std::string& rival) {
    txn::TransactionManager& meta = world_.node->meta();
    EXPECT_TRUE(txn::AwaitSnapshot(meta));
    txn::TransactionOptions options;
    options.isolation = txn::Isolation::kSerializable;
    txn::Transaction transaction = meta.Begin(std::move(options)).value();
    EXPECT_TRUE(CheckNoOtherSpelling(transaction, name));
    EXPECT_TRUE(transaction.StageKey("test", std::nullopt, rival));
    EXPECT_TRUE(world_.Create(rival));
    return txn::AwaitCommit(meta, std::move(transaction)).has_value();
  }
  std::future<World::Found> CreateUnique(const std::string& name) {
    auto [done, result] = World::Promise<World::Found>();
    world_.node->repositories().Create({.name = name, .refuses_other_case = true}, std::move(done));
    return std::move(result);
  }

  const env::TemporaryFolder folder_;
  World world_{folder_.path() + "/data", LogMode::kLocal};
};

TEST_F(OtherSpellingsTest, FindsWholeNamesInAnyScript) {
  for (const char* name : {"team/App", "Team/apple", "Ärger/ЖⒶ𐐀"}) {
    ASSERT_TRUE(world_.Create(name));
  }
  EXPECT_THAT(Find("TEAM/app"), testing::ElementsAre(OtherSpelling{"team/App", "team/App"}));
  EXPECT_THAT(Find("ärger/жⓐ𐐨"), testing::SizeIs(1));
  for (const char* name : {"team/App", "team/ap", "team/apps", "Team/\xff"}) {
    EXPECT_THAT(Find(name), testing::IsEmpty()) << name;
  }
}

TEST_F(OtherSpellingsTest, ConflictsWithAnotherSpellingButNotWithNeighbours) {
  EXPECT_FALSE(Outlasts("team/apple", "Team/apple"));
  EXPECT_FALSE(Outlasts("team/app", "Team/app"));
  EXPECT_TRUE(Outlasts("team/tool", "team/tool2"));
  EXPECT_TRUE(Outlasts("team/tool", "Team/other"));
}

TEST_F(OtherSpellingsTest, OneOfTwoCreationsWins) {
  std::future<World::Found> first = CreateUnique("shop");
  const World::Found upper = CreateUnique("Shop").get();
  const World::Found lower = first.get();
  ASSERT_NE(upper.has_value(), lower.has_value());
  EXPECT_EQ((upper ? lower : upper).error().code(), Code::kPermissionDenied);
}

}  // namespace
}  // namespace quorate::cluster
