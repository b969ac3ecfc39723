// LargeWork takes work that grows with a transaction or an entry off the partition's strand, which also runs Raft.
//
// Small work stays on the strand, where it costs less than two changes of thread. Calls come from the strand.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "env/strand.h"
#include "txn/transaction.h"

namespace quorate::txn::internal {

// About the size of the encoded transaction, without packs. It reads the names only if they are few.
std::size_t EstimateBytes(const Transaction::State& transaction);

class LargeWork {
 public:
  // The strands outlive it, and `worker` may block. `hold` is called for each large job. Its result keeps the callers
  // alive until the job has ended, and then runs on `strand`.
  LargeWork(env::Strand& strand, env::Strand& worker, std::size_t small_bytes_max,
            std::function<env::Task()> hold)
      : strand_(strand),
        worker_(worker),
        small_bytes_max_(small_bytes_max),
        hold_(std::move(hold)) {}

  LargeWork(const LargeWork&) = delete;
  LargeWork& operator=(const LargeWork&) = delete;

  bool IsLarge(std::size_t bytes) const { return bytes > small_bytes_max_; }

  // Calls `then(work())`, at once if `bytes` is small. Otherwise the worker runs and destroys `work`, and `then` follows
  // on the strand. Large jobs keep their order.
  template <class Work, class Then>
  void Run(std::size_t bytes, Work work, Then then) {
    if (!IsLarge(bytes)) {
      then(work());
      return;
    }
    const auto result = std::make_shared<std::unique_ptr<decltype(work())>>();
    Post(
        bytes,
        [result, work = std::move(work)]() mutable {
          *result = std::make_unique<decltype(work())>(work());
        },
        [result, then = std::move(then)]() mutable { then(std::move(**result)); });
  }
  // The same without a result. REQUIRES: IsLarge(bytes).
  void Post(std::size_t bytes, env::Task work, env::Task then);

  // `then` runs afterwards if the transaction is large, and not at all otherwise.
  void Destroy(
      std::unique_ptr<Transaction::State> transaction, env::Task then = [] {});

  // The sum over the large jobs that have not ended.
  std::size_t bytes() const { return bytes_; }

 private:
  env::Strand& strand_;
  env::Strand& worker_;
  const std::size_t small_bytes_max_;
  const std::function<env::Task()> hold_;
  std::size_t bytes_ = 0;
};

}  // namespace quorate::txn::internal
