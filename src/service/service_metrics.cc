#include "service/service_metrics.h"

#include <bit>

namespace quorate::service {
namespace {

env::Histogram& StageSeconds(env::Metrics& metrics, const char* stage) {
  return metrics.GetHistogram("quorate_push_stage_seconds", "Time that pushes spend in each stage",
                              {{"stage", stage}}, env::LatencyBounds());
}

env::Counter& Fetches(env::Metrics& metrics, const char* by) {
  return metrics.GetCounter("quorate_fetches_total", "Fetches by what answered them", {{"by", by}});
}

}  // namespace

ServiceMetrics::ServiceMetrics(env::Metrics& metrics)
    : ref_cache_hits(metrics.GetCounter("quorate_ref_cache_hits_total",
                                        "Reference answers served from the cache", {})),
      ref_cache_misses(metrics.GetCounter("quorate_ref_cache_misses_total",
                                          "Reference answers that were rendered", {})),
      view_cache_hits(
          metrics.GetCounter("quorate_view_cache_hits_total", "Fetches on a cached view", {})),
      view_cache_misses(
          metrics.GetCounter("quorate_view_cache_misses_total", "Views that were rendered", {})),
      pack_cache_hits(metrics.GetCounter("quorate_pack_cache_hits_total",
                                         "Fetches and downloads that shared an answer", {})),
      pack_cache_misses(metrics.GetCounter("quorate_pack_cache_misses_total",
                                           "Fetches and downloads that began an answer to share",
                                           {})),
      pack_cache_bytes(metrics.GetGauge("quorate_pack_cache_bytes",
                                        "Disk space reserved by the pack cache", {})),
      children_started(metrics.GetCounter("quorate_git_children_started_total",
                                          "git processes started for fetches", {})),
      fetches_by_process(Fetches(metrics, "process")),
      fetches_by_memory(Fetches(metrics, "memory")),
      fetches_by_cache(Fetches(metrics, "cache")),
      push_parse_seconds(StageSeconds(metrics, "parse")),
      push_index_seconds(StageSeconds(metrics, "index")),
      push_commit_seconds(StageSeconds(metrics, "commit")),
      fetches_over_limit_(
          metrics.GetCounter("quorate_fetches_over_limit_total",
                             "Fetches that limits.in_process_fetch_objects sent to Git", {})),
      metrics_(metrics) {
}

bool ServiceMetrics::CountFetchOverLimit() {
  fetches_over_limit_.Add();
  return std::has_single_bit(++over_limit_);
}

void ServiceMetrics::CountPush(const std::string& outcome) {
  metrics_.GetCounter("quorate_pushes_total", "Pushes by outcome", {{"outcome", outcome}}).Add();
}

}  // namespace quorate::service
