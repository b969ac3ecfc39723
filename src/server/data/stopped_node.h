// StoppedNode: the store of a data directory whose node is stopped, and stays so while this object exists. Blocks.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/result.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/volume_marks.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/prometheus_metrics.h"
#include "env/posix/spdlog_logger.h"
#include "env/posix/thread_pool.h"
#include "kv/rocksdb_store.h"
#include "log/log_store.h"

namespace quorate::server {

class StoppedNode {
 public:
  Status Open(const std::string& data, const kv::RocksDbOptions& options) {
    return Open(QUORATE_TRY(cluster::DataDirectory::OpenStopped(data, files_)), options);
  }
  Status Open(std::unique_ptr<cluster::DataDirectory> directory,
              const kv::RocksDbOptions& options) {
    directory_ = std::move(directory);
    const cluster::VolumeMarks marks(*directory_, files_);
    if (const auto fault = marks.CheckStoreFiles()) {
      return fault->Explain(directory_->path(), !marks.others().empty());
    }
    return OpenStore(options);
  }
  // Reads the store without comparing its files with the marks of the disks.
  Status OpenUnchecked(const std::string& data) {
    directory_ = QUORATE_TRY(cluster::DataDirectory::OpenStopped(data, files_));
    return OpenStore({.read_only = true});
  }

  const cluster::DataDirectory& directory() const { return *directory_; }
  kv::Store& store() { return *store_; }
  const log::LogStore& logs() const { return *logs_; }

 private:
  Status OpenStore(const kv::RocksDbOptions& options) {
    store_ = QUORATE_TRY(kv::RocksDbStore::Open(directory_->database(), options, logger_));
    logs_ = std::make_unique<log::LogStore>(*store_, pool_.NewStrand(), log::LogStoreOptions{},
                                            logger_, metrics_);
    return Ok();
  }

  env::PosixClock clock_;
  env::SpdlogLogger logger_{clock_, {.level = env::Severity::kError, .json = false}};
  env::PrometheusMetrics metrics_;
  env::PosixFileSystem files_;
  env::ThreadPool pool_{{.name = "recover", .threads = 1}};
  std::unique_ptr<cluster::DataDirectory> directory_;
  std::unique_ptr<kv::RocksDbStore> store_;
  std::unique_ptr<log::LogStore> logs_;
};

}  // namespace quorate::server
