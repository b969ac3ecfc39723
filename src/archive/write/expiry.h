// Expiry deletes the files that no moment of the retention time needs. Calls block, and fail like ArchiveFiles.
//
// It is planned from the archive alone, so a server and `quorate backup expire` do the same. Writers may continue meanwhile:
// they build only on the newest base of a repository that exists, which never expires, and they claim LFS files
// before they count on them (lfs_copies.h).
//
// The retention time is running time, and ends with the newest manifest (manifest_ages.h). Only the manifests show that
// a file is obsolete. A wrong clock may have named any file, so the time in a name can only keep it longer.
//
// docs/internals/fault-model.md lists the evidence for each kind of deletion.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/restore/test_restore.h"
#include "base/result.h"
#include "env/clock.h"

namespace quorate::archive {

// Parses a retention time such as "30d", "12h", or "90s" for experiments. An empty text gives 0,
// which keeps everything.
Result<std::chrono::seconds> ParseKeep(std::string_view text);

// Returns the interval at which a server compares all repositories with the archive and runs
// expiry.
std::chrono::seconds SweepInterval(std::chrono::seconds keep);

struct ExpiryWitnesses {
  RestoreTestRunner restore_test;
  // Returns whether the server has this repository now. It is null without a server, and only the
  // manifests count then.
  std::function<bool(PartitionId)> is_live{};
  // Runs before each batch of deletions, because the restore tests may take hours.
  std::function<Status()> confirm = [] { return Ok(); };
};

// These callbacks let a later run resume an interrupted one. An error of a callback ends the run.
struct ExpiryProgress {
  // Runs before the restore test of a repository, in the order of partitions. If it returns false,
  // the repository's old files stay for now.
  std::function<Result<bool>(PartitionId)> may_try = [](PartitionId) { return true; };
  // Gets ExpiryPlan::CheckRefusals() of the refusals so far.
  std::function<Status(const Status&)> on_refusal = [](const Status&) { return Ok(); };
  // Runs when expiry has reached every repository.
  std::function<Status()> on_end = [] { return Ok(); };
};

struct ExpiryPlan {
  // The paths and sizes of the expired files, in an order of deletion that leaves the rest intact
  // after each step.
  std::vector<ListedFile> files;
  // The reasons why other files stay although they are old enough. Each begins with a repository.
  std::vector<std::string> refusals;
  // Every moment from this time on stays restorable, in microseconds since 1970. It is nullopt if
  // no manifest is old enough yet.
  std::optional<std::int64_t> since{};

  // Fails with kCorruption if the plan has refusals.
  Status CheckRefusals() const;
};

// Returns whether the newest manifest has a running time. Otherwise nothing expires.
Result<bool> CanExpire(const ArchiveFiles& files);

// Fails with kCorruption if a file is damaged without which the plan could be wrong.
Result<ExpiryPlan> PlanExpiry(const ArchiveFiles& files, std::chrono::seconds keep,
                              const ExpiryWitnesses& witnesses);
// Deletes the files that PlanExpiry() returns, except the LFS files that a writer claims meanwhile.
// Fails like PlanExpiry(), and at the end like CheckRefusals(). Returns ExpiryPlan::since. `clock`
// only measures the run.
//
// The call deletes replaced segments every few minutes, so an interrupted run keeps its progress. A
// restore test that fails with kUnavailable holds up only its repository, and that error is
// returned at the end.
Result<std::optional<std::int64_t>> Expire(ArchiveFiles& files, std::chrono::seconds keep,
                                           const ExpiryWitnesses& witnesses,
                                           const env::Clock& clock,
                                           const std::function<void(const ListedFile&)>& on_deleted,
                                           const ExpiryProgress& progress = {});

}  // namespace quorate::archive
