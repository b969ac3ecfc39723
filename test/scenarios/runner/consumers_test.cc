// Consumers and the life of the log: they read on after it was truncated, and no crash loses
// anything; in every mode of the log.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "consumers_fixture.h"
#include "txn/internal/formats/state_codec.h"

namespace quorate::txn {
namespace {

TEST_P(ConsumersTest, ChangesAreReadInOrderUntilTheyAreAcknowledged) {
  Start();
  Change("before");
  ASSERT_EQ(Make("c"), "");
  Change("one");
  Change("two");
  Change("three");

  const std::vector<CommittedChange> two = Read("c", 2);
  EXPECT_EQ(Names(two), (Texts{"one", "two"}));
  EXPECT_EQ(Reads("c"), (Texts{"one", "two", "three"})) << "nothing was acknowledged";
  EXPECT_EQ(Acknowledge("c", two.back().lsn), "");
  EXPECT_EQ(Reads("c"), (Texts{"three"}));
  EXPECT_EQ(Acknowledge("c", two.front().lsn), "") << "an old acknowledgement changes nothing";
  EXPECT_EQ(Reads("c"), (Texts{"three"}));
}

// It makes the repository newer, so a consumer that was not told could never catch up.
TEST_P(ConsumersTest, AChangeOfTheConfigurationIsReadAndAcknowledged) {
  Start();
  ASSERT_EQ(Make("c"), "");
  ASSERT_EQ(Transact([](Transaction& t) {
              return t.StageConfig(kRepository, "core.x", std::nullopt, {"1", "2"});
            }),
            "");

  const std::vector<CommittedChange> changes = Read("c");
  ASSERT_EQ(changes.size(), 1u);
  ASSERT_EQ(changes[0].configs.size(), 1u);
  EXPECT_EQ(changes[0].configs[0].name, "core.x");
  EXPECT_EQ(changes[0].configs[0].before, (Texts{}));
  EXPECT_EQ(changes[0].configs[0].after, (Texts{"1", "2"}));
  EXPECT_EQ(Acknowledge("c", changes[0].lsn), "");
  const Snapshot now = Now();
  EXPECT_EQ(LagOf(FindConsumer(now, kRepository, "c").value(), now).value(), 0u);
}

TEST_P(ConsumersAloneTest, AConsumerReadsOnAfterTheLogWasCutBelowItsPosition) {
  Start();
  ASSERT_EQ(Make("fast"), "");
  ASSERT_EQ(Make("slow"), "");
  Change("one");
  Configure("core.x", "1");
  Change("two");
  const std::vector<CommittedChange> all = Read("fast");
  ASSERT_EQ(Acknowledge("fast", all[1].lsn), "");

  Sync();

  EXPECT_EQ(Truncated(), Now().lsn());
  EXPECT_EQ(Read("slow"), all);
  EXPECT_EQ(Reads("fast"), (Texts{"two"}));
  Change("three");
  EXPECT_EQ(Reads("fast"), (Texts{"two", "three"}));
}

std::string EntryKey(Lsn lsn) {
  std::string key;
  AppendBigEndian64(key, Node::kStorageId.value);
  AppendBigEndian64(key, lsn.value);
  return key;
}

// Once it is applied and its objects are durable, nothing reads it any more.
TEST_P(ConsumersAloneTest, ADamagedEntryHarmsNoConsumer) {
  Start();
  ASSERT_EQ(Make("slow"), "");
  Change("a");
  const Lsn damaged = manager().status().applied;
  Change("b");
  Sync();
  node().disk().Damage(kv::Family::kLog, EntryKey(damaged), "damaged");

  Change("c");
  Sync();
  Crash(node().disk().unsynced());
  Open();
  Change("d");

  EXPECT_EQ(Reads("slow"), (Texts{"a", "b", "c", "d"}));
}

TEST_P(ConsumersAloneTest, ChangesThatAnEarlierReleaseCommittedAreReadOnceAndInOrder) {
  Start();
  ASSERT_EQ(Make("c"), "");
  Change("early");
  Configure("core.x", "early");
  ASSERT_EQ(Acknowledge("c", Now().lsn()), "");
  Change("one");
  Configure("core.x", "1");
  Configure("core.y", "2");
  const std::vector<CommittedChange> before = Read("c");
  StopAsAnEarlierRelease();
  Open();
  EXPECT_EQ(Read("c"), before);

  Crash(0);  // Loses what this release wrote at its start.
  Open();
  EXPECT_EQ(Read("c"), before);

  Change("two");
  Configure("core.x", "3");
  EXPECT_EQ(Reads("c"), (Texts{"one", "core.x=1", "core.y=2", "two", "core.x=3"}));
  ASSERT_EQ(Acknowledge("c", before.back().lsn), "");
  Sync();
  stage_->Stop();
  Open();
  EXPECT_EQ(Reads("c"), (Texts{"two", "core.x=3"}));
}

TEST_P(ConsumersAloneTest, ADamagedEntryOfAnEarlierReleaseIsLeftOutOfTheHistory) {
  Start();
  ASSERT_EQ(Make("c"), "");
  Configure("core.x", "1");
  const Lsn damaged = Now().lsn();
  Configure("core.x", "2");
  StopAsAnEarlierRelease();
  node().disk().Damage(kv::Family::kLog, EntryKey(damaged), "damaged");

  Open();

  EXPECT_EQ(Reads("c"), (Texts{"core.x=2"}));
}

TEST_P(ConsumersAloneTest, AnOldSnapshotReturnsTheSameChangesAfterTheLogIsCut) {
  Start();
  ASSERT_EQ(Make("c"), "");
  Change("one");
  Change("two");
  const Snapshot old = Now();
  const Consumer before = FindConsumer(old, kRepository, "c").value();
  ASSERT_EQ(Acknowledge("c", Now().lsn()), "");
  Sync();
  ASSERT_GT(Truncated(), before.acknowledged);

  EXPECT_EQ(Names(ReadChanges(old, before, 100).value()), (Texts{"one", "two"}));
}

TEST_P(ConsumersAloneTest, AConsumerThatIsRemovedIsGone) {
  Start();
  ASSERT_EQ(Make("c"), "");
  Change("one");
  ASSERT_EQ(Transact([](Transaction& t) { return t.StageConsumerRemove(kRepository, "c"); }), "");

  EXPECT_EQ(FindConsumer(Now(), kRepository, "c").error().code(), Code::kNotFound);
  EXPECT_EQ(Acknowledge("c", Now().lsn()), "not_found");
}

TEST_P(ConsumersAloneTest, ThePositionSurvivesCrashesAndAnOpenTransactionHoldsNothingBack) {
  Start();
  ASSERT_EQ(Make("c"), "");
  Change("one");
  Change("two");
  ASSERT_EQ(Acknowledge("c", Read("c", 1)[0].lsn), "");
  Crash(0);
  Open();
  EXPECT_EQ(Reads("c"), (Texts{"two"}));

  const Transaction open = manager().Begin({}).value();
  ASSERT_EQ(Acknowledge("c", Read("c").back().lsn), "");
  Sync();

  EXPECT_EQ(Truncated(), Now().lsn());
}

// Records are written in this order: what is applied, with the acknowledgement; how far objects are
// durable; what is truncated. Whatever prefix of it a crash leaves, nothing is missing.
TEST_P(ConsumersAloneTest, AtEachCrashBetweenAcknowledgementAndTruncationNothingIsMissing) {
  for (std::size_t kept = 0;; ++kept) {
    SCOPED_TRACE("the crash keeps " + std::to_string(kept) + " batches");
    Start();
    ASSERT_EQ(Make("c"), "");
    Change("one");
    Change("two");
    Sync();
    Crash(node().disk().unsynced());
    Open();
    ASSERT_EQ(Reads("c"), (Texts{"one", "two"}));
    ASSERT_EQ(Acknowledge("c", Read("c", 1)[0].lsn), "");
    Change("three");
    Sync();
    const std::size_t unsynced = node().disk().unsynced();

    Crash(kept);
    Open();

    EXPECT_EQ(Reads("c"), (Texts{"two", "three"}));
    EXPECT_LE(Truncated(), Now().ObjectsDurable().value());
    if (kept >= unsynced) {
      EXPECT_GE(kept, 2u) << "there was something to lose";
      return;
    }
  }
}

TEST_P(ConsumersAloneTest, OperatorsSeeHowFarAConsumerIsBehind) {
  Start();
  ASSERT_EQ(Make("slow"), "");
  const auto lag = [this] {
    Sync();
    return node().metrics.Value("quorate_consumer_lag_entries",
                                {{"partition", "7"}, {"consumer", "slow"}});
  };
  Change("one");
  Change("two");
  EXPECT_EQ(lag(), 2);
  ASSERT_EQ(Acknowledge("slow", Now().lsn()), "");
  EXPECT_EQ(lag(), 0);
}

// A request may hold the stopped replica while its copy opens and takes the same gauge.
TEST_P(ConsumersAloneTest, AStoppedReplicaGivesUpItsGaugeAtOnce) {
  Start();
  ASSERT_EQ(Make("slow"), "");
  Change("one");
  Sync();
  const env::Labels labels{{"partition", "7"}, {"consumer", "slow"}};
  ASSERT_EQ(node().metrics.Value("quorate_consumer_lag_entries", labels), 1);
  node().manager().Stop([] {});
  EXPECT_NE(node().metrics.Value("quorate_consumer_lag_entries", labels), 1);
}

TEST_P(ConsumersAloneTest, OneThatAnEarlierReleaseCutOffStaysSoUntilItIsMadeAgain) {
  Start();
  ASSERT_EQ(Make("c"), "");
  Change("one");
  Consumer cut = FindConsumer(Now(), kRepository, "c").value();
  cut.lost_first = cut.acknowledged.Next();
  cut.lost_last = Now().lsn();
  stage_->Stop();
  kv::WriteBatch batch;
  batch.Put(kv::Family::kState, internal::ConsumerKey(Node::kStorageId, kRepository, "c"),
            internal::EncodeConsumer(cut));
  ASSERT_TRUE(node().disk().Write(std::move(batch), {.sync = true}));
  Open();

  const Result<Consumer> read = FindFollowingConsumer(Now(), kRepository, "c");

  ASSERT_FALSE(read);
  const ConsumerCutOff* lost = CutOffOf(read.error());
  ASSERT_NE(lost, nullptr);
  EXPECT_EQ(lost->lost_first, cut.lost_first);
  EXPECT_EQ(lost->lost_last, cut.lost_last);
  EXPECT_EQ(Acknowledge("c", Now().lsn()), "not_found");
  ASSERT_EQ(Make("c"), "");
  Change("two");
  EXPECT_EQ(Reads("c"), (Texts{"two"}));
}

TEST_P(ConsumersTest, ConsumersGoWithTheirRepository) {
  Start();
  ASSERT_EQ(Make("c"), "");
  ASSERT_EQ(Transact([](Transaction& t) { return t.StageRepositoryDelete(kRepository); }), "");
  EXPECT_EQ(ListConsumers(Now(), kRepository).value().size(), 0u);

  ASSERT_EQ(Transact([](Transaction& create) {
              return create.StageRepositoryCreate(kRepository, git::ObjectFormat::kSha1,
                                                  "refs/heads/main");
            }),
            "");
  EXPECT_EQ(Make("c"), "");
}

TEST_P(ConsumersAloneTest, OfTwoAcknowledgementsAtOnceOneConflicts) {
  Start();
  ASSERT_EQ(Make("c"), "");
  Change("one");
  Transaction first = manager().Begin({}).value();
  ASSERT_TRUE(first.StageConsumerAck(kRepository, "c", Now().lsn()));

  ASSERT_EQ(Acknowledge("c", Now().lsn()), "");

  std::string message;
  manager().Commit(std::move(first), [&](const Result<CommitOutcome>& outcome) {
    message = outcome ? "committed" : outcome.error().message();
  });
  stage_->Run();
  EXPECT_TRUE(message.starts_with("consumer c")) << message;
}

TEST_P(ConsumersAloneTest, AnAcknowledgementFromBeforeWhatIsRememberedIsRefused) {
  TransactionManagerOptions options;
  options.window = {.entries_max = 1, .tail_entries = 0};
  Start(options);
  ASSERT_EQ(Make("c"), "");
  Transaction old = manager().Begin({}).value();
  ASSERT_TRUE(old.StageConsumerAck(kRepository, "c", Now().lsn()));
  Change("one");
  ASSERT_EQ(Acknowledge("c", Now().lsn()), "");
  Change("two");

  std::string message;
  manager().Commit(std::move(old), [&](const Result<CommitOutcome>& outcome) {
    message = outcome ? "committed" : outcome.error().message();
  });
  stage_->Run();
  EXPECT_TRUE(message.starts_with("snapshot too old")) << message;
}

TEST_P(ConsumersTest, MisuseIsRefused) {
  Start();
  EXPECT_EQ(Make(""), "invalid_argument");
  EXPECT_EQ(Make("a/b"), "invalid_argument");
  EXPECT_EQ(Make(".hidden"), "invalid_argument");
  EXPECT_EQ(Make(std::string(kConsumerNameBytesMax + 1, 'a')), "invalid_argument");
  ASSERT_EQ(Make("c"), "");
  EXPECT_EQ(Acknowledge("c", Lsn{Now().lsn().value + 100}), "invalid_argument");
  for (std::size_t i = 1; i < kConsumersMax; ++i) {
    ASSERT_EQ(Make("c" + std::to_string(i)), "");
  }
  EXPECT_EQ(Make("one-too-many"), "resource_exhausted");
}

TEST_P(ConsumersAloneTest, WhoWaitsForMoreIsToldOnce) {
  Start();
  int told = 0;
  const Lsn now = Now().lsn();
  manager().WatchApplied(now, [&told] { ++told; });
  const std::uint64_t ended = manager().WatchApplied(now, [&told] { told += 10; });
  manager().EndWatch(ended);
  EXPECT_EQ(told, 10);

  Change("one");
  EXPECT_EQ(told, 11);
  manager().WatchApplied(now, [&told] { told += 100; });
  EXPECT_EQ(told, 111) << "it is there already";
  manager().WatchApplied(Now().lsn(), [&told] { told += 1000; });
  stage_->Stop();
  EXPECT_EQ(told, 1111);
}

TEST_P(ConsumersTest, APositionIsTheSameOnEveryReplicaAndSoIsWhatIsRead) {
  Start();
  ASSERT_EQ(Make("c"), "");
  Change("one");
  Change("two");
  ASSERT_EQ(Acknowledge("c", Read("c", 1)[0].lsn), "");
  Change("three");
  Sync();
  const Consumer here = FindConsumer(Now(), kRepository, "c").value();

  for (Node* each : stage_->nodes()) {
    const Snapshot snapshot = each->manager().LocalSnapshot().value();
    EXPECT_EQ(FindConsumer(snapshot, kRepository, "c").value(), here);
    EXPECT_EQ(Names(ReadAt(*each, "c")), (Texts{"two", "three"}));
  }
}

INSTANTIATE_TEST_SUITE_P(Modes, ConsumersTest, ::testing::Values("local", "raft1", "raft3"),
                         [](const auto& mode) { return mode.param; });
INSTANTIATE_TEST_SUITE_P(Modes, ConsumersAloneTest, ::testing::Values("local", "raft1"),
                         [](const auto& mode) { return mode.param; });

}  // namespace
}  // namespace quorate::txn
