// ServerWriter writes the files below server/ while this node leads the meta partition.
//
// Observe() notes what the keys are, with the time, and never touches the archive. Flush() writes what was noted. So the
// moments of an outage can be restored afterwards, as long as this process lives.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "archive/format/server_records.h"
#include "archive/write/positions.h"
#include "archive/write/tenure.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/node.h"
#include "env/clock.h"

namespace quorate::archive {

class ServerWriter {
 public:
  // All references outlive it.
  struct Deps {
    Tenure& tenure;
    cluster::Node& node;
    const env::Clock& clock;
    std::chrono::seconds keep;
  };
  explicit ServerWriter(const Deps& deps) : deps_(deps) {}

  // Each of the two is for one thread at a time, and blocks. New positions alone wait for a minute, unless it is the `last` time.
  // `archive` is the id of the archive, or empty while that is unknown.
  Status Observe(bool last, const std::string& archive);
  Status Flush();

  // Any thread.

  // The time of the oldest change that waits for Flush().
  std::optional<std::int64_t> oldest_unix_micros() const;
  // Whether Observe() has seen all that is applied.
  bool HasSeenAll() const;
  bool has_deferred() const { return deferred_ && deps_.node.meta().status().leading; }
  // The positions of repositories that no longer exist, as removals.
  KeyValues TakeOrphans();

 private:
  struct Pending {
    ServerFileName name;
    ServerFile file;
    Term term;
    bool begins_term = false;
  };

  bool IsUrgent(const RecordChanges& changes) const;
  void Add(const txn::Snapshot& snapshot, ServerRecords records, RecordChanges changes,
           bool begins_term, bool rewrites);

  const Deps deps_;

  // Of Observe().
  ServerRecords noted_;
  Term noted_term_;
  std::optional<std::string> noted_rewrite_;  // The value of kRewriteManifestKey.
  bool noted_as_manifest_ = false;
  std::atomic<bool> deferred_{false};
  std::chrono::nanoseconds noted_at_{0};
  std::chrono::nanoseconds all_at_{0};
  std::chrono::nanoseconds rests_until_{0};
  std::size_t files_since_all_ = 0;
  std::size_t keys_since_all_ = 0;

  mutable Mutex mutex_;  // Guards what follows.
  std::deque<Pending> pending_ QUORATE_GUARDED_BY(mutex_);
  std::size_t pending_keys_ QUORATE_GUARDED_BY(mutex_) = 0;
  Lsn seen_ QUORATE_GUARDED_BY(mutex_);
  KeyValues orphans_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::archive
