// StoppedData opens the data directory of a stopped node as far as its damage allows. It writes nothing there, and no node
// can start meanwhile. Safe from any thread after Open(); calls block.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "env/posix/prometheus_metrics.h"
#include "env/posix/spdlog_logger.h"
#include "env/posix/thread_pool.h"
#include "exporter/report.h"
#include "kv/rocksdb_store.h"
#include "log/log_store.h"
#include "txn/snapshot.h"

namespace quorate::exporter {

class StoppedData {
 public:
  // Whether `path` has any part of a data directory.
  static bool IsAt(const std::string& path, env::FileSystem& files);

  // Reports damage, and goes on. Fails if the node runs, if a newer release has written the directory, or if this process
  // may not read it.
  Status Open(const std::string& path, Reporter& reporter);

  // The directory, and its folders that may be symbolic links.
  std::vector<std::string> ListFolders() const;
  // Empty if it is unknown.
  const std::string& cluster() const { return cluster_; }
  // 0 if it is unknown.
  NodeId node() const { return node_; }
  // The store is older than the objects, or cannot be opened.
  bool has_lost_writes() const { return has_lost_writes_; }

  // The partitions of which the node has a log or a folder, ascending.
  std::vector<PartitionId> ListPartitions() const;
  struct Replica {
    StorageId storage_id;
    bool is_set_aside = false;  // The node was waiting for a copy that replaces it.
    std::string folder{};
    bool has_records = true;  // Otherwise the store has none, or those of other data under this id.
  };
  std::optional<Replica> FindReplica(PartitionId partition) const;
  // All former replicas of repositories, including those that FindReplica() returns.
  struct SetAside {
    Replica replica;
    std::string place{};                // Its folder, below partitions/.
    std::optional<std::string> name{};  // If a recovery did not choose it. Empty: unknown.
  };
  const std::vector<SetAside>& set_aside() const { return former_; }
  Result<txn::Snapshot> ReadState(StorageId storage_id) const;
  // REQUIRES for both: ReadState() has succeeded.
  const log::LogStore& logs() const { return *logs_; }
  bool IsFenced(const txn::Snapshot& state) const;

 private:
  // Takes the directory's lock without writing to its file.
  class ReadingFiles final : public env::PosixFileSystem {
   public:
    Result<std::unique_ptr<env::FileLock>> Lock(const std::string& path) override;
  };

  Status Lock();
  Status OpenStore(Reporter& reporter);
  void CompareVolumes(Reporter& reporter);
  void ListNumbers(Reporter& reporter);
  void ListSetAside(Reporter& reporter);
  void AddUnrecorded(const std::string& place, std::string_view number);
  std::string FolderOf(StorageId storage_id) const;

  env::PosixClock clock_;
  env::SpdlogLogger logger_{clock_, {.level = env::Severity::kError, .json = false}};
  env::PrometheusMetrics metrics_;
  ReadingFiles files_;
  env::ThreadPool pool_{{.name = "export", .threads = 1}};
  std::string path_;
  std::unique_ptr<cluster::DataDirectory> directory_;
  // Null if they cannot be read.
  std::unique_ptr<kv::RocksDbStore> store_;
  std::unique_ptr<log::LogStore> logs_;
  std::unique_ptr<cluster::LocalRecords> records_;
  std::vector<StorageId> storage_ids_;  // By partition, then ascending.
  std::vector<StorageId> set_aside_;    // Ascending.
  std::vector<SetAside> former_;
  std::string cluster_;
  NodeId node_{};
  bool has_lost_writes_ = false;
};

}  // namespace quorate::exporter
