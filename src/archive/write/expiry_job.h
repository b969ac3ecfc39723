// ExpiryJob runs expiry on the leader of the meta partition, once in each SweepInterval(). The wall
// clock only schedules it.
//
// The key archive/expiry has the schedule, which therefore survives restarts and leader changes. A
// pass may take several runs: after an interruption, the restore tests resume with the repository
// at which they stopped. A repository whose test is interrupted twice waits for the next pass.
// Calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "archive/contents/identity.h"
#include "archive/format/archive_files.h"
#include "archive/restore/test_restore.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "env/clock.h"
#include "env/logger.h"
#include "env/metrics.h"

namespace quorate::archive {

class ExpiryJob {
 public:
  // All references must outlive this object.
  struct Deps {
    ArchiveFiles& files;
    const ArchiveIdentity& identity;
    const cluster::Metadata& metadata;
    const env::Clock& clock;
    env::Logger& logger;
    env::Metrics& metrics;
    RestoreTestRunner restore_test;
    std::function<Status()> confirm_alone;  // WriterEpoch::ConfirmAlone()
    std::stop_token cancelled;
  };
  // `keep` is the retention time. If it is 0, expiry is never due.
  ExpiryJob(std::chrono::seconds keep, Deps deps);

  // One thread at a time may call IsDue() and Run().
  Result<bool> IsDue();
  // Runs or resumes a pass, and logs its outcome.
  void Run();

  // Reports how overdue expiry is. It reads only this node's store, and is safe from any thread.
  Status SetMetric() const;

 private:
  struct Pass {
    // The time at which the pass is due, in seconds since 1970.
    std::int64_t due = 0;
    // The partition with which the pass resumes. Lower partitions have had their restore tests.
    PartitionId next{};
    bool has_refusal = false;

    std::string Encode() const;
    static std::optional<Pass> Decode(std::string_view text);
  };

  bool IsResponsible() const;
  Result<std::optional<Pass>> ReadPass() const;
  Status RecordPass(const Pass& pass) const;
  Status RecordVerdict(const Status& verdict) const;
  Status RunPass();

  const std::chrono::seconds keep_;
  const std::chrono::seconds interval_;
  const Deps deps_;

  // The following times come from the monotonic clock.
  std::chrono::nanoseconds not_before_;
  // The time of the first run, or nullopt once this process has completed a run.
  std::optional<std::chrono::nanoseconds> first_at_;
  // The current backoff after an interrupted run.
  std::chrono::seconds pause_{0};
};

}  // namespace quorate::archive
