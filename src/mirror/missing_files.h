// What a mirror remembers of the LFS files that it could not copy: one small key in the repository's partition.
// It lists no files. A search of the whole history finds those that are still needed.
#pragma once

#include <cstdint>
#include <string>

#include "access/mirrors.h"
#include "base/result.h"
#include "cluster/common/repository.h"
#include "cluster/repository_manager.h"
#include "mirror/status.h"
#include "txn/snapshot.h"

namespace quorate::mirror {

struct MissingFiles {
  // The values are stored.
  enum class Cause : std::uint8_t {
    kSingleFiles = 0,  // The sender lacks them.
    kApiFails = 1,
    kLeftOut = 2,
    kNotCopied =
        3,  // One of them exists, but is too large, arrives damaged or is on another server.
  };

  std::uint64_t count = 0;
  std::int64_t since_unix = 0;  // When the count last rose.
  Cause cause = Cause::kSingleFiles;
  std::string example{};  // One file and its reason. It has no words of the other server.
};

// Empty if none is missing.
std::string WarnOfMissing(const access::Mirror& mirror, const MissingFiles& missing);
// The same from this node's replica, if it has one. Wakes no group.
std::string StoredWarningOf(const cluster::RepositoryManager& repositories,
                            const std::string& repository, const access::Mirror& mirror);

// Whether the run after `before` tries the files again. The pauses double, up to a day.
// With `--no-lfs` only one run searches, to count them.
bool IsRetryDue(const access::Mirror& mirror, const MissingFiles& missing, const RunStatus& before,
                std::int64_t now_unix);

Result<MissingFiles> ReadMissingFiles(const txn::Snapshot& snapshot, std::uint64_t mirror);
// Blocks. kConflict: the stored value is not `before`, because another node runs the mirror.
Status WriteMissingFiles(cluster::Repository& repository, std::uint64_t mirror,
                         const MissingFiles& before, const MissingFiles& after);
Status ForgetMissingFiles(cluster::Repository& repository, std::uint64_t mirror);

}  // namespace quorate::mirror
