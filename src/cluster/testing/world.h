// World provides the environment of a node, for tests with real files and real threads.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/renaming.h"
#include "base/bytes.h"
#include "base/check.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/running_time.h"
#include "cluster/node.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/random.h"
#include "env/posix/thread_pool.h"
#include "env/posix/timers.h"
#include "env/testing/fake_metrics.h"
#include "env/testing/fake_mounts.h"
#include "env/testing/full_disk.h"
#include "env/testing/loggers.h"
#include "env/testing/scripted_children.h"
#include "kv/rocksdb_store.h"
#include "log/log_store.h"

namespace quorate::cluster {

// SetClock is a clock that a test can set ahead, as an administrator might.
class SetClock final : public env::Clock {
 public:
  std::chrono::nanoseconds Monotonic() const override { return clock_.Monotonic(); }
  std::chrono::nanoseconds SinceBoot() const override { return clock_.SinceBoot() + passed.load(); }
  std::chrono::microseconds WallUnix() const override { return clock_.WallUnix() + ahead.load(); }

  std::atomic<std::chrono::microseconds> passed{std::chrono::microseconds(0)};
  std::atomic<std::chrono::microseconds> ahead{std::chrono::microseconds(0)};

 private:
  env::PosixClock clock_;
};

// World runs one node at a time on one data directory. Its calls wait for their callbacks.
class World {
 public:
  using Found = Result<std::shared_ptr<Repository>>;

  explicit World(std::string data, LogMode mode, int storage_threads = 2)
      : storage({.name = "storage", .threads = storage_threads}) {
    options.data_directory = std::move(data);
    options.log_mode = mode;
    // Tests set the clock ahead by days. An entry that is applied just then would be forgotten at
    // once, and a transaction that began before it refused as too old.
    options.transactions.window.age_max = std::chrono::years(100);
  }
  ~World() { Close(); }

  World(const World&) = delete;
  World& operator=(const World&) = delete;

  Status Open() {
    QUORATE_CHECK(node == nullptr);
    node = QUORATE_TRY(Node::Open(options, env()));
    return Ok();
  }

  void Close() {
    if (node != nullptr) {
      node->Stop();
      node.reset();
    }
  }

  // Pretends that `time` has really passed since the test began. Setting `clock.ahead` alone ages
  // no data.
  void PassTo(std::chrono::microseconds time) {
    CountRunningTime();  // The node may not have read its clock in this term yet.
    clock.passed = std::max(clock.passed.load(), time);
    clock.ahead = time;
    CountRunningTime();
  }
  void CountRunningTime() {
    if (node != nullptr) {
      static_cast<void>(node->metadata().running_time.Poll());
    }
  }

  Found Create(const std::string& name) { return CreateLater(name).get(); }
  Found Find(const std::string& name) {
    auto [done, result] = Promise<Found>();
    node->repositories().Find(name, std::move(done));
    return result.get();
  }
  Status Delete(const std::string& name) {
    auto [done, result] = Promise<Status>();
    node->repositories().Delete(name, std::move(done));
    return result.get();
  }
  // Renames a repository, without the server's work for webhooks and without notifying the other
  // nodes.
  Status Rename(PartitionId partition, const std::string& to, bool reuses_name = false) {
    return node->metadata().ChangeAccess("test").Run([&](txn::Transaction& transaction) -> Status {
      const std::string from = node->catalog().FindName(partition).value_or("");
      QUORATE_TRY(StageNewName(transaction, partition, from, to));
      return access::StageRenaming(transaction,
                                   {.from = from, .to = to, .reuses_name = reuses_name});
    });
  }
  std::future<Found> CreateLater(const std::string& name) {
    auto [done, result] = Promise<Found>();
    CreateRepositoryOptions create;
    create.name = name;
    node->repositories().Create(std::move(create), std::move(done));
    return std::move(result);
  }

  // Writes a key in the repository's partition, which shows whether transactions can be committed.
  static Status Write(Repository& repository, const std::string& key, const std::string& value) {
    txn::Transaction transaction = QUORATE_TRY(repository.transactions().Begin({}));
    QUORATE_TRY(transaction.StageKey(key, std::nullopt, value));
    auto [done, result] = Promise<Result<txn::CommitOutcome>>();
    repository.transactions().Commit(std::move(transaction), std::move(done));
    QUORATE_TRY(result.get());
    return Ok();
  }
  static Result<std::optional<std::string>> Read(Repository& repository, const std::string& key) {
    auto [done, result] = Promise<Result<txn::Snapshot>>();
    repository.transactions().ReadSnapshot(std::move(done));
    const txn::Snapshot snapshot = QUORATE_TRY(result.get());
    return snapshot.FindKey(key);
  }

