#include "service/layer.h"

#include <atomic>
#include <chrono>
#include <optional>
#include <semaphore>
#include <string_view>
#include <utility>

#include "query/repo.h"
#include "service/admission/concurrency_limiter.h"
#include "service/fetch/pack_cache.h"
#include "service/fetch/ref_cache.h"
#include "service/fetch/view_cache.h"
#include "service/lfs/upload_space.h"
#include "service/service_metrics.h"
#include "service/services.h"
#include "service/write/commit_queue.h"

namespace quorate::service {
namespace {

constexpr int kJobsMax = 2;  // Each takes a thread of the `git` pool, and git processes.

}  // namespace

struct ServiceLayer::Parts {
  Parts(ServiceOptions its_options, const ServiceDeps& its_deps)
      : options(std::move(its_options)), deps(its_deps) {}

  Status OpenCaches();
  ConcurrencyLimiterOptions Limits(std::string_view what) const {
    return {.running_max = options.children_max,
            .waiting_max = options.children_waiting_max,
            .wait_max = options.child_wait,
            .what = what};
  }
  env::Gauge& QueryProcesses(const std::string& kind) const {
    return deps.metrics.GetGauge("quorate_query_processes", "git processes that run for queries.",
                                 {{"for", kind}});
  }

  ConcurrencyLimiterOptions LfsLimits(std::string_view what) const {
    return {.running_max = options.lfs_transfers_max,
            .waiting_max = options.children_waiting_max,
            .wait_max = std::chrono::seconds(20),  // git-lfs gives up after 30 s of silence.
            .what = what};
  }
  env::Gauge& LfsTransfers(const std::string& operation) const {
    return deps.metrics.GetGauge("quorate_lfs_transfers", "Running transfers of LFS files.",
                                 {{"operation", operation}});
  }

  const ServiceOptions options;
  const ServiceDeps deps;
  ServiceMetrics metrics{deps.metrics};
  RefCache refs{options.ref_cache_bytes_max, metrics.ref_cache_hits, metrics.ref_cache_misses};
  ConcurrencyLimiter children{{.running_max = options.children_max,
                               .waiting_max = options.children_waiting_max,
                               .wait_max = options.child_wait},
                              deps.clock,
                              metrics.children_running};
  // A gate of its own: pushes must not wait for slow fetches, nor fetches for slow pushes.
  ConcurrencyLimiter indexers{{.running_max = options.children_max,
                               .waiting_max = options.children_waiting_max,
                               .wait_max = options.child_wait,
                               .what = "large pushes"},
                              deps.clock,
                              metrics.indexers_running};
  ConcurrencyLimiter streams{{.running_max = options.children_max,
                              .waiting_max = options.children_waiting_max,
                              .wait_max = options.child_wait},
                             deps.clock,
                             metrics.streams_running};
  ConcurrencyLimiter queries{Limits("queries"), deps.clock, QueryProcesses("queries")};
  ConcurrencyLimiter callbacks{Limits("queries"), deps.clock, QueryProcesses("quarantines")};
  ConcurrencyLimiter downloads{Limits("downloads"), deps.clock, QueryProcesses("downloads")};
  ConcurrencyLimiter remotes{Limits("mirrors and imports"), deps.clock, QueryProcesses("remotes")};
  ConcurrencyLimiter lfs_uploads{LfsLimits("LFS uploads"), deps.clock, LfsTransfers("upload")};
  ConcurrencyLimiter lfs_downloads{LfsLimits("LFS downloads"), deps.clock,
                                   LfsTransfers("download")};
  UploadSpace lfs_space{[this] { return deps.node.SpareBytes(); }};
  query::Caches query_caches;
  CommitQueues commit_queues{deps.clock, deps.metrics};
  std::unique_ptr<ViewCache> views;
  std::shared_ptr<PackCache> packs;
  std::atomic<bool> stopping = false;
  std::counting_semaphore<> jobs{kJobsMax};
  std::optional<Services> services;
};

Status ServiceLayer::Parts::OpenCaches() {
  views =
      QUORATE_TRY(ViewCache::Open(options.views_directory, options.views_max, deps.files, deps.git,
                                  metrics.view_cache_hits, metrics.view_cache_misses));
  packs = QUORATE_TRY(PackCache::Open(
      {.directory = options.views_directory + "/packs",  // Views are called <number>.git.
       .bytes_max = options.pack_cache_bytes_max,
       .answer_bytes_max = options.pack_cache_answer_bytes_max,
       .age_max = options.pack_cache_age_max},
      {.files = deps.files,
       .pool = deps.cache,
       .clock = deps.clock,
       .logger = deps.logger,
       .bytes = metrics.pack_cache_bytes,
       .spare_bytes = [&node = deps.node] { return node.SpareBytes(); }},
      deps.timers, metrics.pack_cache_hits, metrics.pack_cache_misses));
  deps.node.OnErased([weak = std::weak_ptr<PackCache>(packs)] {
    if (const std::shared_ptr<PackCache> cache = weak.lock()) {
      cache->ForgetAll();
    }
  });
  return Ok();
}

ServiceLayer::ServiceLayer(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {
}

ServiceLayer::~ServiceLayer() = default;

Result<std::unique_ptr<ServiceLayer>> ServiceLayer::Open(ServiceOptions options,
                                                         const ServiceDeps& deps) {
  auto parts = std::make_unique<Parts>(std::move(options), deps);
  QUORATE_TRY(parts->OpenCaches());
  parts->services.emplace(Services{.options = parts->options,
                                   .deps = parts->deps,
                                   .metrics = parts->metrics,
                                   .refs = parts->refs,
                                   .views = *parts->views,
                                   .packs = *parts->packs,
                                   .children = parts->children,
                                   .indexers = parts->indexers,
                                   .streams = parts->streams,
                                   .queries = parts->queries,
                                   .callbacks = parts->callbacks,
                                   .downloads = parts->downloads,
                                   .remotes = parts->remotes,
                                   .lfs_uploads = parts->lfs_uploads,
                                   .lfs_downloads = parts->lfs_downloads,
                                   .lfs_space = parts->lfs_space,
                                   .query_caches = parts->query_caches,
                                   .commit_queues = parts->commit_queues,
                                   .stopping = parts->stopping,
                                   .jobs = parts->jobs});
  return std::unique_ptr<ServiceLayer>(new ServiceLayer(std::move(parts)));
}

const Services& ServiceLayer::services() const {
  return *parts_->services;
}

void ServiceLayer::BeginStop() {
  parts_->stopping.store(true);
}

}  // namespace quorate::service
