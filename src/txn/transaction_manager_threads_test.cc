// Many threads on real pools: no lost update, every commit answered, an orderly end.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "txn/internal/formats/state_codec.h"
#include "txn/testing/threaded_partition.h"
#include "txn/testing/world.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {
namespace {

constexpr int kThreads = 4;
constexpr int kIncrements = 50;

// What is posted to it has run when Post() returns: other threads may be that fast.
class FastStrand final : public env::Strand {
 public:
  explicit FastStrand(env::StrandPool& pool) : strand_(pool.NewStrand()) {}
  void Post(env::Task task) override {
    std::promise<void> run;
    strand_->Post([&] {
      std::exchange(task, nullptr)();
      run.set_value();
    });
    run.get_future().wait();
  }
  void AssertCurrent() const override { strand_->AssertCurrent(); }

 private:
  const std::unique_ptr<env::Strand> strand_;
};

int CounterIn(const Snapshot& snapshot) {
  return std::stoi(snapshot.FindKey("counter").value().value_or("0"));
}

// Adds one, again and again until it is not in conflict. Whoever was told so reads at least that.
void Increment(ThreadedPartition& partition) {
  while (true) {
    Transaction transaction = partition.manager().Begin({}).value();
    const std::optional<std::string> before = transaction.snapshot().FindKey("counter").value();
    const int next = std::stoi(before.value_or("0")) + 1;
    ASSERT_TRUE(transaction.StageKey("counter", before, std::to_string(next)));
    const Result<CommitOutcome> outcome = partition.Commit(std::move(transaction));
    if (outcome) {
      EXPECT_GE(CounterIn(partition.Read().value()), next);
      return;
    }
    ASSERT_EQ(outcome.error().code(), Code::kConflict) << outcome.error().ToString();
  }
}

TEST(TransactionManagerThreadsTest, NoIncrementIsLost) {
  ThreadedNode node;
  ThreadedPartition partition(node);
  std::vector<std::jthread> threads;
  threads.reserve(kThreads);
  for (int i = 0; i < kThreads; ++i) {
    threads.emplace_back([&partition] {
      for (int n = 0; n < kIncrements; ++n) {
        Increment(partition);
      }
    });
  }
  threads.clear();  // Joins.

  EXPECT_EQ(CounterIn(partition.Read().value()), kThreads * kIncrements);
  EXPECT_EQ(partition.manager().status().in_flight, 0u);
}

// A partition whose every entry sets one reference, and what was seen of it.
class Watched {
 public:
  Watched(ThreadedNode& node, StorageId id) : partition_(node, id) {
    Transaction create = partition_.manager().Begin({}).value();
    EXPECT_TRUE(
        create.StageRepositoryCreate(kRepository, git::ObjectFormat::kSha1, "refs/heads/main"));
    created_ = partition_.Commit(std::move(create)).value().lsn;
    EXPECT_TRUE(partition_.Read());
  }

  // Sets the reference, and looks before that and, without waiting, behind it.
  void Set(char value) {
    Transaction transaction = partition_.manager().Begin({}).value();
    Note(transaction.snapshot());
    ASSERT_TRUE(transaction.StageRef({.repository = kRepository,
                                      .name = "refs/heads/main",
                                      .expected = {},
                                      .value = ValueOf(value)}));
    const Result<CommitOutcome> outcome = partition_.Commit(std::move(transaction));
    if (outcome && outcome->lsn.value != 0) {
      const std::lock_guard lock(mutex_);
      set_.emplace(outcome->lsn, value);
    }
    Note(partition_.manager().LocalSnapshot().value());
  }

  // Each snapshot had exactly what its LSN says.
  void Check() {
    EXPECT_GT(set_.size(), 1U);
    for (const Poll& look : looks_) {
      const auto behind = set_.upper_bound(look.lsn);
      const bool any = behind != set_.begin();
      ASSERT_EQ(look.ref_version, any ? std::prev(behind)->first : created_) << look.lsn.value;
      ASSERT_EQ(look.value, any ? std::optional(ValueOf(std::prev(behind)->second)) : std::nullopt);
    }
  }

 private:
  static constexpr RepositoryId kRepository{1};
  struct Poll {
    Lsn lsn;
    Lsn ref_version;
    std::optional<RefValue> value;
  };

  void Note(const Snapshot& snapshot) {
    Poll look{.lsn = snapshot.lsn(),
              .ref_version = snapshot.FindRepository(kRepository).value()->ref_version,
              .value = snapshot.FindRef(kRepository, "refs/heads/main").value()};
    const std::lock_guard lock(mutex_);
    looks_.push_back(std::move(look));
  }

  ThreadedPartition partition_;
  Lsn created_;
  std::mutex mutex_;
  std::map<Lsn, char> set_;
  std::vector<Poll> looks_;
};

TEST(TransactionManagerThreadsTest, SnapshotsOfManyPartitionsHaveExactlyWhatTheirLsnSays) {
  ThreadedNode node;
  std::vector<std::unique_ptr<Watched>> partitions;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    partitions.push_back(std::make_unique<Watched>(node, StorageId{id}));
  }
  std::vector<std::jthread> threads;
  threads.reserve(kThreads);
  for (int i = 0; i < kThreads; ++i) {
    threads.emplace_back([&partitions, i] {
      for (int n = 0; n < 3 * kIncrements; ++n) {
        partitions[static_cast<std::size_t>(n) % partitions.size()]->Set(
            static_cast<char>('A' + i + n % 20));
      }
    });
  }
  threads.clear();  // Joins.

  for (const auto& partition : partitions) {
    partition->Check();
  }
}

// Under a sanitizer it fails when Commit() still touches the manager.
TEST(TransactionManagerThreadsTest, WhoIsAnsweredMayLetTheManagerGoBeforeCommitReturns) {
  ThreadedNode node;
  ThreadedPartition partition(node);
  FastStrand strand(node.core);
  auto manager = TransactionManager::Create(partition.Deps(strand), TransactionManagerOptions{});
  Code answer = Code::kInternal;

  auto pending = manager->Commit(partition.manager().Begin({}).value(),
                                 [&](const Result<CommitOutcome>& outcome) {
                                   answer = outcome.error().code();
                                   manager = nullptr;
                                 });
  pending.Cancel();

  EXPECT_EQ(answer, Code::kUnavailable);  // It was never opened.
  EXPECT_EQ(manager, nullptr);
}

// The log is cut by what was said last; the record must say as much.
TEST(TransactionManagerThreadsTest, TheRecordOfDurableObjectsNeverGoesBack) {
  ThreadedNode node;
  ThreadedPartition partition(node);
  for (int n = 0; n < kIncrements; ++n) {
    Increment(partition);
  }
  const std::uint64_t applied = partition.manager().status().applied.value;
  std::atomic<std::uint64_t> next = kBootstrapPosition.lsn.value;

  for (std::uint64_t lsn = kBootstrapPosition.lsn.value; lsn + kThreads <= applied; ++lsn) {
    std::vector<std::jthread> threads;
    for (int i = 1; i <= kThreads; ++i) {
      threads.emplace_back(
          [&partition, &next] { EXPECT_TRUE(partition.manager().ObjectsDurable(Lsn{++next})); });
    }
    threads.clear();  // Joins.
    next = std::min(next.load(), applied - kThreads);

    const auto recorded = internal::ReadObjectsDurable(kSharedStorageId, node.store).value();
    ASSERT_EQ(recorded, partition.manager().status().objects_durable);
  }
}

}  // namespace
}  // namespace quorate::txn
