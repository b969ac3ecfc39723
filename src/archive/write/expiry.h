// Expiry deletes the files that no moment since a given time needs. Calls block, and fail like ArchiveFiles.
//
// It is planned from the archive alone, so a server and `quorate backup expire` do the same. Writers may continue meanwhile:
// they build only on the newest base of a repository that exists, which never expires, and they claim LFS files
// before they count on them (lfs_copies.h).
//
// A wrong clock may have named any file, so the manifests must confirm that a file is old.
//
// docs/fault-model.md lists the evidence for each kind of deletion.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/server_records.h"
#include "archive/restore/trial.h"
#include "base/result.h"

namespace quorate::archive {

// A retention time: "30d", "12h", or for a trial "90s". An empty text is 0, which keeps everything.
Result<std::chrono::seconds> ParseKeep(std::string_view text);

// A server compares all repositories with the archive so often, and lets files expire so often.
std::chrono::seconds SweepInterval(std::chrono::seconds keep);

struct ExpiryWitnesses {
  Trial trial;
  // Whether the server has this repository now. Null: there is no server, and only the manifests know.
  std::function<bool(PartitionId)> is_live{};
  // Runs before each batch of deletions, because the trials may take hours.
  std::function<Status()> confirm = [] { return Ok(); };
};

// Lets a later run continue one that is interrupted. An error ends the run.
struct ExpiryProgress {
  // Precedes the trial of a repository, in the order of partitions. False: its old files stay for now.
  std::function<Result<bool>(PartitionId)> may_try = [](PartitionId) { return true; };
  // Gets ExpiryPlan::CheckRefusals() of the refusals so far.
  std::function<Status(const Status&)> on_refusal = [](const Status&) { return Ok(); };
  // The run has reached every repository.
  std::function<Status()> on_end = [] { return Ok(); };
};

struct ExpiryPlan {
  // Paths and sizes, in the order in which they may be deleted: after each step the rest is intact.
  std::vector<ListedFile> files;
  // Why other files stay although they are old enough. Each begins with a repository.
  std::vector<std::string> refusals;

  // kCorruption if it has any.
  Status CheckRefusals() const;
};

// kCorruption: a file is damaged without which the plan could be wrong. kInvalidArgument: the archive has no manifest yet.
Result<ExpiryPlan> PlanExpiry(const ArchiveFiles& files, std::int64_t since_unix_seconds,
                              const ExpiryWitnesses& witnesses,
                              std::int64_t now_unix_seconds = kLatest);
// Deletes what PlanExpiry() returns, except the LFS files that a writer claims meanwhile. Fails in the same ways, and
// at the end like CheckRefusals().
// It deletes replaced segments every few minutes, so an interrupted run keeps its progress. A trial that fails with
// kUnavailable holds up only its repository, and that error is returned at the end.
Status Expire(ArchiveFiles& files, std::int64_t since_unix_seconds,
              const ExpiryWitnesses& witnesses,
              const std::function<std::int64_t()>& now_unix_seconds,
              const std::function<void(const ListedFile&)>& on_deleted,
              const ExpiryProgress& progress = {});

}  // namespace quorate::archive
