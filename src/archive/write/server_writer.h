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
  // All references must outlive this object.
  struct Deps {
    WriterEpoch& writer_epoch;
    const cluster::Metadata& metadata;
    cluster::RepositoryManager& repositories;
    const env::Clock& clock;
    std::chrono::seconds keep;
  };
  explicit ServerWriter(const Deps& deps) : deps_(deps) {}

  // Observe() and Flush() block, and each allows one thread at a time. If only positions have
  // changed, Observe() defers them for a minute, unless `last` announces a planned stop. `archive`
  // is the id of the archive, or empty while that is unknown.
  Status Observe(bool last, const std::string& archive);
  Status Flush();

  // The following methods are safe from any thread.

  // Returns the age of the oldest change that the archive lacks, counted from its commit or up to
  // one Observe() earlier. A change that Observe() has not read counts too. Returns nullopt if this
  // node knows of no such change.
  std::optional<std::chrono::nanoseconds> FindLag() const;
  // Returns whether this node leads but has written no file in its term. It then cannot know what
  // the former leader has left out.
  bool AwaitsFirstFile() const;
  // Returns whether Observe() has seen all applied entries, and Flush() has written them.
  bool HasWrittenAll() const;
  bool has_deferred() const {
    return (deferred_ || stepped_) && deps_.metadata.meta.status().leading;
  }
  // Returns the keys that the caller should commit. They remove the positions of repositories that
  // no longer exist. After a step of the clock, they include kRewriteManifestKey and the record of
  // the fault.
  KeyValues TakeKeys();
  // Takes back the keys from TakeKeys() after their commit has failed. It keeps those that
  // Observe() would not find again.
  void ReturnKeys(KeyValues keys);

 private:
  struct Pending {
    ManifestFileName name;
    ManifestFile file;
    Term term;
    bool begins_term = false;
    // No change in the file is older than this time.
    std::chrono::nanoseconds since{0};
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

  // Observe() owns the following members.
  std::unique_ptr<ManifestKeys> keys_;  // Null while another node leads.
  Term noted_term_;
  Lsn noted_lsn_;
  std::int64_t noted_unix_micros_ = 0;
  // True once the file for a planned stop has been noted.
  bool noted_last_ = false;
  ClockSteps steps_;
  // True if this node led at the last reading of the clock, and had noted a file in its term.
  bool leads_ = false;
  // True if no file has been noted since the clock was set.
  std::atomic<bool> stepped_{false};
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
  // This mark advances `seen_until_` even if commits never pause.
  Mark awaited_ QUORATE_GUARDED_BY(mutex_);
  Term written_term_ QUORATE_GUARDED_BY(mutex_);
  KeyValues to_commit_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
