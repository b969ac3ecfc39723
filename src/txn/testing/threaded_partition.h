// A partition on real threads, with its log and state in memory.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "env/posix/clock.h"
#include "env/posix/random.h"
#include "env/posix/thread_pool.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/loggers.h"
#include "kv/testing/memory_store.h"
#include "log/local_log.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

inline constexpr StorageId kSharedStorageId{3};

// Lets other threads go ahead of every write.
class YieldingStore final : public kv::Store {
 public:
  Result<std::optional<std::string>> Get(kv::Family family, std::string_view key) const override {
    return store_.Get(family, key);
  }
  std::unique_ptr<kv::Iterator> NewIterator(kv::Family family, std::string_view lower,
                                            std::string_view upper) const override {
    return store_.NewIterator(family, lower, upper);
  }
  Status Write(kv::WriteBatch batch, kv::WriteOptions options) override {
    for (std::uint64_t n = writes_++ % 8; n > 0; --n) {
      std::this_thread::yield();
    }
    return store_.Write(std::move(batch), options);
  }
  std::shared_ptr<const kv::Snapshot> TakeSnapshot() const override {
    return store_.TakeSnapshot();
  }

 private:
  kv::MemoryStore store_;
  std::atomic<std::uint64_t> writes_ = 0;
};

// What the partitions of a process share.
struct ThreadedNode {
  ThreadedNode()
      : core({.name = "core", .threads = 2}),
        storage({.name = "storage", .threads = 2}),
        states(store, storage.NewStrand()),
        logs(store, storage.NewStrand(), {}, logger, metrics) {}

  env::PosixClock clock;
  env::PosixRandom random;
  env::NullLogger logger;
  env::FakeMetrics metrics;
  YieldingStore store;
  env::ThreadPool core;
  env::ThreadPool storage;
  kv::GroupWriter states;
  log::LogStore logs;
};

class ThreadedPartition {
 public:
  explicit ThreadedPartition(ThreadedNode& node, StorageId id = kSharedStorageId)
      : node_(node), id_(id), strand_(node.core.NewStrand()), apply_(node.storage.NewStrand()) {
    EXPECT_TRUE(node.logs.Bootstrap(id, {.replica = ReplicaId{1}, .incarnation = 1}, ""));
    log_ = std::make_unique<log::LocalLog>(id, *strand_, node.logs, log::LocalLogOptions{});
    manager_ = TransactionManager::Create(
        Deps(*strand_), TransactionManagerOptions{.window = {.bytes_max = 64 * 150}});
    EXPECT_TRUE(manager_->Open());
    std::promise<Status> writable;
    manager_->WaitWritable([&writable](Status status) { writable.set_value(std::move(status)); });
    EXPECT_TRUE(writable.get_future().get());
  }

  ~ThreadedPartition() {
    std::promise<void> stopped;
    manager_->Stop([&stopped] { stopped.set_value(); });
    stopped.get_future().get();
  }

  TransactionManagerDeps Deps(env::Strand& strand) {
    return {.storage_id = id_,
            .strand = strand,
            .storage = *apply_,
            .log = *log_,
            .store = node_.store,
            .states = node_.states,
            .root = "",
            .clock = node_.clock,
            .random = node_.random,
            .logger = node_.logger,
            .metrics = node_.metrics,
            .log_store = node_.logs};
  }

  TransactionManager& manager() { return *manager_; }

  Result<Snapshot> Read() {
    std::promise<Result<Snapshot>> read;
    manager_->ReadSnapshot(
        [&read](Result<Snapshot> snapshot) { read.set_value(std::move(snapshot)); });
    return read.get_future().get();
  }

  Result<CommitOutcome> Commit(Transaction transaction) {
    std::promise<Result<CommitOutcome>> committed;
    manager_->Commit(std::move(transaction), [&committed](Result<CommitOutcome> outcome) {
      committed.set_value(std::move(outcome));
    });
    return committed.get_future().get();
  }

 private:
  ThreadedNode& node_;
  const StorageId id_;
  std::unique_ptr<env::Strand> strand_;
  std::unique_ptr<env::Strand> apply_;
  std::unique_ptr<log::LocalLog> log_;
  std::shared_ptr<TransactionManager> manager_;
};

}  // namespace quorate::txn
