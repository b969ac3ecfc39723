// Brings a whole server back from an archive, into a node that no client can reach. Calls block, and may be repeated after
// an interruption.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "archive/restore/repeated_moves.h"
#include "archive/restore/restore.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/node.h"

namespace quorate::archive {

// Reports the result for one repository. Calls come one at a time, on any thread.
using OnRestored =
    std::function<void(const ArchivedRepository& archived, const Restored& restored)>;

// Runs after OnRestored on the same thread, and several calls may run at once. Its error ends the
// restore.
using UseRestored =
    std::function<Status(const ArchivedRepository& archived, const Restored& restored)>;

// Restores several repositories at once. A fork shares the files of its origin. A repository that
// cannot be restored fails alone, and `on_restored` gets the reason. A temporary error is returned,
// so that the caller can repeat the call.
Status RestoreRepositories(const ArchiveFiles& files, const Contents& contents,
                           const RestoreOptions& options, cluster::Node& node,
                           const OnRestored& on_restored, const UseRestored& use = {});

// Gives the node the users of the archive, with their tokens, grants, webhooks and hooks. A damaged
// manifest may have revoked any right, so after damage the node gets users and groups without
// rights, and admits no client. The repositories already have the names that `moves` give them, and
// get their own settings and former names here.
Status RestoreAccess(const ServerState& server, const cluster::Metadata& metadata,
                     std::int64_t now_unix_micros, const std::vector<RepeatedMove>& moves = {});

}  // namespace quorate::archive
