// Objects that no reference needs leave a repository.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/fault_point.h"
#include "cluster/common/versions.h"
#include "cluster/housekeeping/upkeep_due.h"
#include "cluster/testing/world.h"
#include "env/posix/child.h"
#include "env/testing/temporary_folder.h"
#include "git/testing/pack_builder.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

using std::chrono::days;
using std::chrono::hours;

// Throws instead of starting `git` for one partition.
class ThrowingLauncher final : public env::ChildLauncher {
 public:
  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
    if (options.directory.contains("/partitions/" + std::to_string(bad) + "/")) {
      throw std::length_error("odd content");
    }
    return real_.Launch(options);
  }
  std::atomic<std::uint64_t> bad = UINT64_MAX;

 private:
  env::PosixChildLauncher real_;
};

class PruneTest : public ::testing::Test {
 protected:
  PruneTest() {
    world_.launcher = &launcher_;
    world_.options.sync_interval = std::chrono::milliseconds(300);
  }

  using Pack = std::unique_ptr<objects::QuarantinedPack>;

  static Result<Pack> Receive(Repository& repository, const git::SmallPush& push) {
    const auto receiver = repository.objects().NewReceiver();
    QUORATE_TRY(receiver->Write(push.pack));
    return receiver->Finish();
  }
  // A push that is ready to be committed. Without `to` it deletes the reference.
  static Result<txn::Transaction> Prepare(Repository& repository, const std::string& reference,
                                          std::optional<git::ObjectId> to, Pack pack = nullptr) {
    QUORATE_TRY(World::Read(repository, "k"));  // It begins with what is committed.
    txn::TransactionOptions options;
    options.isolation = txn::Isolation::kSerializable;
    txn::Transaction transaction = QUORATE_TRY(repository.transactions().Begin(std::move(options)));
    QUORATE_TRY(transaction.DeclareObjectsRead());
    txn::RefUpdate update{.repository = repository.id(),
                          .name = reference,
                          .expected = std::nullopt,
                          .value = std::nullopt};
    if (to) {
      update.value = txn::RefValue{.id = *to, .peeled = std::nullopt, .symref = ""};
    }
    if (pack != nullptr) {
      QUORATE_TRY(pack->Persist());
      QUORATE_TRY(transaction.StagePack(repository.id(), std::move(pack)));
    }
    QUORATE_TRY(transaction.StageRef(std::move(update)));
    return transaction;
  }
  static Code Commit(Repository& repository, Result<txn::Transaction> transaction) {
    if (!transaction) {
      return transaction.error().code();
    }
    auto [done, result] = World::Promise<Result<txn::CommitOutcome>>();
    repository.transactions().Commit(*std::move(transaction), std::move(done));
    const Result<txn::CommitOutcome> outcome = result.get();
    return outcome ? kCommitted : outcome.error().code();
  }
  // A repository whose only branch came with `push`, and was deleted.
  std::shared_ptr<Repository> CreateWithLeftover(const git::SmallPush& push,
                                                 const std::string& name = "quiet") {
    std::shared_ptr<Repository> repository = world_.Create(name).value();
    Pack pack = Receive(*repository, push).value();
    EXPECT_EQ(Commit(*repository, Prepare(*repository, kMain, push.commit, std::move(pack))),
              kCommitted);
    EXPECT_EQ(Commit(*repository, Prepare(*repository, kMain, std::nullopt)), kCommitted);
    return repository;
  }

