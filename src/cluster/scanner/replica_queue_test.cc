#include "cluster/scanner/replica_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <stdexcept>
#include <utility>
#include <vector>

#include "env/testing/fake_metrics.h"
#include "env/testing/manual_env.h"

namespace quorate::cluster {
namespace {

using namespace std::chrono_literals;
using Feed = ReplicaScanner::Feed;
using Ids = std::vector<std::uint64_t>;

class ReplicaScannerTest : public ::testing::Test {
 protected:
  void Create(std::uint64_t count) {
    for (std::uint64_t id = 1; id <= count; ++id) {
      catalog_.insert(PartitionId{id});
    }
  }
  void Delete(std::uint64_t id) {
    catalog_.erase(PartitionId{id});
    changed_.Add(PartitionId{id});
  }
  ReplicaScanner::Subscription Subscribe(Feed feed, Ids& offered) {
    return scanner_.Subscribe(
        feed, [&offered](const ScannedReplica& one) { offered.push_back(one.partition.value); });
  }
  std::vector<PartitionId> ListAfter(PartitionId after, std::size_t /*count*/) const {
    const auto next = catalog_.upper_bound(after);
    return next == catalog_.end() ? std::vector<PartitionId>() : std::vector{*next};
  }
  ScannedReplica Read(PartitionId partition) {
    ++reads_;
    ScannedReplica replica{.partition = partition, .name = name_};
    if (catalog_.contains(partition)) {
      replica.record.emplace();
    }
    if (replica.record && partition >= first_here_) {
      replica.member = log::Member();
    }
    return replica;
  }

