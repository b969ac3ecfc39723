#include "server/process/executor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "archive/restore/restore_tester.h"
#include "archive/write/archiver.h"
#include "cluster/common/node_env.h"
#include "gitlab/server.h"
#include "hooks/webhooks.h"
#include "mirror/mirrors.h"
#include "offload/lfs_bucket.h"
#include "service/events/feed_webhooks.h"

namespace quorate::server {

Executor::Executor(int processors, env::Metrics& metrics) {
  constexpr env::Blocking kNeverBlocks = env::Blocking::kForbidden;
  const int p = processors;
  const int core = std::max(p, 2);  // Ticks go on while a strand copies a large entry.
  const std::map<Tasks, env::ThreadPoolOptions> table = {
      {Tasks::kCore, {"core", core, kNeverBlocks}},  // sequencer and Raft
      {Tasks::kLog, {"log", 1}},                     // the log writer, for which every push waits
      {Tasks::kStorage, {"storage", StorageThreads(p)}},   // apply, sync, repack, opening
      {Tasks::kRemote, {"remote", 14}},                    // waits for other nodes
      {Tasks::kWatch, {"watch", cluster::kWatchThreads}},  // works while a disk hangs
      {Tasks::kGit, {"git", p + 14}},                      // mostly waits for children and disks
      {Tasks::kCache, {"cache", 4}},                       // the pack cache, whose disk may be slow
      {Tasks::kCommands, {"commands", 24}},        // commands of the API; wait for other nodes
      {Tasks::kStatus, {"status", 16}},            // metrics, and commands that need no majority
      {Tasks::kQueries, {"queries", 2 * p + 2}},   // fibers
      {Tasks::kLfsBytes, {"lfs-bytes", p + 2}},    // hashes, writes and reads LFS files
      {Tasks::kLfsHashes, {"lfs-hashes", p + 2}},  // whole files, which may take minutes
      {Tasks::kLfsWaits, {"lfs-waits", 16}},       // what LFS needs of other nodes
      {Tasks::kLfsJobs, {"lfs-jobs", offload::LfsBucket::kThreads}},
      {Tasks::kLfsFetches, {"lfs-fetches", offload::BlockFetcher::kThreads}},
      {Tasks::kScripts, {"scripts", 16}},  // pushes that scripts check
      {Tasks::kHooks, {"hooks", hooks::Webhooks::kThreads + service::FeedWebhooks::kThreads}},
      {Tasks::kMirrors, {"mirrors", mirror::Mirrors::kThreads}},
      {Tasks::kArchive,
       {"archive", archive::Archiver::kThreads + archive::RestoreTester::kThreads}},
      {Tasks::kOutbox, {"outbox", gitlab::GitLabServer::kOutboxThreads}},
      {Tasks::kOidc, {"oidc", 1, kNeverBlocks}},  // verifies tokens
      {Tasks::kOidcKeys, {"oidc-keys", 2}},       // reads the keys of issuers
      {Tasks::kSignIn, {"sign-in", 8}},           // waits for the OpenID Connect provider
  };
  for (const auto& [tasks, options] : table) {
    classes_.try_emplace(tasks, options, metrics);
  }
}

// All stop before any is destroyed, because their last tasks post to each other.
Executor::~Executor() {
  for (auto one = classes_.rbegin(); one != classes_.rend(); ++one) {
    one->second.pool.Stop();
  }
}

Executor::Class::Class(const env::ThreadPoolOptions& options, env::Metrics& registry)
    : pool(options),
      metrics(registry, options.name),
      threads(registry.GetGauge("quorate_threads", "Threads, busy or idle.",
                                {{"class", options.name}})) {
  registry.GetGauge("quorate_threads_max", "The limit of threads.", {{"class", options.name}})
      .Set(options.threads);
}

void Executor::Stop(std::initializer_list<Tasks> classes) {
  for (const Tasks tasks : classes) {
    classes_.at(tasks).pool.Stop();
  }
}

void Executor::UpdateMetrics() {
  const MutexLock lock(mutex_);
  for (auto& [tasks, one] : classes_) {
    const env::PoolLoad load = one.pool.load();
    const env::PoolLoad before = std::exchange(one.reported, load);
    one.threads.Set(load.threads);
    one.metrics.running.Set(load.running);
    one.metrics.waiting.Set(static_cast<double>(load.waiting));
    one.metrics.started.Add(static_cast<double>(load.started - before.started));
    one.metrics.wait_seconds.Add(
        std::chrono::duration<double>(load.waited - before.waited).count());
  }
}

}  // namespace quorate::server
