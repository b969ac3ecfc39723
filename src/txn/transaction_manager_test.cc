#include "txn/transaction_manager.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "txn/internal/formats/state_codec.h"
#include "txn/internal/formats/state_keys.h"
#include "txn/testing/scripted_log.h"
#include "txn/testing/test_ids.h"
#include "txn/testing/world.h"

namespace quorate::txn {
namespace {

RefUpdate Move(std::string name, std::optional<RefValue> before, std::optional<RefValue> after) {
  RefUpdate update{
      .repository = kTestRepo, .name = std::move(name), .expected = {}, .value = std::move(after)};
  update.expected.emplace();
  update.expected->value = std::move(before);
  return update;
}

// Over a log that the test drives. The repository exists.
class TransactionManagerTest : public ::testing::Test {
 protected:
  void Start(const TransactionManagerOptions& options = WithoutTail()) {
    world_ = std::make_unique<World>(mode_, std::nullopt, options);
    ASSERT_TRUE(world_->Open());
    world_->Run();
    world_->RunOnStrand([this] { log().Lead(); });
    Transaction create = Begin();
    ASSERT_TRUE(
        create.StageRepositoryCreate(kTestRepo, git::ObjectFormat::kSha1, "refs/heads/main"));
    Commit(std::move(create));
    CommitLog();
    answers_.clear();
  }

  ScriptedLog& log() { return mode_.log(); }
  TransactionManager& manager() { return world_->manager(); }
  Transaction Begin() { return manager().Begin({}).value(); }

  void Commit(Transaction transaction) {
    manager().Commit(std::move(transaction), [this](const Result<CommitOutcome>& outcome) {
      answers_.emplace_back(outcome ? "committed" : CodeName(outcome.error().code()));
      if (!outcome) {
        last_error_ = outcome.error();
      }
    });
    world_->Run();
  }
  void CommitLog() {
    world_->RunOnStrand([this] { log().Commit(log().uncommitted()); });
  }
  // A transaction that creates a reference, alone.
  void Create(const std::string& name) {
    Transaction create = Begin();
    ASSERT_TRUE(create.StageRef(Move(name, {}, ValueOf('A'))));
    Commit(std::move(create));
  }

  Transaction BeginWithTags(int count) {
    Transaction push = Begin();
    for (int i = 0; i < count; ++i) {
      EXPECT_TRUE(push.StageRef(Move("refs/tags/" + std::to_string(i), {}, ValueOf('A'))));
    }
    return push;
  }

  // Returns the answer to a read that waits for an entry with many changes. They are staged after
  // 9 seconds, and their write takes `writing`.
  std::string ReadDuringSlowApply(std::chrono::seconds writing) {
    Commit(BeginWithTags(300));
    world_->front().process().storage().Shut();
    CommitLog();
    std::string told = "nothing";
    manager().ReadSnapshot([&told](const Result<Snapshot>& snapshot) {
      told = snapshot ? "read" : snapshot.error().message();
    });
    world_->env().Advance(std::chrono::seconds(9));
    world_->disk.SetWriteGate([this, writing] {
      world_->env().Pass(writing);
      manager().RetryApply();  // As the node does in each round.
      return true;
    });
    world_->front().process().storage().Open();
    world_->Run();
    world_->disk.SetWriteGate(nullptr);
    return told;
  }

  // Its pack cannot be installed, and apply stalls.
  void PushForWhichThereIsNoSpace(int tags = 0) {
    Transaction push = BeginWithTags(tags);
    ASSERT_TRUE(push.StageRef(Move("refs/heads/a", {}, ValueOf('A'))));
    ASSERT_TRUE(push.StagePack(kTestRepo, world_->packs.NewInline("a")));
    world_->packs.FailNextInstall(Error(Code::kResourceExhausted, "no room"));
    Commit(std::move(push));
  }

