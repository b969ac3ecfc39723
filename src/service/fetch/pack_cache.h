// PackCache: answers that clients with the same request share: the output of `git upload-pack`, and archives.
//
// The first request creates a spool and starts a process that fills it. Requests with the same key
// join the spool, while the process runs and afterwards. The key must determine the answer.
//
// An answer stays until it reaches `age_max`, or until the space is needed and it was unused for
// longest. Answers in use are never removed. A request that finds no space starts its own process.
//
// Safe from any thread; no call blocks. Owned by the server and, for a moment, by its timer.
#pragma once

#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/metrics.h"
#include "env/strand.h"
#include "service/fetch/pack_spool.h"
#include "service/fetch/spool_disk.h"

namespace quorate::service {

struct PackCacheOptions {
  std::string directory;               // Absolute; emptied at start. This cache's alone.
  std::uint64_t bytes_max = 0;         // 0: the cache is off.
  std::uint64_t answer_bytes_max = 0;  // Longer answers are not kept.
  std::chrono::nanoseconds age_max{};
};

class PackCache : public std::enable_shared_from_this<PackCache> {
 public:
  // Blocks. `disk` and `timers` outlive the cache.
  static Result<std::shared_ptr<PackCache>> Open(PackCacheOptions options, SpoolDiskDeps disk,
                                                 env::Timers& timers, env::Counter& hits,
                                                 env::Counter& misses);

  PackCache(const PackCache&) = delete;
  PackCache& operator=(const PackCache&) = delete;

  bool is_on() const { return options_.bytes_max > 0 && !disk_->is_resting(); }

  struct Place {
    std::unique_ptr<PackSpool::Reader> reader;
    // Set if the answer is new: then the caller must have it filled.
    std::shared_ptr<PackSpool> to_fill;
  };
  Place Join(const std::string& key, net::Client& client);

  // Makes space for one more file, for PackSpool::Append().
  bool Reserve();
  // No further request joins any answer there is now. Their files go with their last reader.
  void ForgetAll();
  // No further request joins this answer.
  void Forget(const std::shared_ptr<PackSpool>& spool);

 private:
  struct Entry {
    std::string key;
    std::shared_ptr<PackSpool> spool;
    std::chrono::nanoseconds made_at;
  };
  using Entries = std::list<Entry>;  // Most recently used first.

  PackCache(PackCacheOptions options, SpoolDiskDeps disk, env::Timers& timers, env::Counter& hits,
            env::Counter& misses);

  struct Found {
    std::shared_ptr<PackSpool> spool;
    bool is_new;
  };
  // Returns the answer for `key` unless it is `unfit`, or a new one that replaces it.
  Found FindOrInsert(const std::string& key, const std::shared_ptr<PackSpool>& unfit);
  // Removes the least recently used answer without users. Returns false if there is none.
  bool RemoveUnused();
  void SweepLater() QUORATE_REQUIRES(mutex_);
  void Sweep();

  const PackCacheOptions options_;
  const std::shared_ptr<SpoolDisk> disk_;
  env::Timers& timers_;
  env::Counter& hits_;
  env::Counter& misses_;
  const std::unique_ptr<env::Strand> strand_;  // For Sweep().

  Mutex mutex_;  // Guards the members below. Locked after the mutex of a spool.
  Entries entries_ QUORATE_GUARDED_BY(mutex_);
  std::unordered_map<std::string, Entries::iterator> by_key_ QUORATE_GUARDED_BY(mutex_);
  std::unique_ptr<env::Timer> timer_ QUORATE_GUARDED_BY(mutex_);  // Set while there are entries.
};

}  // namespace quorate::service
