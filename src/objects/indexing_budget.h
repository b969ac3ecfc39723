// IndexingBudget bounds what all packs that a node is indexing may use together. An indexer takes
// what is free, and does not wait for more (docs/internals/admission.md). Safe from any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>

#include "base/mutex.h"

namespace quorate::objects {

// Set the limits before any store receives packs.
struct IndexingBudget {
  // The tables of the indexer take about so much for each object of a pack.
  static constexpr std::uint64_t kBytesPerObject = 256;
  static constexpr std::uint64_t kBytesPerThread = 32 << 20;

  struct Pool {
    std::uint64_t size;
    std::atomic<std::uint64_t> used{0};
  };
  // Share holds a part of a pool until it is destroyed.
  class Share {
   public:
    explicit Share(Pool& pool) : pool_(pool) {}
    ~Share() { pool_.used -= held_; }
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // Grows towards `wanted` as far as the pool allows, and returns the new size of the share.
    std::uint64_t GrowTo(std::uint64_t wanted) {
      std::uint64_t used = pool_.used;
      std::uint64_t more = 0;
      do {
        more = std::min(wanted - std::min(wanted, held_), pool_.size - std::min(pool_.size, used));
      } while (more > 0 && !pool_.used.compare_exchange_weak(used, used + more));
      return held_ += more;
    }

   private:
    Pool& pool_;
    std::uint64_t held_ = 0;
  };

  Pool threads{4};  // The threads that resolve deltas, each with `bytes_per_thread`.
  std::uint64_t threads_of_one_max = 2;
  std::uint64_t bytes_per_thread = kBytesPerThread;
  // A pack that gets no thread is resolved by its caller, in the memory that admission reserves for a push.
  std::uint64_t bytes_per_push = 8 << 20;
  Pool objects{std::numeric_limits<std::uint64_t>::max()};
  // The check of a commit lists all its parents, so the node checks one huge commit at a time.
  Mutex huge_commit;
};

}  // namespace quorate::objects
