#include "offload/block_fetcher.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "base/catch_exceptions.h"
#include "offload/bucket_files.h"

namespace quorate::offload {

void BlockFetcher::Fetch(const BlockKey& key, const txn::LfsFile& file,
                         Callback<Result<SharedBlock>> done) {
  MutexLock lock(mutex_);
  const auto [flight, is_new] = flights_.try_emplace(key, Flight{.file = file});
  flight->second.waiters.push_back({.since = deps_.clock.Monotonic(), .done = std::move(done)});
  if (is_new) {
    queue_.push_back(key);
  }
  if (is_new && workers_ < kThreads) {
    ++workers_;
    lock.Unlock();
    deps_.pool.Post([this] { Work(); });
  }
}

void BlockFetcher::Work() {
  MutexLock lock(mutex_);
  while (!queue_.empty()) {
    const BlockKey key = queue_.front();
    queue_.pop_front();
    const txn::LfsFile file = flights_.at(key).file;
    lock.Unlock();
    const Result<SharedBlock> block = CatchExceptions([&] { return Load(key, file); });
    lock.Lock();
    is_failing_ = !block && block.error().code() != Code::kCorruption;
    succeeded_at_ = block ? deps_.clock.Monotonic() : succeeded_at_;
    std::vector<Waiter> waiters = std::move(flights_.extract(key).mapped().waiters);
    lock.Unlock();
    for (Waiter& waiter : waiters) {
      std::move(waiter.done)(block);
    }
    lock.Lock();
  }
  --workers_;
}

// Another flight may have ended since the caller's miss.
Result<SharedBlock> BlockFetcher::Load(const BlockKey& key, const txn::LfsFile& file) const {
  std::optional<std::string> bytes = deps_.cache.Read(key, 0, kBlockBytes);
  if (!bytes) {
    const std::uint64_t generation = deps_.cache.generation();
    bytes = QUORATE_TRY(deps_.read(file, key.block));
    deps_.cache.Put(key, *bytes, generation);
  }
  return SharedBlock(std::make_shared<const std::string>(*std::move(bytes)));
}

// A long queue alone is no failure, so each success prolongs the wait of the others, up to a limit.
bool BlockFetcher::Expire(bool is_known_away) {
  constexpr std::chrono::minutes kWaitMax(5);
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  std::vector<Waiter> late;
  bool has_waiters = false;
  MutexLock lock(mutex_);
  const std::chrono::nanoseconds limit =
      now - (is_failing_ || is_known_away ? kPatienceAfterFailure : kPatience);
  const std::chrono::nanoseconds first_spared = succeeded_at_ < limit ? limit : now - kWaitMax;
  for (auto& [key, flight] : flights_) {
    const auto spared = std::ranges::lower_bound(flight.waiters, first_spared, {}, &Waiter::since);
    std::move(flight.waiters.begin(), spared, std::back_inserter(late));
    flight.waiters.erase(flight.waiters.begin(), spared);
    has_waiters = has_waiters || !flight.waiters.empty();
  }
  for (const BlockKey& key : std::exchange(queue_, {})) {
    if (flights_.at(key).waiters.empty()) {
      flights_.erase(key);
    } else {
      queue_.push_back(key);
    }
  }
  is_failing_ = is_failing_ || !late.empty();
  lock.Unlock();
  for (Waiter& waiter : late) {
    std::move(waiter.done)(Error(Code::kUnavailable, "the LFS bucket does not answer"));
  }
  return has_waiters;
}

}  // namespace quorate::offload
