// ServerWriter writes the files below server/ while this node leads the meta partition.
//
// Observe() notes what the keys are, with the time, and never touches the archive. Flush() writes what was noted. So the
// moments of an outage can be restored afterwards, as long as this process lives.
//
// Most files have only the changed keys (manifest_keys.h). The more keys there are, the rarer is a file with all of them.
//
// Each file has the running time, by which older ones expire (manifest_ages.h). A tick of that counter causes no file.
//
// A file precedes and follows each step of the clock, and one ends a planned stop. They tell a reader within a second or two
// how long a clock was wrong (manifest_times.h).
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "archive/contents/positions.h"
#include "archive/format/server_records.h"
#include "archive/write/clock_steps.h"
#include "archive/write/manifest_keys.h"
#include "archive/write/writer_epoch.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"
#include "env/clock.h"

namespace quorate::archive {

class ServerWriter {
 public:
  // All references outlive it.
  struct Deps {
    WriterEpoch& writer_epoch;
    const cluster::Metadata& metadata;
    cluster::RepositoryManager& repositories;
    const env::Clock& clock;
    std::chrono::seconds keep;
  };
  explicit ServerWriter(const Deps& deps) : deps_(deps) {}

  // Each of the two is for one thread at a time, and blocks. New positions alone wait for a minute, unless it is the `last` time.
  // `archive` is the id of the archive, or empty while that is unknown.
  Status Observe(bool last, const std::string& archive);
  Status Flush();

  // Any thread.

  // The age of the oldest change that the archive lacks, counted from its commit or up to one Observe() earlier. A change that
  // Observe() has not read counts, too. Nothing: this node knows of no such change.
  std::optional<std::chrono::nanoseconds> FindLag() const;
  // Whether this node leads, and has written no file in its term. It then cannot know what the former leader has left out.
  bool AwaitsFirstFile() const;
  // Whether Observe() has seen all that is applied, and Flush() has written it.
  bool HasWrittenAll() const;
  bool has_deferred() const {
    return (deferred_ || stepped_) && deps_.metadata.meta.status().leading;
  }
  // Keys that the caller should commit: the positions of repositories that no longer exist, as removals, and after a step of
  // the clock kRewriteManifestKey and the record of its fault.
  KeyValues TakeKeys();
  // Their commit has failed. Keeps those that Observe() would not find again.
  void ReturnKeys(KeyValues keys);

 private:
  struct Pending {
    ManifestFileName name;
    ManifestFile file;
    Term term;
    bool begins_term = false;
    std::chrono::nanoseconds since{0};  // None of its changes is older.
  };
  // All that was committed before `time` lies at or below `lsn`.
  struct Mark {
    Lsn lsn{};
    std::chrono::nanoseconds time{0};
  };

  void ReadClock();
  Status ReadKeys(bool last, const std::string& archive);
  std::optional<Term> FindLeadingTerm() const;
  Status NoteKeys(const txn::Snapshot& snapshot, bool is_due, bool last);
  std::chrono::seconds FindHeartbeat() const;
  Result<std::optional<ClusterProgress>> FindProgress(const txn::Snapshot& snapshot) const;
  bool IsUrgent() const;
  bool IsAllDue() const;
  Result<ManifestFile> TakeFile(const txn::Snapshot& snapshot, bool all);
  void Queue(const ManifestFileName& name, ManifestFile file, bool begins_term);

  const Deps deps_;

  // Of Observe().
  std::unique_ptr<ManifestKeys> keys_;  // Null while another node leads.
  Term noted_term_;
  Lsn noted_lsn_;
  std::int64_t noted_unix_micros_ = 0;
  bool noted_last_ = false;  // A planned stop has its file.
  ClockSteps steps_;
  bool leads_ = false;  // At the last reading of the clock, with a file of its own term.
  std::atomic<bool> stepped_{false};          // No file has been noted since the clock was set.
  std::optional<std::string> noted_rewrite_;  // The value of kRewriteManifestKey.
  std::optional<ClusterProgress> noted_progress_;
  std::atomic<bool> deferred_{false};
  std::chrono::nanoseconds noted_at_{0};
  std::chrono::nanoseconds all_at_{0};
  std::size_t keys_in_all_ = 0;
  std::size_t files_since_all_ = 0;
  std::size_t keys_since_all_ = 0;

  mutable Mutex mutex_;  // Guards what follows.
  std::deque<Pending> pending_ QUORATE_GUARDED_BY(mutex_);
  std::size_t pending_keys_ QUORATE_GUARDED_BY(mutex_) = 0;
  Position seen_ QUORATE_GUARDED_BY(mutex_);
  // Observe() has seen all that was committed before this time.
  std::chrono::nanoseconds seen_until_ QUORATE_GUARDED_BY(mutex_){0};
  Mark awaited_ QUORATE_GUARDED_BY(mutex_);  // It advances `seen_until_` while commits never pause.
  Term written_term_ QUORATE_GUARDED_BY(mutex_);
  KeyValues to_commit_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
