#include "sim/txn/pack_transfer.h"

#include <gtest/gtest.h>

#include <utility>

#include "txn/testing/test_ids.h"

namespace quorate::sim {
namespace {

TEST(PackTransferTest, AnEntryWaitsUntilSomebodyThatIsUpHasItsPack) {
  Group group({.replicas = 3, .seed = 1, .transactions = {}, .replica = {}});
  const PackTransfer transfer(group);
  ASSERT_TRUE(group.StartAll());
  const ReplicaId leader = group.AwaitLeader().value();
  txn::TransactionManager& manager = group.node(leader).manager();
  txn::Transaction transaction = manager.Begin({}).value();
  ASSERT_TRUE(
      transaction.StageRepositoryCreate(kTestRepo, git::ObjectFormat::kSha1, "refs/heads/main"));
  // Of another store: nobody in the group has it.
  objects::FakePacks elsewhere;
  auto pack = elsewhere.NewSideStored("large");
  const objects::PackRecord record = pack->record();
  ASSERT_TRUE(pack->Persist());
  ASSERT_TRUE(transaction.StagePack(kTestRepo, std::move(pack)));
  bool committed = false;
  manager.Commit(std::move(transaction), [&committed](const Result<txn::CommitOutcome>& outcome) {
    committed = outcome.has_value();
  });

  const auto done = [&committed] { return committed; };
  EXPECT_FALSE(group.TurnUntil(done, 20 * Group::kTurnsPerTick));
  ASSERT_TRUE(group.node(leader).packs.Receive(record));
  EXPECT_TRUE(group.TurnUntil(done));
}

}  // namespace
}  // namespace quorate::sim
