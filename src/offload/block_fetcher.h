// BlockFetcher reads the blocks that downloads miss in the cache, and puts them there. Concurrent misses share one read.
//
// A download waits without a thread, and only for a bounded time, even if the bucket hangs. While the bucket fails that time
// is short, so that misses leave the places of downloads to those that the cache can serve. The admission of downloads
// bounds the queue.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/callback.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/strand.h"
#include "offload/block_cache.h"

namespace quorate::offload {

using SharedBlock = std::shared_ptr<const std::string>;

class BlockFetcher {
 public:
  static constexpr int kThreads = 16;
  // A request may wait so long on each of three replicas, and git-lfs gives up after 30 seconds of silence.
  static constexpr std::chrono::seconds kPatience{8};
  static constexpr std::chrono::seconds kPatienceAfterFailure{1};

  // The references outlive the fetcher, and the pool must stop before it is destroyed.
  struct Deps {
    BlockCache& cache;
    env::StrandPool& pool;
    const env::Clock& clock;
    std::function<Result<std::string>(const txn::LfsFile& file, std::uint64_t block)>
        read;  // It may block.
  };
  explicit BlockFetcher(Deps deps) : deps_(std::move(deps)) {}

  // `done` runs on any thread, with the error of Deps::read or with kUnavailable.
  void Fetch(const BlockKey& key, const txn::LfsFile& file, Callback<Result<SharedBlock>> done);
  // Fails the callers that have waited for too long. Returns whether others still wait. Call it each second while they do.
  bool Expire(bool is_known_away = false);

 private:
  struct Waiter {
    std::chrono::nanoseconds since;
    Callback<Result<SharedBlock>> done;
  };
  struct Flight {
    txn::LfsFile file;
    std::vector<Waiter> waiters{};
  };

  void Work();
  Result<SharedBlock> Load(const BlockKey& key, const txn::LfsFile& file) const;

  const Deps deps_;
  Mutex mutex_;
  std::map<BlockKey, Flight> flights_ QUORATE_GUARDED_BY(mutex_);
  std::deque<BlockKey> queue_ QUORATE_GUARDED_BY(mutex_);  // The flights that no worker has begun.
  int workers_ QUORATE_GUARDED_BY(mutex_) = 0;
  bool is_failing_ QUORATE_GUARDED_BY(mutex_) = false;
  std::chrono::nanoseconds succeeded_at_ QUORATE_GUARDED_BY(mutex_){0};
};

}  // namespace quorate::offload
