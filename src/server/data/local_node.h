// A node in this process: what `quorate serve` opens, and what commands open that work on a data directory.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "cluster/node.h"
#include "env/posix/child.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/mounts.h"
#include "env/posix/prometheus_metrics.h"
#include "env/posix/random.h"
#include "env/posix/spdlog_logger.h"
#include "env/posix/timers.h"
#include "env/wall_clock.h"
#include "kv/rocksdb_store.h"
#include "server/config/config.h"
#include "server/process/executor.h"

namespace quorate::server {

int Threads(const Config& config);
cluster::NodeOptions NodeOptionsOf(const Config& config);

// A node that no other node and no client can reach.
class LocalNode {
 public:
  // Opens or bootstraps the data directory.
  static Result<std::unique_ptr<LocalNode>> Open(const std::string& data);
  // A new node whose data is thrown away, so its store makes no write durable. `files` outlives it.
  static Result<std::unique_ptr<LocalNode>> OpenScratch(const std::string& data,
                                                        env::FileSystem& files);
  ~LocalNode();

  LocalNode(const LocalNode&) = delete;
  LocalNode& operator=(const LocalNode&) = delete;

  cluster::Node& node() { return *node_; }

 private:
  explicit LocalNode(Config config);
  static Result<std::unique_ptr<LocalNode>> Prepare(const std::string& data);
  Status Start(cluster::NodeOptions options, env::FileSystem& files);

  const Config config_;
  env::PosixClock clock_;
  env::WallClock wall_{clock_};
  env::SpdlogLogger logger_{clock_, {.level = env::Severity::kError, .json = false}};
  env::PrometheusMetrics metrics_;
  env::PosixRandom random_;
  env::PosixFileSystem files_;
  env::PosixMounts mounts_;
  env::PosixChildLauncher children_;
  env::PosixTimers timers_;
  std::unique_ptr<kv::RocksDbStore> scratch_store_;
  Executor executor_{Threads(config_), metrics_};
  std::unique_ptr<cluster::Node> node_;
};

}  // namespace quorate::server
