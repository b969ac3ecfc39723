// Services: what all operations share. ServiceLayer owns it.
#pragma once

#include <atomic>
#include <memory>
#include <semaphore>
#include <string_view>

#include "cluster/node.h"
#include "service/layer.h"
#include "service/service_metrics.h"

namespace quorate::query {
struct Caches;
}

namespace quorate::service {

class CommitQueues;
class ConcurrencyLimiter;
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
  ConcurrencyLimiter& children;   // For `git upload-pack`.
  ConcurrencyLimiter& indexers;   // For `git index-pack` while a pack arrives.
  ConcurrencyLimiter& streams;    // For large fetches that are answered in process.
  ConcurrencyLimiter& queries;    // For the processes of queries.
  ConcurrencyLimiter& callbacks;  // The same for queries about a push that waits for their answer.
  ConcurrencyLimiter& downloads;  // The same for long answers, which a slow client holds up.
  ConcurrencyLimiter& remotes;    // For work with other Git servers, and for rewriting history.
  ConcurrencyLimiter& lfs_uploads;
  ConcurrencyLimiter& lfs_downloads;
  UploadSpace& lfs_space;
  query::Caches& query_caches;
  CommitQueues& commit_queues;
  const std::atomic<bool>& stopping;
  std::counting_semaphore<>& jobs;  // How many more long jobs, such as repacking, may run.
};

using RepositoryHandle = std::shared_ptr<cluster::Repository>;

}  // namespace quorate::service
