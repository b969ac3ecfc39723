// ExpiryJob runs expiry on the leader of the meta partition, once in each SweepInterval(). The wall clock only schedules it.
//
// The key archive/expiry has the schedule, so it outlasts restarts and changes of leaders. A pass may take several runs: after
// an interruption the trials continue with the repository at which they stood. One that is interrupted twice waits for the
// next pass. Calls block.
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
  // All references outlive it.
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
  // `keep` is the retention time; 0: it is never due.
  ExpiryJob(std::chrono::seconds keep, Deps deps);

  // These two are for one thread at a time.
  Result<bool> IsDue();
  // Logs its outcome.
  void Run();

  // Any thread. Reads only this node's store.
  Status SetMetric() const;

 private:
  struct Pass {
    std::int64_t due = 0;  // In seconds since 1970.
    PartitionId next{};    // Lower ones have had their trials.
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

  // Monotonic.
  std::chrono::nanoseconds not_before_;
  std::optional<std::chrono::nanoseconds> first_at_;  // Nothing: this process has had a run.
  std::chrono::seconds pause_{0};                     // After a run that was interrupted.
};

}  // namespace quorate::archive
