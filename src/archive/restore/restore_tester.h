// RestoreTester runs a restore test of every repository once per interval, and compares the result
// with the state that the server had at the same entry.
//
// The leader of the meta partition gives each repository a record (restore_test_records.h). Any
// node with a replica may claim a test that is due, and runs one test at a time. The node reads
// only its store, so a sleeping repository stays asleep. If the node dies, its claim lapses. Two
// tests of one repository cost time but do no harm.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/contents/restore_test_index.h"
#include "archive/contents/restore_test_records.h"
#include "archive/format/archive_files.h"
#include "archive/restore/test_restore.h"
#include "cluster/common/periodic_tasks.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"

namespace quorate::archive {

class RestoreTester {
 public:
  static constexpr int kThreads = 2;

  struct Options {
    // An interval of 0 turns restore tests off.
    std::chrono::seconds interval = kDefaultRestoreTestInterval;
    // True if old files of the archive expire. Otherwise KeepRecords() removes the last recorded
    // outcome of expiry.
    bool has_expiry = false;
  };
  // All references must outlive this object.
  struct Deps {
    const cluster::Metadata& metadata;
    cluster::RepositoryManager& repositories;
    RestoreTestRunner restore_test;
    // The tasks need a pool whose threads may block.
    cluster::PeriodicTasks::Deps tasks;
    std::stop_token cancelled;
    // The server shares the index with the code that reports status and metrics.
    std::shared_ptr<RestoreTestIndex> index = std::make_shared<RestoreTestIndex>(metadata);
  };
  RestoreTester(ArchiveFiles files, Options options, Deps deps);

  void Start();
  // Blocks until the tasks have ended. The caller must request a stop on `cancelled` first.
  void Stop();

  // Start() schedules the next two methods. Each blocks, and runs on one thread at a time.
  //
  // KeepRecords() sets the metrics. On the leader of the meta partition it also adds and removes
  // records.
  Status KeepRecords();
  // Tests one repository, if any is due.
  Status TestNext();

 private:
  Status UpdateRecords();
  Status SetMetrics();
  Result<std::int64_t> FindOverdueSeconds() const;
  Result<std::vector<PartitionId>> ListDue(std::int64_t within) const;
  bool IsDue(const RestoreTestIndex::Times& record, std::int64_t now) const;
  Result<std::optional<RestoreTestRecord>> Claim(PartitionId partition);
  Status CheckTarget(const std::string& archive) const;
  Status TestOne(PartitionId partition, const std::string& archive);
  Result<Lsn> FindArchivedEntry(PartitionId partition,
                                const std::optional<ArchivedPosition>& position) const;
  Result<ArchivedRepository> FindInManifest(PartitionId partition,
                                            const std::optional<ArchivedPosition>& position);
  Result<std::set<PartitionId>> ListUpcoming() const;
  Status ReadManifest(PartitionId partition, bool must_exist);
  Status Record(PartitionId partition, RestoreTestRecord record, const Status& outcome,
                std::int64_t begun);

  std::int64_t Now() const { return deps_.metadata.wall_clock.NowSeconds(); }
  // Returns `pause` in seconds, shortened if the test interval is short.
  std::int64_t Scaled(std::chrono::seconds pause) const;

  const ArchiveFiles files_;
  const Options options_;
  const Deps deps_;
  cluster::PeriodicTasks keeping_;
  cluster::PeriodicTasks testing_;

  // TestNext() owns the following members. Times are in seconds since 1970.
  std::vector<PartitionId> due_;
  std::int64_t searched_at_ = 0;
  // The manifest's records for the next tests. They are cached, because reading the manifest may
  // take thousands of requests.
  std::map<PartitionId, ArchivedRepository> manifest_;
  std::int64_t manifest_read_at_ = 0;
};

}  // namespace quorate::archive