  // The branch comes and goes on this day.
  git::SmallPush Abandon(Repository& repository, int day) {
    world_.PassTo(days(day));
    return Abandon(repository);
  }
  git::SmallPush Abandon(Repository& repository) {
    git::SmallPush push = git::MakeSmallPush(git::ObjectFormat::kSha1, std::to_string(++pushes_));
    EXPECT_EQ(Commit(repository,
                     Prepare(repository, kMain, push.commit, Receive(repository, push).value())),
              kCommitted);
    EXPECT_EQ(Commit(repository, Prepare(repository, kMain, std::nullopt)), kCommitted);
    return push;
  }
  PruneDue FindDue(Repository& repository) {
    return FindPruneDue(txn::AwaitSnapshot(repository.transactions()).value(), days(10),
                        world_.node->metadata().running_time, world_.wall)
        .value();
  }
  // As Housekeeping does it on this day. False: no pruning is due.
  bool PruneIfDue(Repository& repository, int day) {
    world_.PassTo(days(day) + hours(2) + std::chrono::minutes(++pushes_));
    RunningTime& time = world_.node->metadata().running_time;
    EXPECT_TRUE(time.Flush());
    const PruneDue due = FindDue(repository);
    EXPECT_TRUE(due.needs_stamp ? StampChanges(repository.transactions(), time) : Ok());
    if (!due.late) {
      return false;
    }
    const PruneRecord::Run run =
        PlanPruning(repository.transactions().LocalSnapshot().value(), days(10), time, world_.wall)
            .value();
    EXPECT_TRUE(repository.Prune({.grace = days(10), .last_old = run.done}));
    EXPECT_TRUE(RecordPruning(repository.transactions(), time, run));
    return true;
  }
  std::uint64_t CountPruned(Repository& repository) {
    return world_.node->maintenance().Prune(repository, {.grace = days(10)}).value().objects;
  }
  void RestartAfter(days time) {
    world_.PassTo(time);
    world_.Close();
    ASSERT_TRUE(world_.Open());
  }
  // The first of these days after whose pruning the push is gone, or -1.
  int FindDayOfRemoval(Repository& repository, const git::SmallPush& push, int first, int last) {
    for (int day = first; day <= last; ++day) {
      if (PruneIfDue(repository, day) && !repository.objects().Contains(push.blob).value()) {
        return day;
      }
    }
    return -1;
  }
  // Without the node's own rounds.
  std::shared_ptr<Repository> OpenAndCreate() {
    world_.options.sync_interval = std::chrono::hours(1);
    EXPECT_TRUE(world_.Open());
    return world_.Create("a").value();
  }

  std::shared_ptr<Repository> CreateAfterOpening(const git::SmallPush& leftover) {
    OpenAndCreate();
    return CreateWithLeftover(leftover);
  }