  ScriptedMode mode_;
  std::unique_ptr<World> world_;
  std::vector<std::string> answers_;
  std::optional<Error> last_error_;
};

TEST_F(TransactionManagerTest, ASnapshotOlderThanTheWindowIsRefusedAndMayRetry) {
  Start({.window = {.bytes_max = 400, .tail_entries = 0}});
  Transaction old = Begin();
  const Lsn snapshot = old.snapshot().lsn();
  ASSERT_TRUE(old.StageRef(Move("refs/heads/old", {}, ValueOf('A'))));
  for (const char* name : {"refs/heads/a", "refs/heads/b", "refs/heads/c"}) {
    Create(name);
    CommitLog();
  }

  Commit(std::move(old));

  EXPECT_EQ(answers_.back(), "conflict");
  EXPECT_EQ(ConflictOf(*last_error_), nullptr);
  const SnapshotTooOld* too_old = SnapshotTooOldOf(*last_error_);
  ASSERT_NE(too_old, nullptr);
  EXPECT_EQ(too_old->snapshot, snapshot);
  EXPECT_GT(too_old->floor, snapshot);
  EXPECT_LE(manager().status().window_bytes, 400u);
  Create("refs/heads/old");
  CommitLog();
  EXPECT_EQ(answers_.back(), "committed");
}

TEST_F(TransactionManagerTest, WhoOnlyReadsIsNeverTooOldAndFindsNoBound) {
  Start({.window = {.bytes_max = 400, .tail_entries = 0}, .in_flight_max = 1});
  TransactionOptions options;
  options.isolation = Isolation::kSerializable;
  Transaction reader = manager().Begin(options).value();
  ASSERT_TRUE(reader.DeclareRefRead(kTestRepo, "refs/heads/a"));
  for (const char* name : {"refs/heads/a", "refs/heads/b", "refs/heads/c"}) {
    Create(name);
    CommitLog();
  }
  Create("refs/heads/d");  // In flight, and the only one that may be.
  answers_.clear();

  Commit(std::move(reader));
  CommitLog();

  EXPECT_EQ(answers_, (std::vector<std::string>{"committed", "committed"}));
}

TEST_F(TransactionManagerTest, TheWindowKeepsProposalsInFlightBeyondItsBound) {
  Start({.window = {.bytes_max = 100, .tail_entries = 0}});
  Create("refs/heads/a");
  Create("refs/heads/b");

  Create("refs/heads/a");

  EXPECT_EQ(answers_, (std::vector<std::string>{"conflict"}));
}

TEST_F(TransactionManagerTest, ASnapshotThatIsTooOldHoldsNoMemory) {
  Start({.window = {.age_max = std::chrono::minutes(1), .tail_entries = 4}});
  Transaction old = Begin();
  ASSERT_TRUE(old.StageRef(Move("refs/heads/old", {}, ValueOf('A'))));
  for (int i = 0; i < 10; ++i) {
    Create("refs/heads/b" + std::to_string(i));
  }
  CommitLog();
  ASSERT_GE(manager().status().window_keys, 10u);

  world_->env().Advance(std::chrono::minutes(2));
  ASSERT_TRUE(manager().SyncObjects());  // As the node does now and then.
  world_->Run();
  EXPECT_EQ(manager().status().window_keys, 0u);
  EXPECT_EQ(manager().status().window_bytes, 0u);
  Commit(std::move(old));

  ASSERT_NE(SnapshotTooOldOf(*last_error_), nullptr);
}

TEST_F(TransactionManagerTest, WhatDoesNotFitInFlightWaitsUntilSomeAreApplied) {
  Start({.in_flight_max = 2});
  for (const char* name : {"refs/heads/a", "refs/heads/b", "refs/heads/c", "refs/heads/d"}) {
    Create(name);
  }
  EXPECT_EQ(answers_, (std::vector<std::string>{}));
  EXPECT_EQ(manager().status().in_flight, 2u);

  Create("refs/heads/e");  // As many wait as may be in flight.
  EXPECT_EQ(answers_, (std::vector<std::string>{"resource_exhausted"}));

  CommitLog();
  CommitLog();
  Create("refs/heads/e");
  CommitLog();
  EXPECT_EQ(answers_, (std::vector<std::string>{"resource_exhausted", "committed", "committed",
                                                "committed", "committed", "committed"}));
}

TEST_F(TransactionManagerTest, WhatTheLogHasNoRoomForWaitsUntilSomeAreCommitted) {
  Start();
  world_->RunOnStrand([this] { log().LimitUncommitted(1); });
  for (const char* name : {"refs/heads/a", "refs/heads/b", "refs/heads/c"}) {
    Create(name);
  }
  EXPECT_EQ(answers_, (std::vector<std::string>{}));
  EXPECT_EQ(log().without_space(), 1) << "those who came later had it tried again";

  for (int i = 0; i < 3; ++i) {
    CommitLog();
  }
  EXPECT_EQ(answers_, (std::vector<std::string>{"committed", "committed", "committed"}));
}

TEST_F(TransactionManagerTest, WhoWaitsForRoomIsNotKeptByAFullDisk) {
  Start({.in_flight_max = 1});
  PushForWhichThereIsNoSpace();
  Create("refs/heads/b");

  CommitLog();
  EXPECT_EQ(answers_, (std::vector<std::string>{"committed", "resource_exhausted"}));

  manager().RetryApply();
  world_->Run();
  Create("refs/heads/b");
  CommitLog();
  EXPECT_EQ(answers_.back(), "committed");
}

TEST_F(TransactionManagerTest, ARepeatWaitsForItsFirstAttemptAlsoWithoutRoom) {
  Start({.in_flight_max = 1});
  for (int attempt = 0; attempt < 2; ++attempt) {
    TransactionOptions options;
    options.id = std::string(16, 'i');
    Transaction transaction = manager().Begin(options).value();
    ASSERT_TRUE(transaction.StageRef(Move("refs/heads/a", {}, ValueOf('A'))));
    Commit(std::move(transaction));
  }

  world_->RunOnStrand([this] { log().Depose(); });

  EXPECT_EQ(answers_, (std::vector<std::string>{"outcome_unknown", "outcome_unknown"}));
}

TEST_F(TransactionManagerTest, StopsBehindAFullDiskThoughNotEverythingWasCommitted) {
  Start();
  PushForWhichThereIsNoSpace();
  Create("refs/heads/b");
  world_->RunOnStrand([this] { log().Commit(1); });
  ASSERT_EQ(answers_, (std::vector<std::string>{"committed"}));

  bool stopped = false;
  manager().Stop([&stopped] { stopped = true; });
  world_->Run();

  EXPECT_TRUE(stopped);
  EXPECT_EQ(answers_, (std::vector<std::string>{"committed", "outcome_unknown"}));
}

TEST_F(TransactionManagerTest, ATransactionThatIsTooLargeIsRefused) {
  Start({.entry_bytes_max = 1000});
  Transaction large = Begin();
  ASSERT_TRUE(large.StageKey("key", std::nullopt, std::string(1000, 'x')));

  Commit(std::move(large));

  EXPECT_EQ(answers_, (std::vector<std::string>{"invalid_argument"}));
  EXPECT_EQ(manager().status().in_flight, 0u);
}

TEST_F(TransactionManagerTest, AConflictTellsEachReferenceItsOwn) {
  Start();
  Create("refs/heads/a");
  CommitLog();
  Transaction push = Begin();
  ASSERT_TRUE(push.StageRef(Move("refs/heads/b", {}, ValueOf('B'))));
  ASSERT_TRUE(push.StageRef(Move("refs/heads/a", ValueOf('X'), ValueOf('B'))));
  ASSERT_TRUE(push.StageRef(Move("refs/heads/a/b", {}, ValueOf('B'))));

  Commit(std::move(push));

  const Conflicts* conflicts = ConflictOf(*last_error_);
  ASSERT_NE(conflicts, nullptr);
  ASSERT_EQ(conflicts->refs.size(), 3u);
  EXPECT_FALSE(conflicts->refs[0]);
  EXPECT_EQ(conflicts->refs[1]->kind, Conflict::Kind::kValueChanged);
  EXPECT_EQ(conflicts->refs[1]->found, ValueOf('A'));
  EXPECT_EQ(conflicts->refs[2]->kind, Conflict::Kind::kNameConflict);
  EXPECT_EQ(conflicts->refs[2]->key,
            (ConflictKey{ConflictKey::Kind::kRef, kTestRepo, "refs/heads/a"}));
  EXPECT_EQ(conflicts->refs[2]->winner, std::nullopt);  // The snapshot has it.
  EXPECT_EQ(conflicts->all.size(), 2u);
}

// Both the loser of a race with an entry in flight and of one with an applied entry.
TEST_F(TransactionManagerTest, AConflictTellsWhichTransactionAndEntryWon) {
  Start();
  Transaction first = Begin();
  Transaction second = Begin();
  Transaction third = Begin();
  const TransactionId winner = first.id();
  for (Transaction* racer : {&first, &second, &third}) {
    ASSERT_TRUE(racer->StageRef(Move("refs/heads/a", {}, ValueOf('A'))));
  }
  const Lsn lsn = first.snapshot().lsn().Next();
  const auto expect_told = [&] {
    const Conflicts* conflicts = ConflictOf(*last_error_);
    ASSERT_NE(conflicts, nullptr);
    EXPECT_EQ(conflicts->all[0].winner, (Conflict::Winner{.lsn = lsn, .transaction = winner}));
    EXPECT_NE(last_error_->message().find(winner.ToHex()), std::string::npos);
  };

  Commit(std::move(first));
  Commit(std::move(second));
  expect_told();
  CommitLog();
  Commit(std::move(third));
  expect_told();

  EXPECT_EQ(answers_, (std::vector<std::string>{"conflict", "committed", "conflict"}));
}

TEST_F(TransactionManagerTest, ACommitThatWaitsForTheTermFenceCanBeCancelled) {
  Start();
  world_->RunOnStrand([this] { log().Depose(); });
  std::vector<std::string> told;
  const auto commit = [&](const std::string& name) {
    Transaction create = Begin();
    EXPECT_TRUE(create.StageRef(Move(name, {}, ValueOf('A'))));
    auto pack = world_->packs.NewSideStored(name);
    EXPECT_TRUE(pack->Persist());
    EXPECT_TRUE(create.StagePack(kTestRepo, std::move(pack)));
    return manager().Commit(std::move(create), [&told, name](const Result<CommitOutcome>& outcome) {
      told.push_back(name + (outcome ? " committed" : ": " + outcome.error().message()));
    });
  };
  world_->PostOnStrand([this] { log().Lead(); });
  auto first = commit("refs/heads/a");
  auto second = commit("refs/heads/b");
  for (int task = 0; task < 3; ++task) {
    ASSERT_TRUE(world_->RunOne());  // It leads, its no-op is not applied, and both wait.
  }
  ASSERT_TRUE(told.empty());

  first.Cancel();
  world_->Run();
  CommitLog();
  first.GiveUp();  // Both have been answered.
  second.GiveUp();
  world_->Run();

  EXPECT_EQ(told, (std::vector<std::string>{
                      "refs/heads/a: cancelled before it was admitted; nothing was done",
                      "refs/heads/b committed"}));
  EXPECT_FALSE(world_->packs.IsPersisted("refs/heads/a"));
  EXPECT_TRUE(world_->packs.IsInstalled("refs/heads/b"));
}

class ManyNamesTest : public TransactionManagerTest, public ::testing::WithParamInterface<int> {};

TEST_P(ManyNamesTest, AFewNamesInTheWayAreCountedManyAreNot) {
  Start();
  const int names = GetParam();
  const auto name = [](int i) { return "refs/heads/x/" + std::to_string(i); };
  Transaction create = Begin();
  for (int i = 0; i < names; ++i) {
    ASSERT_TRUE(create.StageRef(Move(name(i), {}, ValueOf('A'))));
  }
  Commit(std::move(create));
  CommitLog();
  Transaction erase = Begin();
  for (int i = 0; i < names; ++i) {
    ASSERT_TRUE(erase.StageRef(Move(name(i), ValueOf('A'), {})));
  }
  Transaction take = Begin();
  ASSERT_TRUE(take.StageRef(Move("refs/heads/x", {}, ValueOf('B'))));
  Commit(std::move(erase));
  Commit(std::move(take));
  CommitLog();

  // Beyond 64 the answer is "in the way", wrong but safe; a new snapshot tells it right.
  EXPECT_EQ(answers_[1], names <= 64 ? "committed" : "conflict");
  if (names > 64) {
    Create("refs/heads/x");
    CommitLog();
    EXPECT_EQ(answers_.back(), "committed");
  }
}

TEST_P(ManyNamesTest, ANameIsFreeIfTheTransactionItselfErasesAllBelowIt) {
  Start();
  const int names = GetParam();
  const auto name = [](int i) { return "refs/heads/x/" + std::to_string(i); };
  Transaction create = Begin();
  for (int i = 0; i < names; ++i) {
    ASSERT_TRUE(create.StageRef(Move(name(i), {}, ValueOf('A'))));
  }
  ASSERT_TRUE(create.StageRef(Move("refs/heads/x1", {}, ValueOf('A'))));
  Commit(std::move(create));
  CommitLog();

  const auto take_all_but = [&](int left) {
    Transaction take = Begin();
    ASSERT_TRUE(take.StageRef(Move("refs/heads/x", {}, ValueOf('B'))));
    ASSERT_TRUE(take.StageRef(Move("refs/heads/x1", ValueOf('A'), {})));
    ASSERT_TRUE(take.StageRef(Move("refs/heads/x/none", {}, {})));  // Erases nothing.
    for (int i = 0; i < names; ++i) {
      if (i != left) {
        ASSERT_TRUE(take.StageRef(Move(name(i), ValueOf('A'), {})));
      }
    }
    Commit(std::move(take));
    CommitLog();
  };
  take_all_but(names - 1);
  take_all_but(0);
  take_all_but(-1);

  EXPECT_EQ(answers_, (std::vector<std::string>{"committed", "conflict", "conflict", "committed"}));
}

INSTANTIATE_TEST_SUITE_P(Names, ManyNamesTest, ::testing::Values(1, 64, 65, 200));

TEST_F(TransactionManagerTest, SyncedObjectsLetTheLogGo) {
  Start({.log_bytes_kept = 0});
  for (int i = 0; i < 5; ++i) {
    Create("refs/heads/b" + std::to_string(i));
  }
  CommitLog();
  EXPECT_EQ(log().compacted(), Lsn{0});

  ASSERT_TRUE(manager().SyncObjects());
  world_->Run();

  const Lsn applied = manager().status().applied;
  EXPECT_EQ(log().applied(), applied);
  EXPECT_EQ(manager().status().objects_durable, applied);
  EXPECT_EQ(log().compacted(), applied);
}

// The repack removes packs that a start would otherwise install again.
TEST_F(TransactionManagerTest, TheRecordThatARepackReliesOnSurvivesAPowerCut) {
  Start({.log_bytes_kept = 0});
  Create("refs/heads/main");
  CommitLog();
  ASSERT_TRUE(manager().SyncObjects());
  const Lsn applied = manager().status().applied;
  ASSERT_EQ(manager().SyncObjectsDurable().value(), applied);

  world_->Crash(/*keep_unsynced=*/0);

  EXPECT_EQ(internal::ReadObjectsDurable(kTestStorageId, world_->disk).value(), applied);
}

TEST_F(TransactionManagerTest, ASyncCallsNoPartOfAPackDurable) {
  Start({.log_bytes_kept = 0});
  Create("refs/heads/main");
  CommitLog();
  const auto before = manager().status();
  world_->packs.SetFlushed(before.applied.Next());  // That entry is being applied.

  ASSERT_TRUE(manager().SyncObjects());

  EXPECT_EQ(manager().status().objects_durable, before.objects_durable);
}

TEST_F(TransactionManagerTest, NothingIsDurableThatIsNotApplied) {
  Start();

  ASSERT_TRUE(manager().ObjectsDurable(Lsn{1'000'000}));

  EXPECT_EQ(manager().status().objects_durable, manager().status().applied);
}

TEST_F(TransactionManagerTest, WaitersLearnWhenThisReplicaAcceptsTransactions) {
  Start();
  world_->RunOnStrand([this] { log().Depose(); });
  std::vector<std::string> told;
  const auto wait = [this, &told] {
    manager().WaitWritable([&told](const Status& status) {
      told.emplace_back(status ? "writable" : CodeName(status.error().code()));
    });
    world_->Run();
  };
  wait();
  EXPECT_TRUE(told.empty());

  world_->RunOnStrand([this] { log().Lead(); });
  wait();
  world_->Stop();

  EXPECT_EQ(told, (std::vector<std::string>{"writable", "writable"}));
}

TEST_F(TransactionManagerTest, AReadWaitsForWhatIsCommittedAndEndsWithTheManager) {
  Start();
  std::vector<std::string> told;
  const auto read = [this, &told] {
    manager().ReadSnapshot([&told](const Result<Snapshot>& snapshot) {
      told.emplace_back(snapshot ? "read" : CodeName(snapshot.error().code()));
    });
  };
  read();
  world_->Run();
  world_->RunOnStrand([this] { log().Depose(); });
  read();
  world_->Run();
  world_->RunOnStrand([this] { log().Lead(); });
  manager().Stop([] {});
  read();
  world_->Run();

  EXPECT_EQ(told, (std::vector<std::string>{"read", "not_leader", "unavailable"}));
}

TEST_F(TransactionManagerTest, AReadBehindAFullDiskIsRefusedAfterAWhile) {
  Start();
  PushForWhichThereIsNoSpace(/*tags=*/300);  // Staging them again is no progress.
  CommitLog();
  world_->packs.SetDiskFull(true);
  std::vector<std::string> told;
  const auto read = [this, &told] {
    manager().ReadSnapshot([&told](const Result<Snapshot>& snapshot) {
      told.emplace_back(snapshot ? "read" : snapshot.error().message());
    });
    world_->Run();
  };
  const auto after = [this](std::chrono::seconds time) {
    world_->env().Advance(time);
    manager().RetryApply();  // As the node does in each round.
    world_->Run();
  };
  const std::string refused = "the newest changes cannot be read yet: the disk is full";

  read();
  after(std::chrono::seconds(9));
  EXPECT_TRUE(told.empty());
  after(std::chrono::seconds(1));
  EXPECT_EQ(told, (std::vector<std::string>{refused}));
  read();  // At once.
  EXPECT_EQ(told, (std::vector<std::string>{refused, refused}));

  world_->packs.SetDiskFull(false);
  after(std::chrono::seconds(1));
  read();
  EXPECT_EQ(told.back(), "read");
}

TEST_F(TransactionManagerTest, AReadOfEntriesThatNeverArriveIsRefused) {
  Start();
  log().Lag();
  std::string told = "nothing";
  manager().ReadSnapshot([&told](const Result<Snapshot>& snapshot) {
    told = snapshot ? "read" : snapshot.error().message();
  });
  world_->Run();
  for (const char* expected : {"nothing", "the newest changes have not reached this node"}) {
    world_->env().Advance(std::chrono::seconds(40));
    manager().RetryApply();
    world_->Run();
    EXPECT_EQ(told, expected);
  }
}

TEST_F(TransactionManagerTest, OnlyReadsOfMissingEntriesFailIfNoneIsExpected) {
  Start();
  Transaction transaction = Begin();
  ASSERT_TRUE(transaction.StageKey("key", std::nullopt, "value"));
  Commit(std::move(transaction));
  world_->front().process().storage().Shut();
  CommitLog();
  std::string of_committed = "waits";
  std::string of_missing = "waits";
  const auto read = [this](std::string& answer) {
    manager().ReadSnapshot([&answer](const Result<Snapshot>& snapshot) {
      answer = snapshot ? "read" : snapshot.error().message();
    });
    world_->Run();
  };
  read(of_committed);
  log().Lag();
  read(of_missing);

  manager().ExpectNoEntries();
  world_->Run();
  EXPECT_EQ(of_missing, "the replica on this node is behind; try again");
  EXPECT_EQ(of_committed, "waits");
  world_->front().process().storage().Open();
  world_->Run();
  EXPECT_EQ(of_committed, "read");
}

TEST_F(TransactionManagerTest, AReadWaitsLongerForALargeEntryThanForADeadDisk) {
  Start();
  Transaction large = Begin();
  ASSERT_TRUE(large.StageKey("key", std::nullopt, std::string(1 << 20, 'x')));  // Worth 4 s.
  Commit(std::move(large));
  world_->front().process().storage().Shut();
  CommitLog();
  std::string told = "nothing";
  manager().ReadSnapshot([&told](const Result<Snapshot>& snapshot) {
    told = snapshot ? "read" : snapshot.error().message();
  });
  const auto after = [this](std::chrono::seconds time) {
    world_->env().Advance(time);
    manager().RetryApply();  // As the node does in each round.
    world_->Run();
  };

  after(std::chrono::seconds(13));
  EXPECT_EQ(told, "nothing");
  after(std::chrono::seconds(1));
  EXPECT_EQ(told, "the newest changes cannot be read yet: the disk does not answer");
}

TEST_F(TransactionManagerTest, AReadWaitsWhileASlowApplyAdvances) {
  Start();
  EXPECT_EQ(ReadDuringSlowApply(std::chrono::seconds(9)), "read");
}

TEST_F(TransactionManagerTest, AReadIsRefusedWhenASlowApplyStopsAdvancing) {
  Start();
  EXPECT_EQ(ReadDuringSlowApply(std::chrono::seconds(10)),
            "the newest changes cannot be read yet: the disk does not answer");
}

TEST_F(TransactionManagerTest, NobodyWaitsForATermFenceBehindAFullDisk) {
  Start();
  PushForWhichThereIsNoSpace();
  CommitLog();
  world_->RunOnStrand([this] { log().Depose(); });
  std::string told;

  manager().WaitWritable(
      [&told](const Status& status) { told = status ? "writable" : status.error().message(); });
  world_->Run();

  EXPECT_EQ(told, "the disk is full");
}

TEST_F(TransactionManagerTest, AFencedReplicaHandsOverToTheOthers) {
  Start();
  EXPECT_FALSE(log().resigned());

  world_->RunOnStrand([this] { log().Depose(); });
  world_->RunOnStrand([this] { log().Replace("no record"); });

  EXPECT_TRUE(manager().status().fenced);
  EXPECT_TRUE(log().resigned());
}

TEST_F(TransactionManagerTest, WhatWaitsForTheTermFenceIsRefusedWhenThePartitionCloses) {
  Start();
  Transaction waits = Begin();
  ASSERT_TRUE(waits.StageRef(Move("refs/heads/a", {}, ValueOf('A'))));
  world_->RunOnStrand([this] { log().Depose(); });
  std::vector<std::string> told;

  // All of it on the strand before the new leader's no-op can be applied.
  world_->RunOnStrand([&] {
    log().Lead();
    manager().Commit(std::move(waits), [&told](const Result<CommitOutcome>& outcome) {
      told.emplace_back(outcome ? "committed" : CodeName(outcome.error().code()));
    });
    manager().Stop([&told] { told.emplace_back("stopped"); });
  });

  EXPECT_EQ(told, (std::vector<std::string>{"unavailable", "stopped"}));
  EXPECT_EQ(log().uncommitted(), 0u);
}

TEST_F(TransactionManagerTest, APartitionThatCannotBeOpenedSaysSoAndCloses) {
  const std::unique_ptr<LogMode> local = NewLocalMode();
  World world(*local, std::nullopt);
  kv::WriteBatch nonsense;
  nonsense.Put(kv::Family::kState, internal::AppliedKey(World::kStorageId), "?");
  ASSERT_TRUE(world.disk.Write(std::move(nonsense), {.sync = true}));

  const Status opened = world.Open();

  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code(), Code::kCorruption);
  EXPECT_EQ(world.manager().Begin({}).error().code(), Code::kCorruption);
  EXPECT_EQ(world.manager().LocalSnapshot().error().code(), Code::kCorruption);
  world.Stop();  // It stops, or this aborts.
}

TEST_F(TransactionManagerTest, ATransactionMayOutliveItsManager) {
  Start();
  Transaction open = Begin();

  world_->Stop();

  EXPECT_EQ(open.snapshot().FindRepository(kTestRepo).value()->id, kTestRepo);
}

TEST_F(TransactionManagerTest, CountsWhatWasAppendedAndNotWhatWasRefused) {
  Start();
  std::vector<std::size_t>& appended = world_->front().appended;
  appended.clear();

  Create("refs/heads/a");
  Create("refs/heads/a");  // A conflict.
  log().LimitUncommitted(1);
  Create("refs/heads/b");
  ASSERT_EQ(log().without_space(), 1);

  EXPECT_EQ(appended.size(), 1u);
  CommitLog();
  EXPECT_EQ(appended.size(), 2u);
  CommitLog();
  const std::vector<consensus::Entry>& entries = log().delivered();
  EXPECT_EQ(appended, (std::vector{entries[entries.size() - 2].data.size(),
                                   entries[entries.size() - 1].data.size()}));
}

TEST_F(TransactionManagerTest, ReadyOnceTheNoOpIsApplied) {
  Start();
  const auto ready = [this] { return world_->logger.Count("partition ready"); };
  EXPECT_EQ(ready(), 1);

  world_->RunOnStrand([&] {
    log().Lead();
    EXPECT_EQ(ready(), 1);
  });
  EXPECT_EQ(ready(), 2);
  Create("refs/heads/a");
  CommitLog();
  EXPECT_EQ(ready(), 2);

  world_->RunOnStrand([&] {
    log().Lead();
    log().Depose();
  });
  EXPECT_EQ(ready(), 2);
}

TEST_F(TransactionManagerTest, MembersChangeWithLeadersAndConfigurations) {
  const std::vector<ReplicaId> one = {ReplicaId{1}};
  const std::vector<ReplicaId> two = {ReplicaId{1}, ReplicaId{2}};
  Start();
  EXPECT_EQ(manager().members().leader, ReplicaId{});

  world_->RunOnStrand([&] {
    log().SetMembers(ReplicaId{1}, one);
    log().Lead();
  });
  EXPECT_EQ(manager().members().leader, ReplicaId{1});
  EXPECT_EQ(manager().members().voters, one);

  world_->RunOnStrand([&] { log().Reconfigure(two); });
  EXPECT_EQ(manager().members().voters, two);

  world_->RunOnStrand([&] {
    log().SetMembers(ReplicaId{2}, two);
    log().Depose();
  });
  EXPECT_EQ(manager().members().leader, ReplicaId{2});
}

TEST_F(TransactionManagerTest, OutcomesAndLatenciesAreCounted) {
  Start();
  Create("refs/heads/a");
  Create("refs/heads/a");
  CommitLog();

  const env::FakeMetrics& metrics = world_->metrics;
  EXPECT_EQ(metrics.Value("quorate_transactions_total", {{"outcome", "committed"}}), 2);
  EXPECT_EQ(metrics.Value("quorate_transactions_total", {{"outcome", "conflict"}}), 1);
  EXPECT_EQ(metrics.Observations("quorate_transaction_verify_seconds"), 2);
  EXPECT_EQ(metrics.Observations("quorate_transaction_commit_seconds"), 2);
  EXPECT_GE(metrics.Observations("quorate_transaction_apply_seconds"), 2);
  EXPECT_EQ(metrics.Value("quorate_transaction_window_keys"), 0);
}

TEST_F(TransactionManagerTest, TheTailOfTheWindowIsReadFromTheLogAtOpen) {
  const std::unique_ptr<LogMode> local = NewLocalMode();
  World world(*local, std::nullopt, {.window = {.tail_entries = 5}});
  ASSERT_TRUE(world.Open());
  world.Run();
  for (int i = 0; i < 8; ++i) {
    Transaction staged = world.manager().Begin({}).value();
    ASSERT_TRUE(staged.StageKey("key" + std::to_string(i), std::nullopt, "value"));
    world.manager().Commit(std::move(staged),
                           [](const Result<CommitOutcome>& outcome) { EXPECT_TRUE(outcome); });
    world.Run();
  }
  const TransactionManager::ManagerStatus before = world.manager().status();
  ASSERT_EQ(before.window_keys, 5u);

  world.Crash(world.disk.unsynced());
  ASSERT_TRUE(world.Open());
  world.Run();
  Transaction next = world.manager().Begin({}).value();  // The window is told of with a commit.
  world.manager().Commit(std::move(next), [](const Result<CommitOutcome>&) {});
  world.Run();

  // The no-op of this start is one of the last five entries now.
  EXPECT_EQ(world.manager().status().window_keys, before.window_keys - 1);
  EXPECT_EQ(world.manager().status().window_bytes, before.window_bytes / 5 * 4);
}

TEST_F(TransactionManagerTest, PacksBesideTheLogAreNamedAtOpen) {
  const std::unique_ptr<LogMode> local = NewLocalMode();
  World world(*local, std::nullopt);
  ASSERT_TRUE(world.Open());
  world.Run();
  const auto push = [&world](std::string bytes, bool create) {
    Transaction staged = world.manager().Begin({}).value();
    if (create) {
      ASSERT_TRUE(
          staged.StageRepositoryCreate(kTestRepo, git::ObjectFormat::kSha1, "refs/heads/main"));
    }
    auto pack = world.packs.NewSideStored(std::move(bytes));
    ASSERT_TRUE(pack->Persist());
    ASSERT_TRUE(staged.StagePack(kTestRepo, std::move(pack)));
    world.manager().Commit(std::move(staged),
                           [](const Result<CommitOutcome>& outcome) { EXPECT_TRUE(outcome); });
    world.Run();
  };
  push("synced", true);
  ASSERT_TRUE(world.manager().SyncObjects());
  world.Run();
  push("not synced", false);

  world.Crash(world.disk.unsynced());
  ASSERT_TRUE(world.Open());

  ASSERT_EQ(world.packs.kept().size(), 2U);  // The leader's own entries named them, too.
  EXPECT_EQ(world.packs.kept()[1].digest, Sha256("not synced"));
  EXPECT_EQ(world.named_beside_the_log, std::vector{world.packs.kept()[1]});
  EXPECT_TRUE(world.packs.IsInstalled("not synced"));
}

TEST_F(TransactionManagerTest, PacksThatThisProcessInstalledAreNotInstalledAgain) {
  const std::unique_ptr<LogMode> local = NewLocalMode();
  World world(*local, std::nullopt);
  ASSERT_TRUE(world.Open());
  world.Run();
  Transaction push = world.manager().Begin({}).value();
  ASSERT_TRUE(push.StageRepositoryCreate(kTestRepo, git::ObjectFormat::kSha1, "refs/heads/main"));
  ASSERT_TRUE(push.StagePack(kTestRepo, world.packs.NewInline("pack")));
  world.manager().Commit(std::move(push), [](const Result<CommitOutcome>&) {});
  world.Run();
  const Lsn applied = world.manager().status().applied;
  world.Stop();
  world.packs.TakeEvents();

  world.front().objects_installed = applied;
  ASSERT_TRUE(world.Open());
  EXPECT_EQ(world.packs.TakeEvents(), std::vector<std::string>{});
  EXPECT_LT(world.manager().status().objects_durable, applied) << "no sync has covered them";
  world.Run();
  world.Stop();

  world.front().objects_installed = {};
  ASSERT_TRUE(world.Open());
  EXPECT_NE(world.packs.TakeEvents(), std::vector<std::string>{});
}

TEST(CurrentLsnTest, IsWhatIsAppliedUnlessMoreIsCommitted) {
  const std::unique_ptr<LogMode> mode = NewLocalMode();
  World world(*mode, std::nullopt);
  ASSERT_TRUE(world.Open());
  const std::optional<Lsn> before = world.manager().CurrentLsn();
  EXPECT_EQ(before, world.manager().status().applied);

  Transaction set = world.manager().Begin({}).value();
  ASSERT_TRUE(set.StageKey("key", {}, "value"));
  bool committed = false;
  world.manager().Commit(std::move(set), [&](const Result<CommitOutcome>&) { committed = true; });
  while (!committed && world.RunOne()) {
    EXPECT_TRUE(committed || world.manager().CurrentLsn() == before);
  }
  EXPECT_EQ(world.manager().CurrentLsn(), std::nullopt);
  world.Run();

  EXPECT_GT(world.manager().CurrentLsn(), before);
  EXPECT_EQ(world.manager().CurrentLsn(), world.manager().status().applied);
}

// Then only the leader can tell.
TEST_F(TransactionManagerTest, NothingIsKnownToBeCurrentWhileOthersCouldCommit) {
  Start();

  EXPECT_EQ(manager().CurrentLsn(), std::nullopt);
}

}  // namespace
}  // namespace quorate::txn
