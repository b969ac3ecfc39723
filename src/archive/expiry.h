// Expiry deletes the files that no moment since a given time needs. Calls block, and fail like ArchiveFiles.
//
// It is planned from the archive alone, so a server and `quorate backup expire` do the same. Writers may go on meanwhile:
// they build only on the newest base of a repository that exists, which never expires, and they claim LFS files
// before they count on them (lfs_copies.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "archive/archive_files.h"
#include "base/result.h"

namespace quorate::archive {

// A retention time: "30d", "12h", or for a trial "90s". An empty text is 0, which keeps everything.
Result<std::chrono::seconds> ParseKeep(std::string_view text);

// A server compares all repositories with the archive so often, and lets files expire so often.
std::chrono::seconds SweepInterval(std::chrono::seconds keep);

// Paths and sizes, in the order in which they may be deleted: after each step the rest is whole. kCorruption: a file is
// damaged without which the plan could be wrong. kInvalidArgument: the archive has no manifest yet.
Result<std::vector<ListedFile>> PlanExpiry(const ArchiveFiles& files,
                                           std::int64_t since_unix_seconds);
// Deletes what PlanExpiry() returns, except the LFS files that a writer claims meanwhile. Fails in the same ways.
Status Expire(ArchiveFiles& files, std::int64_t since_unix_seconds,
              const std::function<std::int64_t()>& now_unix_seconds,
              const std::function<void(const ListedFile&)>& on_deleted);

}  // namespace quorate::archive
