#include "service/commands/move_refs.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/partition/history_age.h"
#include "git/rules/held_refs.h"
#include "service/testing/service_world.h"
#include "txn/blocking.h"
#include "txn/testing/await_commit.h"

namespace quorate::service {
namespace {

using std::chrono::days;

class MoveRefsTest : public ServiceTest {
 protected:
  using Planner = std::function<Result<RefPlan>(query::Repo&)>;

  Status Move(const git::SmallPush& push, const Planner& plan) {
    const std::unique_ptr<objects::PackReceiver> receiver = repository_->objects().NewReceiver();
    QUORATE_TRY(receiver->Write(push.pack));
    NewObjects objects{.receiver = *receiver, .pack = QUORATE_TRY(receiver->Finish())};
    Status moved = Run(AsWorker(
        [&](Worker& worker) { return MoveRefs(worker, ann_, repository_, plan, &objects); }));
    QUORATE_TRY(txn::AwaitSnapshot(repository_->transactions()));
    return moved;
  }
  Status Hold(const git::SmallPush& push) {
    return Move(push, [&push](query::Repo&) { return RefPlan{.held = {push.commit}}; });
  }
  // Another writer.
  Status Write(const std::string& name, const git::ObjectId& id) {
    txn::Transaction transaction = QUORATE_TRY(repository_->transactions().Begin({}));
    QUORATE_TRY(transaction.StageRef(
        {.repository = repository_->id(),
         .name = name,
         .expected = {},
         .value = txn::RefValue{.id = id, .peeled = std::nullopt, .symref = ""}}));
    QUORATE_TRY(txn::AwaitCommit(repository_->transactions(), std::move(transaction)));
    return Ok();
  }
  Status PruneOnDay(int day) {
    QUORATE_TRY(
        cluster::StampChanges(repository_->transactions(), world_.node->metadata().running_time));
    world_.PassTo(days(day));
    QUORATE_TRY(world_.node->maintenance().Prune(*repository_, {.grace = days(10)}));
    return Ok();
  }

  txn::Snapshot Now() { return txn::AwaitSnapshot(repository_->transactions()).value(); }
  bool Has(const git::SmallPush& push) {
    return repository_->objects().Contains(push.blob).value();
  }
  std::vector<git::ObjectId> Values(std::string_view prefix) {
    std::vector<git::ObjectId> values;
    EXPECT_TRUE(Now().ForEachRef(repository_->id(), prefix, [&values](const txn::Ref& ref) {
      values.push_back(ref.value.id);
      return true;
    }));
    return values;
  }
  static git::SmallPush CommitOfSize(std::size_t bytes) {
    std::mt19937 random(bytes);
    std::string text(bytes, '\0');
    for (char& byte : text) {
      byte = static_cast<char>(random());
    }
    return Commit(text);
  }

  const git::SmallPush held_ = Commit("held");

 private:
  Awaitable<Status> AsWorker(std::function<Status(Worker&)> work) {
    Status done;
    std::function<void(net::Fiber&)> run = [&](net::Fiber& fiber) {
      Worker worker(services(), fiber, client_, {});
      done = work(worker);
    };
    co_await net::RunFiber(pool_, std::move(run));
    co_return done;
  }

  net::Client client_{[] {}};
};

TEST_F(MoveRefsTest, AHeldObjectLastsForOneGrace) {
  ASSERT_TRUE(Hold(held_));
  ASSERT_TRUE(PruneOnDay(9));
  EXPECT_TRUE(Has(held_));

  ASSERT_TRUE(PruneOnDay(11));
  EXPECT_FALSE(Has(held_));
  EXPECT_TRUE(Values("").empty());
}

TEST_F(MoveRefsTest, HoldingAgainRenewsTheGrace) {
  for (const int day : {0, 9, 18}) {
    ASSERT_TRUE(PruneOnDay(day));
    EXPECT_EQ(Has(held_), day > 0);
    ASSERT_TRUE(Hold(held_));
    EXPECT_EQ(Values(git::kHeldRefPrefix), std::vector{held_.commit});
  }
  ASSERT_TRUE(PruneOnDay(27));
  EXPECT_TRUE(Has(held_));
  ASSERT_TRUE(PruneOnDay(29));
  EXPECT_FALSE(Has(held_));
}

TEST_F(MoveRefsTest, AnObjectThatABranchHasTakenOutlastsItsHold) {
  ASSERT_TRUE(Hold(held_) && Write("refs/heads/main", held_.commit) && PruneOnDay(11));
  EXPECT_TRUE(Has(held_));
  EXPECT_TRUE(Values(git::kHeldRefPrefix).empty());
}

TEST_F(MoveRefsTest, APurgeEndsOnlyTheHoldsThatNeedItsObjects) {
  const git::SmallPush other = Commit("other");
  ASSERT_TRUE(Hold(held_) && Hold(other));
  ASSERT_TRUE(
      world_.node->maintenance().Prune(*repository_, {.grace = days(10), .named = {held_.blob}}));
  EXPECT_FALSE(Has(held_));
  EXPECT_TRUE(Has(other));
  EXPECT_EQ(Values(""), std::vector{other.commit});
}

TEST_F(MoveRefsTest, APackOfAnySizeSurvivesLostRaces) {
  ASSERT_TRUE(Hold(held_));
  for (const std::size_t bytes : {10U, 100'000U, 3'000'000U}) {
    const git::SmallPush push = CommitOfSize(bytes);
    const std::string name = "refs/tmp/" + std::to_string(bytes);
    int plans = 0;
    const Status moved = Move(push, [&](query::Repo&) -> Result<RefPlan> {
      plans += 1;
      QUORATE_TRY(plans <= 2 ? Write(name, plans == 1 ? held_.commit : held_.tree) : Ok());
      QUORATE_TRY(txn::AwaitSnapshot(repository_->transactions()));
      return RefPlan{.moves = {{.name = name, .value = push.commit}}};
    });
    ASSERT_TRUE(moved) << moved.error().ToString();
    EXPECT_EQ(plans, 3);
    EXPECT_EQ(Values(name), std::vector{push.commit});
    EXPECT_TRUE(Has(push));
  }
}

TEST_F(MoveRefsTest, APackIsNotInstalledIfAnExpectedValueFails) {
  ASSERT_TRUE(Hold(held_) && Write("refs/heads/main", held_.commit));
  const git::SmallPush push = CommitOfSize(3'000'000);
  const Status moved = Move(push, [&push](query::Repo&) {
    const git::ObjectId none = git::ObjectId::Zero(git::ObjectFormat::kSha1);
    return RefPlan{.moves = {{.name = "refs/heads/main", .value = push.commit, .expected = none}}};
  });
  ASSERT_FALSE(moved);
  EXPECT_EQ(moved.error().code(), Code::kConflict);
  EXPECT_FALSE(Has(push));
}

TEST_F(MoveRefsTest, NoMoveCanTouchOrBlockTheNamesOfHolds) {
  for (const RefPlan& plan :
       {RefPlan{.moves = {{.name = "refs/quorate", .value = held_.commit}}},
        RefPlan{.moves = {{.name = git::HeldRefsOf(held_.commit)[0], .value = held_.commit}}},
        RefPlan{.head = git::HeldRefsOf(held_.commit)[0]}}) {
    const Status moved = Move(held_, [&plan](query::Repo&) { return plan; });
    ASSERT_FALSE(moved);
    EXPECT_EQ(moved.error().code(), Code::kInvalidArgument);
  }
}

}  // namespace
}  // namespace quorate::service
