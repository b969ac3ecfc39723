#include "service/layer.h"

#include <atomic>
#include <optional>
#include <utility>

#include "query/common/repo.h"
#include "service/admission/admission.h"
#include "service/fetch/pack_cache.h"
#include "service/fetch/ref_cache.h"
#include "service/fetch/view_cache.h"
#include "service/lfs/file_verifier.h"
#include "service/lfs/upload_space.h"
#include "service/service_metrics.h"
#include "service/services.h"
#include "service/write/commit_queue.h"

namespace quorate::service {

struct ServiceLayer::Parts {
  Parts(ServiceOptions its_options, const ServiceDeps& its_deps)
      : options(std::move(its_options)), deps(its_deps) {}

  Status OpenCaches();

  const ServiceOptions options;
  const ServiceDeps deps;
  ServiceMetrics metrics{deps.metrics};
  RefCache refs{options.ref_cache_bytes_max, metrics.ref_cache_hits, metrics.ref_cache_misses};
  const std::shared_ptr<Admission> admission = std::make_shared<Admission>(options, deps);
  UploadSpace lfs_space{[this] { return deps.node.repositories().SpareBytes(); }};
  std::atomic<bool> stopping = false;
  FileVerifier lfs_verifier{deps.lfs_hashes, deps.lfs_waits};
  query::Caches query_caches;
  CommitQueues commit_queues{deps.clock, deps.metrics};
  std::unique_ptr<ViewCache> views;
  std::shared_ptr<PackCache> packs;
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
       .spare_bytes = [&node = deps.node] { return node.repositories().SpareBytes(); }},
      deps.timers, metrics.pack_cache_hits, metrics.pack_cache_misses));
  deps.node.maintenance().OnErased([weak = std::weak_ptr<PackCache>(packs)] {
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
                                   .admission = *parts->admission,
                                   .lfs_space = parts->lfs_space,
                                   .lfs_verifier = parts->lfs_verifier,
                                   .query_caches = parts->query_caches,
                                   .commit_queues = parts->commit_queues,
                                   .stopping = parts->stopping});
  return std::unique_ptr<ServiceLayer>(new ServiceLayer(std::move(parts)));
}

const Services& ServiceLayer::services() const {
  return *parts_->services;
}

void ServiceLayer::BeginStop() {
  parts_->stopping.store(true);
}

void ServiceLayer::GiveUp() {
  parts_->lfs_verifier.GiveUp();
}

}  // namespace quorate::service
