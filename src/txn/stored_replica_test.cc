#include "txn/stored_replica.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "txn/testing/world.h"

namespace quorate::txn {
namespace {

TEST(StoredReplicaTest, AnUnappliedPushIsReportedOnceItsObjectsAreInstalled) {
  World world(NewLocalMode(), std::nullopt);
  ASSERT_TRUE(world.Open());
  world.Run();
  const auto push = [&world](const std::string& name, char value, bool creates) {
    constexpr RepositoryId kPushedTo{1};
    Transaction staged = world.manager().Begin({}).value();
    ASSERT_TRUE(creates ? staged.StageRepositoryCreate(kPushedTo, git::ObjectFormat::kSha1, name)
                        : Ok());
    ASSERT_TRUE(staged.StagePack(kPushedTo, world.packs.NewInline(name)));
    ASSERT_TRUE(staged.StageRef(
        {.repository = kPushedTo, .name = name, .expected = {}, .value = ValueOf(value)}));
    world.manager().Commit(std::move(staged),
                           [](const Result<CommitOutcome>& outcome) { EXPECT_TRUE(outcome); });
    world.Run();
  };
  const Snapshot empty = world.manager().LocalSnapshot().value();
  EXPECT_FALSE(FindLoggedRepository(empty, world.logs(), RepositoryId{1}).value());
  push("refs/heads/applied", 'A', /*creates=*/true);
  EXPECT_EQ(FindLoggedRepository(empty, world.logs(), RepositoryId{1})->value().head.symref,
            "refs/heads/applied");
  const Snapshot state = world.manager().LocalSnapshot().value();
  push("refs/heads/last", 'B', /*creates=*/false);
  std::map<std::string, git::ObjectId> found;
  const auto note = [&found](Lsn, const std::string& name, const RefValue& value) {
    found.emplace(name, value.id);
  };

  world.packs.FailNextInstall(Error(Code::kResourceExhausted, "no room"));
  EXPECT_FALSE(InstallUnappliedObjects(state, world.logs(), world.packs, note));
  EXPECT_TRUE(found.empty());

  EXPECT_TRUE(InstallUnappliedObjects(state, world.logs(), world.packs, note));
  EXPECT_EQ(found, (std::map<std::string, git::ObjectId>{{"refs/heads/last", IdOf('B')}}));
}

}  // namespace
}  // namespace quorate::txn