  bool WaitForLog(const std::string& text) const {
    for (int i = 0; i < 1200 && world_.logger.Count(text) == 0; ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
    return world_.logger.Count(text) > 0;
  }

  static constexpr Code kCommitted = Code::kAlreadyExists;  // No transaction here fails with it.
  static constexpr const char* kMain = "refs/heads/main";
  const git::SmallPush left_ = git::MakeSmallPush(git::ObjectFormat::kSha1, "given up");
  const env::TemporaryFolder folder_;
  int pushes_ = 0;
  ThrowingLauncher launcher_;
  World world_{folder_.path() + "/data", LogMode::kRaft};
};

TEST_F(PruneTest, WhatNobodyUsesIsPrunedToo) {
  ASSERT_TRUE(world_.Open());
  {
    const std::shared_ptr<Repository> repository = CreateWithLeftover(left_);
    ASSERT_EQ(CountPruned(*repository), 0U);  // It stamps the changes.
  }
  RestartAfter(days(11));

  EXPECT_TRUE(WaitForLog("objects removed"));
  const std::shared_ptr<Repository> repository = world_.Find("quiet").value();
  ASSERT_TRUE(World::Read(*repository, "any"));  // The event is logged before the entry is applied.
  EXPECT_FALSE(repository->objects().Contains(left_.blob).value());
}

TEST_F(PruneTest, ARepackThatGainsLittleWaitsForTheSweep) {
  ASSERT_TRUE(world_.Open());
  {
    const std::shared_ptr<Repository> repository = world_.Create("a").value();
    std::string numbers;
    for (int i = 0; i < 20'000; ++i) {
      numbers += std::to_string(i);
    }
    for (const std::string& text : {numbers, std::string("a"), std::string("b")}) {
      const git::SmallPush push = git::MakeSmallPush(git::ObjectFormat::kSha1, text);
      Pack pack = Receive(*repository, push).value();
      ASSERT_EQ(Commit(*repository, Prepare(*repository, kMain, push.commit, std::move(pack))),
                kCommitted);
      ASSERT_TRUE(World::Read(*repository, "k") && repository->objects().Flush());
    }
    EXPECT_FALSE(WaitForLog("packs joined"));
  }
  world_.Close();
  world_.clock.ahead = std::chrono::hours(2);
  ASSERT_TRUE(world_.Open());

  EXPECT_TRUE(WaitForLog("packs joined"));
}

TEST_F(PruneTest, IsDueOnceForEachChangeThatBecomesOld) {
  const std::shared_ptr<Repository> repository = OpenAndCreate();
  const git::SmallPush first = Abandon(*repository, 0);
  EXPECT_FALSE(FindDue(*repository).any()) << "more changes may follow";
  EXPECT_FALSE(PruneIfDue(*repository, 0));
  const git::SmallPush second = Abandon(*repository, 5);
  EXPECT_FALSE(PruneIfDue(*repository, 5));
  EXPECT_FALSE(PruneIfDue(*repository, 9));
  EXPECT_EQ(FindDayOfRemoval(*repository, first, 10, 10), 10);
  EXPECT_FALSE(PruneIfDue(*repository, 14));
  EXPECT_EQ(FindDayOfRemoval(*repository, second, 15, 15), 15);
  EXPECT_FALSE(PruneIfDue(*repository, 400));
}

TEST_F(PruneTest, ARepositoryThatBeganWithASettingIsPrunedWhileItIsUsed) {
  const std::shared_ptr<Repository> repository = OpenAndCreate();
  txn::Transaction setting = repository->transactions().Begin({}).value();
  ASSERT_TRUE(
      setting.StageConfig(repository->id(), "receive.denydeletes", std::nullopt, {"false"}));
  ASSERT_EQ(Commit(*repository, std::move(setting)), kCommitted);
  const git::SmallPush first = Abandon(*repository, 0);
  EXPECT_FALSE(PruneIfDue(*repository, 0));
  Abandon(*repository, 7);
  EXPECT_EQ(FindDayOfRemoval(*repository, first, 8, 13), 10);
}

TEST_F(PruneTest, TheTimeInAChangeMakesItNeitherOlderNorYounger) {
  const std::shared_ptr<Repository> repository = OpenAndCreate();
  int day = 0;
  for (const days error : {days(365), days(-365)}) {
    world_.clock.ahead = days(day) + error;
    const git::SmallPush push = Abandon(*repository);
    EXPECT_EQ(FindDayOfRemoval(*repository, push, day, day + 30), day + 10) << error.count();
    day += 20;
    EXPECT_FALSE(PruneIfDue(*repository, day));
  }
}

TEST_F(PruneTest, NeitherAStartUnderAWrongClockNorAStopMakesAChangeOld) {
  ASSERT_EQ(CountPruned(*CreateAfterOpening(left_)), 0U);
  for (const days stopped : {days(20), days(40)}) {
    world_.Close();
    world_.clock.ahead = world_.clock.passed = stopped;
    ASSERT_TRUE(world_.Open());
    world_.CountRunningTime();
    EXPECT_FALSE(FindDue(*world_.Find("quiet").value()).any());
    EXPECT_EQ(CountPruned(*world_.Find("quiet").value()), 0U);
  }
  world_.PassTo(days(49));
  EXPECT_EQ(CountPruned(*world_.Find("quiet").value()), 0U);
  world_.PassTo(days(51));
  EXPECT_EQ(CountPruned(*world_.Find("quiet").value()), 3U);
}

TEST_F(PruneTest, NothingIsOldBeforeItsClusterVersion) {
  world_.options.version = kVersionOfRunningTime - 1;
  const std::shared_ptr<Repository> repository = CreateAfterOpening(left_);
  EXPECT_TRUE(
      world_.node->maintenance().Prune(*repository, {.grace = days(10)}).value().waits_for_version);
  world_.PassTo(days(30));
  EXPECT_FALSE(FindDue(*repository).any());
  EXPECT_EQ(CountPruned(*repository), 0U);
  EXPECT_EQ(World::Read(*repository, "prune/last").value(), std::nullopt);
  EXPECT_EQ(world_.node->maintenance().Prune(*repository, {}).value().objects, 3U);
}

TEST_F(PruneTest, StampsOfAnotherEpochAndTimesOfAnEarlierReleaseAreNoEvidence) {
  const std::shared_ptr<Repository> repository = CreateAfterOpening(left_);
  const std::string lsn =
      std::to_string(txn::AwaitSnapshot(repository->transactions())->lsn().value);
  int day = 0;
  for (const std::string& record : {"17 0 epoch other 0 " + lsn + " 1", "17 0 " + lsn + " 1 0"}) {
    txn::Transaction transaction = repository->transactions().Begin({}).value();
    ASSERT_TRUE(transaction.StageKey("prune/last", std::nullopt, record));
    ASSERT_EQ(Commit(*repository, std::move(transaction)), kCommitted);
    world_.PassTo(days(day += 20));
    EXPECT_TRUE(FindDue(*repository).needs_stamp);
    EXPECT_EQ(CountPruned(*repository), 0U) << record;
  }
}

TEST(PruneRecordTest, ThinsItsStampsEvenlyAndMakesNoEntryOlder) {
  PruneRecord record;
  for (int day = 1; day <= 1000; ++day) {
    record.Add({.lsn = Lsn{static_cast<std::uint64_t>(day)}, .at = days(day)});
  }
  EXPECT_EQ(record.stamps.size(), PruneRecord::kStampsMax);
  for (int day = 1; day <= 1000; ++day) {
    const auto last = static_cast<int>(record.FindLastAt(days(day)).value);
    EXPECT_TRUE(day - 50 < last && last <= day) << day << " " << last;
  }
}

TEST_F(PruneTest, AJobThatKeepsFailingIsOverdue) {
  ASSERT_TRUE(world_.Open());
  {
    // Without a reference, pruning needs no `git`.
    const std::shared_ptr<Repository> repository = CreateWithLeftover(left_);
    ASSERT_EQ(Commit(*repository, Prepare(*repository, kMain, left_.commit)), kCommitted);
    ASSERT_TRUE(World::Read(*repository, "k"));
    ASSERT_TRUE(StampChanges(repository->transactions(), world_.node->metadata().running_time));
    launcher_.bad = repository->partition().value;
  }
  RestartAfter(days(13));

  ASSERT_TRUE(WaitForLog("objects not removed"));
  const auto overdue = [this] {
    return world_.metrics.Value("quorate_job_overdue_seconds", {{"kind", "prune"}});
  };
  ASSERT_TRUE(
      env::RetryUntil({.pause = std::chrono::milliseconds(20), .timeout = std::chrono::minutes(1)},
                      [&] { return overdue() > 0; }));
  EXPECT_EQ(static_cast<int>(overdue().value_or(0)) / 86'400, 3);
}

TEST_F(PruneTest, UpkeepThatThrowsInOneRepositorySparesTheOthers) {
  world_.options.objects.indexed_objects_min = 1;  // So that a repack starts Git.
  ASSERT_TRUE(world_.Open());
  std::string reported;
  std::string good_partition;
  {
    const std::shared_ptr<Repository> bad = CreateWithLeftover(left_, "bad");
    launcher_.bad = bad->partition().value;
    reported = " partition=" + std::to_string(launcher_.bad) + " reason=";
    ASSERT_TRUE(World::Read(*bad, "k") && bad->objects().Flush());
    const git::SmallPush next = git::MakeSmallPush(git::ObjectFormat::kSha1, "a second pack");
    ASSERT_EQ(Commit(*bad, Prepare(*bad, kMain, next.commit, Receive(*bad, next).value())),
              kCommitted);
    EXPECT_TRUE(WaitForLog("packs not joined" + reported));
    ASSERT_TRUE(StampChanges(bad->transactions(), world_.node->metadata().running_time));

    const std::shared_ptr<Repository> good = CreateWithLeftover(left_, "good");
    good_partition = std::to_string(good->partition().value);
    ASSERT_TRUE(world_.node->maintenance().Prune(*good, {.grace = days(10)}));
  }
  RestartAfter(days(11));

  EXPECT_TRUE(WaitForLog("objects not removed" + reported));
  EXPECT_TRUE(WaitForLog("objects removed partition=" + good_partition));
  EXPECT_GE(world_.logger.Count("unexpected exception: odd content"), 2);
}

TEST_F(PruneTest, APushPreparedOnObjectsThatWentIsRefused) {
  ASSERT_TRUE(world_.Open());
  const std::shared_ptr<Repository> repository = CreateWithLeftover(left_);
  const git::SmallPush next =
      git::MakeSmallPush(git::ObjectFormat::kSha1, "builds on it", {left_.commit});
  Result<txn::Transaction> back = Prepare(*repository, "refs/heads/back", left_.commit);
  Result<txn::Transaction> on_it =
      Prepare(*repository, "refs/heads/next", next.commit, Receive(*repository, next).value());

  const Result<PruneReport> pruned = world_.node->maintenance().Prune(*repository, {});
  ASSERT_TRUE(pruned) << pruned.error().ToString();
  EXPECT_GE(pruned->objects, 3U);

  EXPECT_EQ(Commit(*repository, std::move(back)), Code::kConflict);
  EXPECT_EQ(Commit(*repository, std::move(on_it)), Code::kConflict);
}

TEST_F(PruneTest, AReferenceThatMovesDuringThePlanKeepsItsObjects) {
  ASSERT_TRUE(world_.Open());
  const std::shared_ptr<Repository> repository = CreateWithLeftover(left_);
  bool moved = false;
  const auto move_back = [&](std::string_view step) {
    if (step.starts_with("looking for what reaches") && !std::exchange(moved, true)) {
      EXPECT_EQ(Commit(*repository, Prepare(*repository, kMain, left_.commit)), kCommitted);
    }
  };

  EXPECT_TRUE(world_.node->maintenance().Prune(*repository, {.on_step = move_back}));

  EXPECT_TRUE(repository->objects().Contains(left_.blob).value());
}

// The removal is staged, and waits at the fault point.
TEST_F(PruneTest, AReferenceThatMovesJustBeforeTheRemovalKeepsItsObjects) {
  ASSERT_TRUE(world_.Open());
  const std::shared_ptr<Repository> repository = CreateWithLeftover(left_);
  ASSERT_TRUE(ArmFaultPoints("txn.before_commit=delay:3000@1"));
  auto purge = std::async(std::launch::async, [&] {
    return world_.node->maintenance().Prune(*repository, {.named = {left_.blob}});
  });
  while (FaultPointPassages("txn.before_commit") == 0 &&
         purge.wait_for(std::chrono::milliseconds(10)) != std::future_status::ready) {
  }

  EXPECT_EQ(Commit(*repository, Prepare(*repository, kMain, left_.commit)), kCommitted);

  purge.wait();
  EXPECT_TRUE(repository->objects().Contains(left_.blob).value());
  EXPECT_TRUE(ArmFaultPoints(""));
}

TEST_F(PruneTest, RunsAtTheSameTimeComeOneAfterTheOther) {
  ASSERT_TRUE(world_.Open());
  const std::shared_ptr<Repository> repository = world_.Create("busy").value();
  std::vector<git::SmallPush> pushes;
  for (int i = 0; i < 4; ++i) {
    pushes.push_back(git::MakeSmallPush(git::ObjectFormat::kSha1, std::to_string(i)));
    const std::string branch = "refs/heads/" + std::to_string(i);
    Pack pack = Receive(*repository, pushes.back()).value();
    ASSERT_EQ(
        Commit(*repository, Prepare(*repository, branch, pushes.back().commit, std::move(pack))),
        kCommitted);
    const Status synced = repository->transactions().SyncObjects();
    ASSERT_TRUE(synced) << synced.error().ToString();
  }
  const auto keep_up = [&repository] { return repository->Repack({.everything = true}); };
  auto other = std::async(std::launch::async, keep_up);
  EXPECT_TRUE(keep_up());
  EXPECT_TRUE(world_.node->maintenance().Prune(*repository, {}));
  EXPECT_TRUE(other.get());
  for (const git::SmallPush& push : pushes) {
    EXPECT_TRUE(repository->objects().Contains(push.blob).value());
  }
}

}  // namespace
}  // namespace quorate::cluster
