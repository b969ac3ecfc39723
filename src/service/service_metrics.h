// The metrics of pushes, fetches and their caches. Their help texts are in service_metrics.cc.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "env/metrics.h"

namespace quorate::service {

class ServiceMetrics {
 public:
  // `metrics` outlives it.
  explicit ServiceMetrics(env::Metrics& metrics);

  env::Counter& ref_cache_hits;
  env::Counter& ref_cache_misses;
  env::Counter& view_cache_hits;
  env::Counter& view_cache_misses;
  env::Counter& pack_cache_hits;
  env::Counter& pack_cache_misses;
  env::Gauge& pack_cache_bytes;
  env::Counter& children_started;
  env::Counter& fetches_by_process;
  env::Counter& fetches_by_memory;
  env::Counter& fetches_by_cache;
  env::Histogram& push_parse_seconds;
  env::Histogram& push_index_seconds;
  env::Histogram& push_commit_seconds;

  // `outcome`: committed, partial, refused, conflict, unpack_error, aborted, unavailable, unknown.
  void CountPush(const std::string& outcome);
  // Returns whether this one is worth a line in the log: the first, second, fourth, and so on.
  bool CountFetchOverLimit();

 private:
  env::Counter& fetches_over_limit_;
  std::atomic<std::uint64_t> over_limit_{0};
  env::Metrics& metrics_;
};

}  // namespace quorate::service
