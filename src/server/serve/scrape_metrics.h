// The metrics that are computed when they are scraped: those of the process, and those of the cluster as this node sees it.
// They need no other node, so they outlast the majority.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "archive/contents/restore_test_index.h"
#include "base/mutex.h"
#include "cluster/membership.h"
#include "cluster/node.h"
#include "env/clock.h"
#include "env/metrics.h"

namespace quorate::server {

// Safe from any thread.
class ScrapeMetrics {
 public:
  // Both outlive it.
  ScrapeMetrics(const env::Clock& clock, env::Metrics& metrics);

  // Blocks.
  void Update(const cluster::Node& node, archive::RestoreTestIndex& restore_tests, bool ready);

 private:
  void UpdateProcess() QUORATE_REQUIRES(mutex_);
  void UpdatePeers(const cluster::Membership& membership) QUORATE_REQUIRES(mutex_);
  void UpdateGroups(const cluster::ClusterDescription& cluster);
  void UpdateConditions(const cluster::ClusterDescription& cluster,
                        archive::RestoreTestIndex& restore_tests) QUORATE_REQUIRES(mutex_);
  void Set(const char* name, const char* help, double value);

  const env::Clock& clock_;
  env::Metrics& metrics_;
  Mutex mutex_;
  std::set<std::pair<std::string, env::Labels>> peer_gauges_ QUORATE_GUARDED_BY(mutex_);
  // The count of a condition stays here as 0 after it has ended.
  std::map<std::pair<std::string, cluster::Severity>, double> conditions_
      QUORATE_GUARDED_BY(mutex_);
  double cpu_seconds_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::chrono::nanoseconds groups_due_ QUORATE_GUARDED_BY(mutex_) = std::chrono::nanoseconds::min();
};

}  // namespace quorate::server
