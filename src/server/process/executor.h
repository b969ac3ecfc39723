// Executor runs all tasks of a node, in named classes. Each class has threads of its own, up to its
// limit: tasks wait for those of other classes, so a shared limit would deadlock.
//
// Safe from any thread. Destroy strands before it.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>

#include "base/mutex.h"
#include "env/posix/thread_pool.h"
#include "env/queue_metrics.h"

namespace quorate::server {

// executor.cc has the table of their limits.
enum class Tasks : std::uint8_t {
  kCore,
  kLog,
  kStorage,
  kRemote,
  kWatch,
  kGit,
  kCache,
  kCommands,
  kStatus,
  kQueries,
  kLfsBytes,
  kLfsHashes,
  kLfsWaits,
  kLfsJobs,
  kLfsFetches,
  kScripts,
  kHooks,
  kMirrors,
  kArchive,
  kOutbox,
  kOidc,
  kOidcKeys,
  kSignIn,
};

// Up to half of these threads open partitions. After a crash, opening a partition installs its
// recent objects again, which is mostly waiting for the disk.
constexpr int StorageThreads(int processors) {
  return 2 * processors + 2;
}

class Executor {
 public:
  // `metrics` outlives it.
  Executor(int processors, env::Metrics& metrics);
  ~Executor();

  env::StrandPool& operator[](Tasks tasks) { return classes_.at(tasks).pool; }

  // Runs the waiting tasks of each class in turn, and drops later ones.
  void Stop(std::initializer_list<Tasks> classes);

  // For each scrape, so that a task pays for no metric.
  void UpdateMetrics();

 private:
  struct Class {
    Class(const env::ThreadPoolOptions& options, env::Metrics& registry);

    env::ThreadPool pool;
    env::QueueMetrics metrics;
    env::Gauge& threads;
    env::PoolLoad reported;
  };

  Mutex mutex_;  // Guards `reported`.
  std::map<Tasks, Class> classes_;
};

}  // namespace quorate::server
