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
#include "cluster/housekeeping/upkeep_due.h"
#include "cluster/testing/world.h"
#include "env/posix/child.h"
#include "env/testing/temporary_folder.h"
#include "git/testing/pack_builder.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

using std::chrono::days;
using std::chrono::microseconds;

// Throws instead of starting `git` for one partition.
class ThrowingLauncher final : public env::ChildLauncher {
 public:
  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override {
    if (options.directory.find("/partitions/" + std::to_string(bad) + "/") != std::string::npos) {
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

  // The branch comes and goes under a clock that shows this day.
  git::SmallPush Abandon(Repository& repository, int day) {
    world_.PassTo(days(day));
    git::SmallPush push = git::MakeSmallPush(git::ObjectFormat::kSha1, std::to_string(++pushes_));
    EXPECT_EQ(Commit(repository,
                     Prepare(repository, kMain, push.commit, Receive(repository, push).value())),
              kCommitted);
    EXPECT_EQ(Commit(repository, Prepare(repository, kMain, std::nullopt)), kCommitted);
    return push;
  }
  // As Housekeeping does it on this day. False: it is not due.
  bool PruneIfDue(Repository& repository, int day) {
    world_.PassTo(days(day) + std::chrono::minutes(++pushes_));
    const microseconds now = world_.wall.Now();
    const txn::Snapshot snapshot = txn::AwaitSnapshot(repository.transactions()).value();
    if (FindPruneDue(snapshot, days(10), now).value().value_or(microseconds::max()) > now) {
      return false;
    }
    const PruneRecord record =
        MakePruneRecord(snapshot, {.since = now - days(10), .now = now}).value();
    EXPECT_TRUE(world_.node->Prune(repository, {.grace = days(10)}));
    EXPECT_TRUE(WritePruneRecord(repository.transactions(), record));
    return true;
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
    // From now on older releases are refused, so that objects may be removed without being asked to.
    ASSERT_TRUE(world_.node->Prune(*repository, {.grace = days(10)}));
  }
  world_.Close();
  world_.clock.ahead = days(11);
  ASSERT_TRUE(world_.Open());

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
  const git::SmallPush second = Abandon(*repository, 5);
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
  Abandon(*repository, 7);
  EXPECT_EQ(FindDayOfRemoval(*repository, first, 8, 13), 10);
}

TEST_F(PruneTest, AChangeFromTheFutureIsNeitherWaitedForNorCutShort) {
  const std::shared_ptr<Repository> repository = OpenAndCreate();
  const git::SmallPush wrong = Abandon(*repository, 365);
  EXPECT_EQ(FindDayOfRemoval(*repository, wrong, 0, 30), 10);
  EXPECT_FALSE(PruneIfDue(*repository, 30));
}

TEST_F(PruneTest, AChangeUnderAClockThatWasBehindIsNotOld) {
  const std::shared_ptr<Repository> repository = OpenAndCreate();
  const git::SmallPush before = Abandon(*repository, 0);
  const git::SmallPush wrong = Abandon(*repository, -365);
  world_.PassTo(days(1));
  EXPECT_EQ(world_.node->Prune(*repository, {.grace = days(10)}).value().objects, 0U);
  EXPECT_EQ(FindDayOfRemoval(*repository, before, 1, 30), 10);
  EXPECT_EQ(FindDayOfRemoval(*repository, wrong, 11, 30), 20);
}

TEST_F(PruneTest, APruningUnderAClockThatWasBehindMakesNothingOld) {
  const std::shared_ptr<Repository> repository = OpenAndCreate();
  const git::SmallPush push = Abandon(*repository, 0);
  EXPECT_TRUE(PruneIfDue(*repository, -20)) << "the change seems to be from the future";
  world_.PassTo(days(1));
  EXPECT_EQ(world_.node->Prune(*repository, {.grace = days(10)}).value().objects, 0U);
  EXPECT_EQ(FindDayOfRemoval(*repository, push, 1, 30), 10);
}

TEST_F(PruneTest, TheNodeKnowsWhichTimesItsClockShowedWhileItWasBehind) {
  const std::shared_ptr<Repository> repository = OpenAndCreate();
  const git::SmallPush old = Abandon(*repository, 0);
  world_.PassTo(days(100));
  world_.clock.ahead = days(50);
  Pack pack = Receive(*repository, left_).value();
  EXPECT_FALSE(world_.wall.Cutoff(days(10)));
  ASSERT_EQ(Commit(*repository, Prepare(*repository, kMain, left_.commit, std::move(pack))),
            kCommitted);
  ASSERT_EQ(Commit(*repository, Prepare(*repository, kMain, std::nullopt)), kCommitted);
  world_.clock.ahead = days(100);

  ASSERT_TRUE(world_.node->Prune(*repository, {.grace = days(10)}));

  EXPECT_TRUE(repository->objects().Contains(left_.blob).value());
  EXPECT_FALSE(repository->objects().Contains(old.blob).value());
}

TEST_F(PruneTest, AJobThatKeepsFailingIsOverdue) {
  ASSERT_TRUE(world_.Open());
  {
    // Without a reference, pruning needs no `git`.
    const std::shared_ptr<Repository> repository = CreateWithLeftover(left_);
    ASSERT_EQ(Commit(*repository, Prepare(*repository, kMain, left_.commit)), kCommitted);
    launcher_.bad = repository->partition().value;
  }
  world_.Close();
  world_.clock.ahead = days(13);
  ASSERT_TRUE(world_.Open());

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

    const std::shared_ptr<Repository> good = CreateWithLeftover(left_, "good");
    good_partition = std::to_string(good->partition().value);
    ASSERT_TRUE(world_.node->Prune(*good, {.grace = days(10)}));
  }
  world_.Close();
  world_.clock.ahead = days(11);
  ASSERT_TRUE(world_.Open());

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

  const Result<PruneReport> pruned = world_.node->Prune(*repository, {});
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

  EXPECT_TRUE(world_.node->Prune(*repository, {.on_step = move_back}));

  EXPECT_TRUE(repository->objects().Contains(left_.blob).value());
}

// The removal is staged, and waits at the fault point.
TEST_F(PruneTest, AReferenceThatMovesJustBeforeTheRemovalKeepsItsObjects) {
  ASSERT_TRUE(world_.Open());
  const std::shared_ptr<Repository> repository = CreateWithLeftover(left_);
  ASSERT_TRUE(ArmFaultPoints("txn.before_commit=delay:3000@1"));
  auto purge = std::async(std::launch::async,
                          [&] { return world_.node->Prune(*repository, {.named = {left_.blob}}); });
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
  EXPECT_TRUE(world_.node->Prune(*repository, {}));
  EXPECT_TRUE(other.get());
  for (const git::SmallPush& push : pushes) {
    EXPECT_TRUE(repository->objects().Contains(push.blob).value());
  }
}

}  // namespace
}  // namespace quorate::cluster
