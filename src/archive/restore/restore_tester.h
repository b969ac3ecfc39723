// RestoreTester restores every repository from the archive on trial, once in an interval, and compares the result with the
// state that the server had at that entry.
//
// The leader of the meta partition gives each repository a record (trial_records.h). Any node with a replica may claim
// one that is due, and rehearses one at a time. It reads only its store, so a sleeping repository sleeps on. If the node
// dies, its claim lapses. Two rehearsals of one repository cost time, and do no harm.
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
#include "env/wall_clock.h"

namespace quorate::archive {

class RestoreTester {
 public:
  static constexpr int kThreads = 2;

  struct Options {
    std::chrono::seconds interval = kDefaultRestoreTestInterval;  // 0: there are no rehearsals.
    bool has_expiry = false;  // Otherwise the last verdict of expiry is obsolete.
  };
  // All references outlive it.
  struct Deps {
    const cluster::Metadata& metadata;
    cluster::RepositoryManager& repositories;
    RestoreTestRunner restore_test;
    cluster::PeriodicTasks::Deps tasks;  // Its pool may block.
    std::stop_token cancelled;
    std::shared_ptr<RestoreTestIndex> index =
        std::make_shared<RestoreTestIndex>(metadata);  // The status may share it.
  };
  RestoreTester(ArchiveFiles files, Options options, Deps deps);

  void Start();
  // Blocks. The caller requests `cancelled` first.
  void Stop();

  // The two tasks that Start() schedules. Each blocks, and runs on one thread at a time.
  // Sets the metrics. On the leader of the meta partition it also adds and removes records.
  Status KeepRecords();
  // Rehearses one repository, if any is due.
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
  // A pause in seconds, shortened for a short interval.
  std::int64_t Scaled(std::chrono::seconds pause) const;

  const ArchiveFiles files_;
  const Options options_;
  const Deps deps_;
  cluster::PeriodicTasks keeping_;
  cluster::PeriodicTasks testing_;

  // Of TestNext().
  std::vector<PartitionId> due_;  // The most urgent one last.
  std::int64_t searched_at_ = 0;
  // For the next rehearsals. Reading it may take thousands of requests.
  std::map<PartitionId, ArchivedRepository> manifest_;
  std::int64_t manifest_read_at_ = 0;
};

}  // namespace quorate::archive