  env::ManualEnv env_;
  std::set<PartitionId> catalog_;
  PartitionId first_here_{};  // The repositories before it have no replica on this node.
  std::string name_;          // The name of every replica.
  int reads_ = 0;
  Rest rest_{env_};
  ChangedReplicas changed_;
  ReplicaScanner scanner_{{.clock = env_,
                           .changed = changed_,
                           .list_after = std::bind_front(&ReplicaScannerTest::ListAfter, this),
                           .read = std::bind_front(&ReplicaScannerTest::Read, this)}};
};

TEST_F(ReplicaScannerTest, PassesShareTheirReadsAndNothingIsReadAtRest) {
  Create(3);
  Ids first;
  Ids second;
  Ids idle;
  const auto subscription = Subscribe(Feed::kPassesAndChanges, first);
  scanner_.RequestPass(subscription);
  scanner_.RequestPass(Subscribe(Feed::kPasses, second));
  Subscribe(Feed::kPasses, idle);

  for (int second_passed = 0; second_passed < 10; ++second_passed, env_.Pass(1s)) {
    scanner_.Continue(subscription);
  }

  EXPECT_EQ(first, (Ids{1, 2, 3}));
  EXPECT_EQ(second, first);
  EXPECT_EQ(idle, Ids());
  EXPECT_EQ(reads_, 3);
}

TEST_F(ReplicaScannerTest, ALatePassJoinsTheRoundWhichKeepsItsPace) {
  Create(40);
  Ids early;
  Ids late;
  const auto first = Subscribe(Feed::kSlowPasses, early);
  const auto second = Subscribe(Feed::kSlowPasses, late);
  scanner_.RequestPass(first);
  scanner_.Continue(first);
  scanner_.RequestPass(second);
  scanner_.Continue(second);
  EXPECT_EQ(reads_, 15);

  for (int step = 0; step < 5; ++step) {
    env_.Pass(1s);
    scanner_.Continue(second);
  }

  EXPECT_EQ(early.size(), 40U);
  EXPECT_EQ(late.front(), 16U);
  EXPECT_THAT(late, ::testing::UnorderedElementsAreArray(early));
  EXPECT_EQ(reads_, 55);
}

TEST_F(ReplicaScannerTest, OnlyTheReplicasOfThisNodeSlowAPassDown) {
  Create(210);
  first_here_ = PartitionId{201};
  Ids offered;
  const auto subscription = Subscribe(Feed::kSlowPasses, offered);
  scanner_.RequestPass(subscription);

  scanner_.Continue(subscription);

  EXPECT_EQ(offered.size(), 210U);
}

TEST_F(ReplicaScannerTest, OnlyADeletionReachesSubscribersWithoutChanges) {
  Create(3);
  Ids follower;
  Ids slow;
  const auto subscription = Subscribe(Feed::kPassesAndChanges, follower);
  Subscribe(Feed::kSlowPasses, slow);
  Ids deleted;
  scanner_.OnDeleted([&deleted](PartitionId id) { deleted.push_back(id.value); });
  changed_.Add(PartitionId{2});
  changed_.Add(PartitionId{1});
  changed_.Add(PartitionId{1});
  Delete(3);

  EXPECT_TRUE(scanner_.CatchUp(subscription));

  EXPECT_EQ(follower, (Ids{1, 2, 3}));
  EXPECT_EQ(slow, Ids{3});
  EXPECT_EQ(deleted, Ids{3});
}

TEST_F(ReplicaScannerTest, CatchingUpWaitsForARequestedPassButNotForARepeatedOne) {
  Create(15'000);
  Ids offered;
  const auto subscription = Subscribe(Feed::kPasses, offered);
  scanner_.RequestPass(subscription);
  EXPECT_FALSE(scanner_.CatchUp(subscription));
  EXPECT_TRUE(scanner_.CatchUp(subscription));
  EXPECT_EQ(reads_, 15'000);

  env_.Pass(59min);
  scanner_.RepeatPass(subscription, 1h);
  scanner_.Continue(subscription);
  env_.Pass(1min);
  scanner_.RepeatPass(subscription, 1h);
  EXPECT_TRUE(scanner_.CatchUp(subscription));
  EXPECT_EQ(reads_, 15'000);
  scanner_.Continue(subscription);
  EXPECT_EQ(reads_, 25'000);
}

class ReplicaQueueTest : public ReplicaScannerTest {
 protected:
  // Creates `count` replicas, all of which are due, and a queue with `job_` that has asked for a pass.
  void Start(std::uint64_t count) {
    Create(count);
    for (const PartitionId partition : catalog_) {
      due_.try_emplace(partition.value, 0);
    }
    queue_.emplace(
        ReplicaQueue::Deps{.clock = env_,
                           .metrics = metrics_,
                           .rest = rest_,
                           .scanner = scanner_,
                           .is_deleted = [this](PartitionId id) { return !catalog_.contains(id); },
                           .open =
                               [this](PartitionId id, FindDone done) {
                                 open_.insert(id);
                                 on_open_(id);
                                 std::move(done)(opened_);
                               }},
        job_);
    queue_->RequestPass();
  }
  // Returns the replicas that one run has processed, after `pause`.
  Ids RunAfter(std::chrono::nanoseconds pause) {
    env_.Pass(pause);
    static_cast<void>(queue_->Run());
    return std::exchange(processed_, {});
  }
  double Metric(const std::string& name) {
    return metrics_.Value("quorate_queue_" + name, {{"queue", "test"}}).value();
  }

  env::FakeMetrics metrics_;
  std::map<std::uint64_t, std::chrono::microseconds> due_;
  std::set<PartitionId> open_;
  std::function<void(PartitionId)> on_open_ = [](PartitionId) {};
  Result<std::shared_ptr<Repository>> opened_ = std::shared_ptr<Repository>();
  Ids processed_;
  std::function<Status(PartitionId, const env::Cancelled&)> work_ =
      [this](PartitionId id, const env::Cancelled&) { return due_.erase(id.value), Ok(); };
  ReplicaJob job_{.name = "test",
                  .feed = Feed::kPassesAndChanges,
                  .find_due =
                      [this](const ScannedReplica& replica) {
                        const auto found = due_.find(replica.partition.value);
                        return found == due_.end() ? Delay() : found->second;
                      },
                  .process =
                      [this](PartitionId id, const env::Cancelled& cancelled) {
                        processed_.push_back(id.value);
                        return work_(id, cancelled);
                      }};
  std::optional<ReplicaQueue> queue_;
};

TEST_F(ReplicaQueueTest, AddedReplicasGoFirstThenTheLongestDelays) {
  job_.per_run = 2;
  due_[3] = 1h;
  Start(5);
  due_.erase(5);
  queue_->Add(PartitionId{5});

  EXPECT_EQ(RunAfter(0s), (Ids{5, 3}));
  EXPECT_EQ(Metric("length"), 3);
  due_.erase(1);  // Another node has done the work.
  EXPECT_EQ(RunAfter(7s), Ids{2});
  EXPECT_EQ(Metric("oldest_seconds"), 7);
  EXPECT_EQ(RunAfter(1s), Ids{4});
  EXPECT_EQ(Metric("length") + Metric("oldest_seconds"), 0);
}

TEST_F(ReplicaQueueTest, AFailureOrAnExceptionPausesOnlyItsReplica) {
  work_ = [](PartitionId id, const env::Cancelled&) {
    if (id.value == 2) {
      throw std::runtime_error("odd content");
    }
    return id.value == 1 ? Status(Error(Code::kUnavailable, "no")) : Ok();
  };
  Start(3);

  EXPECT_THROW(RunAfter(0s), std::runtime_error);
  changed_.Add(PartitionId{1});
  EXPECT_EQ(RunAfter(59s), (Ids{1, 2, 3}));
  EXPECT_EQ(Metric("failures_total"), 1);
  Delete(2);
  EXPECT_EQ(RunAfter(1s), Ids{1});
  EXPECT_EQ(Metric("length"), 1);
}

TEST_F(ReplicaQueueTest, ADeletionCancelsRunningWorkWhichIsNoFailure) {
  work_ = [this](PartitionId id, const env::Cancelled& cancelled) {
    EXPECT_FALSE(cancelled());
    Delete(id.value);
    EXPECT_TRUE(cancelled());
    return Status(Error(Code::kCancelled, "cancelled"));
  };
  Start(1);

  EXPECT_EQ(RunAfter(0s), Ids{1});

  EXPECT_EQ(Metric("length") + Metric("failures_total"), 0);
}

TEST_F(ReplicaQueueTest, AChangeDuringTheWorkIsNotLost) {
  work_ = [this, runs = 0](PartitionId id, const env::Cancelled&) mutable {
    if (++runs == 1) {
      queue_->Review(id);
    }
    return Ok();
  };
  Start(1);

  EXPECT_EQ(RunAfter(0s), Ids{1});
  EXPECT_EQ(RunAfter(1s), Ids{1});
  EXPECT_EQ(RunAfter(1h), Ids());
}

TEST_F(ReplicaQueueTest, AnOfferOfAnOlderReadingDoesNotEndAnEntry) {
  job_.find_due = [](const ScannedReplica& replica) { return DueIf(replica.name == "due"); };
  // This subscriber runs after the scanner has read the replica, and before the queue gets it.
  scanner_.Subscribe(Feed::kPassesAndChanges, [this](const ScannedReplica& older) {
    name_ = "due";
    queue_->Review(older.partition);
  });
  Start(1);
  EXPECT_EQ(RunAfter(0s), Ids());

  changed_.Add(PartitionId{1});

  EXPECT_EQ(RunAfter(1s), Ids{1});
}

TEST_F(ReplicaQueueTest, AReplicaThatQueuesItselfWhileItOpensHasOneTurn) {
  on_open_ = [this](PartitionId id) { queue_->Add(id); };
  work_ = [this](PartitionId id, const env::Cancelled&) {
    EXPECT_TRUE(queue_->Open(id));
    return Ok();
  };
  Start(1);

  EXPECT_EQ(RunAfter(0s), Ids{1});
  EXPECT_EQ(RunAfter(1s), Ids());
}

TEST_F(ReplicaQueueTest, AReplicaThatFailsToWakeIsPaused) {
  opened_ = Error(Code::kUnavailable, "no");
  on_open_ = [this](PartitionId id) { changed_.Add(id); };
  work_ = [this](PartitionId id, const env::Cancelled&) { return queue_->Wake(id), Ok(); };
  Start(1);

  EXPECT_EQ(RunAfter(0s), Ids{1});
  EXPECT_EQ(RunAfter(1s), Ids());
  queue_->Add(PartitionId{1});
  EXPECT_EQ(RunAfter(59s), Ids());
  EXPECT_EQ(Metric("failures_total"), 1);
  EXPECT_EQ(RunAfter(1s), Ids{1});
}

TEST_F(ReplicaQueueTest, OpenReplicasTakeSlotsAndStayQueuedWhileTheyAreDue) {
  job_.stays_queued = true;
  job_.is_busy = [this](PartitionId id, auto) { return open_.contains(id); };
  job_.count_slots = [] { return 2; };
  work_ = [this](PartitionId id, const env::Cancelled&) { return queue_->Wake(id), Ok(); };
  due_ = {{1, 3h}, {2, 2h}};
  Start(3);

  EXPECT_EQ(RunAfter(0s), (Ids{1, 2}));
  EXPECT_EQ(RunAfter(1s), Ids());
  due_.erase(1);
  EXPECT_EQ(queue_->FindLongestDelay(), 2h);
  open_.clear();
  EXPECT_EQ(RunAfter(1s), Ids{3});
  EXPECT_EQ(RunAfter(58s), Ids{2});
}

TEST_F(ReplicaQueueTest, ABacklogShowsAfterAnotherNodeHasDoneItsFirstEntries) {
  job_.per_run = 1;
  job_.count_slots = [] { return 0; };
  due_ = {{1, 3h}, {2, 2h}};
  Start(2);
  EXPECT_EQ(RunAfter(0s), Ids());

  due_.erase(1);

  EXPECT_EQ(queue_->FindLongestDelay(), 2h);
}

TEST_F(ReplicaQueueTest, AFullQueueFindsTheDroppedReplicasAgain) {
  int slots = 0;
  job_.count_slots = [&slots] { return slots; };
  Start(ReplicaQueue::kEntriesMax + 10);
  for (int step = 0; step < 8; ++step) {
    RunAfter(1s);
  }
  EXPECT_EQ(queue_->size(), ReplicaQueue::kEntriesMax);

  slots = 1;
  queue_->Drain();

  EXPECT_EQ(processed_.size(), catalog_.size());
  EXPECT_EQ(queue_->size(), 0U);
}

}  // namespace
}  // namespace quorate::cluster