  // Leaves a damaged entry at the end of the partition's log. REQUIRES: the node is closed.
  Status DamageNewestEntry(PartitionId partition) {
    std::string behind_all;
    AppendBigEndian64(behind_all, UINT32_MAX);
    return DamageRecord(kv::Family::kLog, partition, behind_all);
  }
  Status DamageAppliedPosition(PartitionId partition) {
    return DamageRecord(kv::Family::kState, partition, "A");
  }
  Status DamageRecord(kv::Family family, PartitionId partition, const std::string& rest_of_key) {
    QUORATE_CHECK(node == nullptr);
    const auto store =
        QUORATE_TRY(kv::RocksDbStore::Open(options.data_directory + "/db", {}, logger));
    std::string key;
    AppendBigEndian64(key, partition.value);
    kv::WriteBatch damage;
    damage.Put(family, key + rest_of_key, "no entry");
    return store->Write(std::move(damage), {.sync = true});
  }

  // Deletes this node's replica, as if the group had removed it.
  Status DeleteReplica(PartitionId partition) {
    QUORATE_CHECK(node == nullptr);
    const auto store =
        QUORATE_TRY(kv::RocksDbStore::Open(options.data_directory + "/db", {}, logger));
    return log::LogStore(*store, log.NewStrand(), {}, logger, metrics)
        .Destroy(FirstStorageId(partition));
  }

  // Marks the node for rejoining, as if another node had reported that its data is an old copy.
  Status Rejoin(std::vector<std::string> addresses) {
    QUORATE_CHECK(node == nullptr);
    const auto store =
        QUORATE_TRY(kv::RocksDbStore::Open(options.data_directory + "/db", {}, logger));
    LocalRecords records(*store);
    QUORATE_TRY(records.Load());
    return records.SaveRejoining({.before = {records.identity()->node},
                                  .incarnation = random.Next(),
                                  .addresses = std::move(addresses)});
  }

  // Records a former replica of the partition, as if a recovery had not chosen it.
  Status SetAsideUnchosen(PartitionId partition) {
    QUORATE_CHECK(node == nullptr);
    const auto store =
        QUORATE_TRY(kv::RocksDbStore::Open(options.data_directory + "/db", {}, logger));
    LocalRecords records(*store);
    QUORATE_TRY(records.Load());
    return records.SaveUnchosen(records.StorageIdOfNextCopy(partition));
  }

  template <class T>
  static std::pair<Callback<T>, std::future<T>> Promise() {
    auto promise = std::make_unique<std::promise<T>>();
    std::future<T> result = promise->get_future();
    return {[promise = std::move(promise)](T value) { promise->set_value(std::move(value)); },
            std::move(result)};
  }

  NodeEnv env() { return EnvWith(disk, *launcher, logger); }
  NodeEnv EnvWith(env::FileSystem& its_disk, env::ChildLauncher& its_children,
                  env::Logger& its_logger) {
    return {.core = core,
            .storage = storage,
            .log = log,
            .remote = remote,
            .watch = watch,
            .files = its_disk,
            .mounts = mounts,
            .children = its_children,
            .clock = clock,
            .wall = wall,
            .timers = timers,
            .random = random,
            .logger = its_logger,
            .metrics = metrics};
  }

  NodeOptions options;
  env::PosixFileSystem files;
  env::FullDisk disk{files};  // The file system as the node sees it.
  env::FakeMounts mounts;
  env::ScriptedChildren children;
  env::ChildLauncher* launcher = &children;
  SetClock clock;
  env::WallClock wall{clock};
  env::PosixRandom random;
  env::RecordingLogger logger;
  env::FakeMetrics metrics;
  env::ThreadPool core{{.name = "core", .threads = 2, .blocking = env::Blocking::kForbidden}};
  env::ThreadPool storage;
  env::ThreadPool log{{.name = "log", .threads = 1}};
  env::ThreadPool remote{{.name = "remote", .threads = 4}};
  env::ThreadPool watch{{.name = "watch", .threads = kWatchThreads}};
  env::PosixTimers timers;
  std::unique_ptr<Node> node;
};

}  // namespace quorate::cluster
