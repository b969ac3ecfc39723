// Services: what all operations share. ServiceLayer owns it.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>

#include "cluster/common/repository.h"
#include "service/layer.h"
#include "service/service_metrics.h"

namespace quorate::query {
struct Caches;
}

namespace quorate::service {

class Admission;
class CommitQueues;
class FileVerifier;
class PackCache;
class RefCache;
class UploadSpace;
class ViewCache;

extern const std::string_view kAgent;  // What this server calls itself.

// Safe from any thread. Outlives all requests.
struct Services {
  const ServiceOptions& options;
  const ServiceDeps& deps;
  ServiceMetrics& metrics;
  RefCache& refs;
  ViewCache& views;
  PackCache& packs;
  Admission& admission;
  UploadSpace& lfs_space;
  FileVerifier& lfs_verifier;
  query::Caches& query_caches;
  CommitQueues& commit_queues;
  const std::atomic<bool>& stopping;
};

using RepositoryHandle = std::shared_ptr<cluster::Repository>;

}  // namespace quorate::service
