// Determines which repositories existed at one moment, and under which names. Calls block, and fail
// like ArchiveFiles.
//
// A repository is identified by its partition. Where manifests are damaged or far apart, two
// repositories may claim one name. One of them then gets a spare name.
#pragma once

#include <memory>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "archive/format/server_records.h"
#include "base/result.h"

namespace quorate::archive {

// Returns the repositories sorted by name, without positions and purges. `server` is the state that
// `manifests` have at `until`.
Result<std::vector<ArchivedRepository>> ReadRoster(const ArchiveFiles& files,
                                                   const std::vector<ManifestFileName>& manifests,
                                                   const ServerState& server, const Until& until,
                                                   Unlisted unlisted,
                                                   std::shared_ptr<const Dating> dating);

}  // namespace quorate::archive
