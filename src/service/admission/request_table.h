// RequestTable counts the open and the recent requests of each caller and each repository. Safe from any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "net/client.h"
#include "service/admission/concurrency_limiter.h"

namespace quorate::service {

// What one caller, or one repository, uses of a node.
struct Usage {
  std::uint64_t requests = 0;  // Open now, also those that wait.
  std::uint64_t waiting = 0;
  std::uint64_t processes = 0;
  std::uint64_t memory_bytes = 0;
  double requests_per_second = 0;  // Older requests count less: a third after ten seconds.
};

struct NodeUsage {
  std::map<std::string, Usage> callers{};
  std::map<std::string, Usage> repositories{};
  std::uint64_t memory_bytes = 0;
  std::uint64_t memory_bytes_max = 0;
};

class RequestTable {
  struct Row {
    std::uint64_t open = 0;
    double rate = 0;
    std::chrono::nanoseconds rated_at{0};
  };
  using Rows = std::map<std::string, Row>;

 public:
  // Counts one request. The table outlives it.
  class Entry {
   public:
    Entry(RequestTable& table, Rows::iterator caller, Rows::iterator repository)
        : table_(&table), caller_(caller), repository_(repository) {}
    Entry(Entry&& other) noexcept
        : table_(std::exchange(other.table_, nullptr)),
          caller_(other.caller_),
          repository_(other.repository_) {}
    Entry& operator=(Entry&&) = delete;
    ~Entry();

   private:
    RequestTable* table_;
    Rows::iterator caller_;
    Rows::iterator repository_;
  };

  RequestTable(const env::Clock& clock, const LimiterMetrics& metrics)
      : clock_(clock), metrics_(metrics) {}

  // `capacity` is how many requests the protocol serves at once. kResourceExhausted: the caller has all but the last eighth.
  Result<Entry> Enter(const net::Origin& origin, std::size_t capacity);
  // Only with the numbers of requests.
  NodeUsage Describe() const;

 private:
  // Beyond this number a row goes with its last open request.
  static constexpr std::size_t kRowsMax = 4096;

  static double RateAt(const Row& row, std::chrono::nanoseconds now);
  static bool IsIdle(const Row& row, std::chrono::nanoseconds now);

  const env::Clock& clock_;
  const LimiterMetrics metrics_;
  mutable Mutex mutex_;
  Rows callers_ QUORATE_GUARDED_BY(mutex_);
  Rows repositories_ QUORATE_GUARDED_BY(mutex_);
  std::chrono::nanoseconds swept_at_ QUORATE_GUARDED_BY(mutex_){0};
};

}  // namespace quorate::service
