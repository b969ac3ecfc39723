// What a node is made of besides its own state.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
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

// Who orders a partition's transactions.
enum class LogMode : std::uint8_t {
  kRaft,   // raft::Replica
  kLocal,  // log::LocalLog: without Raft, for comparison
};

// Four for probes, four for calls of other nodes, and the rest for background tasks.
inline constexpr int kWatchThreads = 10;

// All outlive the node, and every Repository it gave away.
struct NodeEnv {
  env::StrandPool& core;     // Never blocks.
  env::StrandPool& storage;  // May block on the disk. Two threads or more.
  env::StrandPool& log;      // One thread, for the log's writer alone: every push waits for it.
  env::StrandPool& remote;   // Waits for other nodes, and does nothing that they wait for.
  // Hand-overs, reports and probes, which must run while a hung disk holds all threads of the pools above.
  env::StrandPool& watch;
  env::FileSystem& files;
  env::Mounts& mounts;
  env::ChildLauncher& children;
  const env::Clock& clock;
  env::WallClock& wall;  // Reads `clock`. The node tells it about its start and about other nodes.
  env::Timers& timers;
  env::Random& random;
  env::Logger& logger;
  env::Metrics& metrics;

  NodeEnv WithFiles(env::FileSystem& other) const {
    return {core,     storage, log,  remote, watch,  other,  mounts,
            children, clock,   wall, timers, random, logger, metrics};
  }

  // For background work on one of the pools above.
  PeriodicTasks::Deps TasksOn(env::StrandPool& pool) const {
    return {.pool = pool, .timers = timers, .clock = clock, .logger = logger, .metrics = metrics};
  }
};

// Counts the partitions that exist, open or about to be destroyed. Safe from any thread.
class PartitionCount {
 public:
  // Counts as one as long as it lives.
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

  // False if some are still there after `timeout`. Blocks.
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
  quorate::Condition changed_;
  int present_ QUORATE_GUARDED_BY(mutex_) = 0;
};

class TransferWindows;

// What all partitions of a node share. Each holds it, so that it goes with the last of them.
struct NodeStores {
  std::shared_ptr<env::FileSystem> files;  // Keeps NodeEnv::files of the partitions alive.
  std::unique_ptr<kv::Store> store;
  std::unique_ptr<kv::GroupWriter> states;  // What partitions apply.
  std::unique_ptr<log::LogStore> logs;
  std::shared_ptr<TransferWindows> windows;  // May be null without links to other nodes.
  std::shared_ptr<PartitionCount> partition_count = std::make_shared<PartitionCount>();
  ReserveTurn reserve{};
};

}  // namespace quorate::cluster
