// NodeEnv has the thread pools, clocks and system services that a node runs on. NodeStores has the
// stores that its partitions share.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/mutex.h"
#include "cluster/common/periodic_tasks.h"
#include "cluster/common/reserve_turn.h"
#include "env/child.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "env/logger.h"
#include "env/metrics.h"
#include "env/random.h"
#include "env/strand.h"
#include "env/volume.h"
#include "env/wall_clock.h"
#include "kv/group_writer.h"
#include "kv/store.h"
#include "log/log_store.h"

namespace quorate::cluster {

// LogMode selects the class that orders a partition's transactions.
enum class LogMode : std::uint8_t {
  kRaft,   // raft::Replica orders them.
  kLocal,  // log::LocalLog orders them without Raft, for comparison.
};

// The watch pool has four threads for probes, four for calls of other nodes, and the rest for
// background tasks.
inline constexpr int kWatchThreads = 10;

// All members outlive the node, and every Repository that the node has handed out.
struct NodeEnv {
  env::StrandPool& core;  // Tasks on this pool never block.
  // Tasks on this pool may block on the disk. It has two threads or more.
  env::StrandPool& storage;
  // This pool has one thread, which only the log's writer uses, because every push waits for it.
  env::StrandPool& log;
  // Tasks on this pool wait for other nodes, and do nothing that other nodes wait for.
  env::StrandPool& remote;
  // This pool runs hand-overs, reports and probes, which must run while a hung disk holds all
  // threads of the pools above.
  env::StrandPool& watch;
  env::FileSystem& files;
  env::Mounts& mounts;
  env::ChildLauncher& children;
  const env::Clock& clock;
  // The wall clock reads `clock`. The node informs it of its start and of the clocks of other
  // nodes.
  env::WallClock& wall;
  env::Timers& timers;
  env::Random& random;
  env::Logger& logger;
  env::Metrics& metrics;
  std::shared_ptr<Rest> rest = std::make_shared<Rest>(clock);

  // Returns the environment of a new node, which has these files and a Rest of its own.
  NodeEnv WithFiles(env::FileSystem& other) const {
    return {core,     storage, log,  remote, watch,  other,  mounts,
            children, clock,   wall, timers, random, logger, metrics};
  }

  // Returns the dependencies for background work on a pool.
  PeriodicTasks::Deps TasksOn(env::StrandPool& pool) const {
    return {.pool = pool,
            .timers = timers,
            .clock = clock,
            .logger = logger,
            .metrics = metrics,
            .rest = rest};
  }
};

// PartitionCount counts the partitions that exist, open or about to be destroyed. Safe from any
// thread.
class PartitionCount {
 public:
  // A Presence counts as one partition for as long as it lives.
  class Presence {
   public:
    explicit Presence(std::shared_ptr<PartitionCount> count) : count_(std::move(count)) {
      count_->Add(1);
    }
    ~Presence() { count_->Add(-1); }
    Presence(const Presence&) = delete;
    Presence& operator=(const Presence&) = delete;

   private:
    const std::shared_ptr<PartitionCount> count_;
  };

  // Blocks until no partition exists. Returns false if some still exist after `timeout`.
  bool WaitUntilNone(std::chrono::milliseconds timeout) {
    MutexLock lock(mutex_);
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    while (present_ > 0 && changed_.WaitUntil(mutex_, deadline)) {
    }
    return present_ == 0;
  }

 private:
  void Add(int change) {
    const MutexLock lock(mutex_);
    present_ += change;
    changed_.NotifyAll();
  }

  Mutex mutex_;
  ConditionVariable changed_;
  int present_ QUORATE_GUARDED_BY(mutex_) = 0;
};

class TransferWindows;

// NodeStores has what all partitions of a node share. Each partition holds a reference to it, so
// that it is destroyed with the last of them.
struct NodeStores {
  std::shared_ptr<env::FileSystem> files;  // Keeps NodeEnv::files of the partitions alive.
  std::unique_ptr<kv::Store> store;
  std::unique_ptr<kv::GroupWriter> states;  // This writer stores the state that partitions apply.
  std::unique_ptr<log::LogStore> logs;
  // The pointer may be null if the node has no links to other nodes.
  std::shared_ptr<TransferWindows> windows;
  std::shared_ptr<PartitionCount> partition_count = std::make_shared<PartitionCount>();
  ReserveTurn reserve{};
};

}  // namespace quorate::cluster
