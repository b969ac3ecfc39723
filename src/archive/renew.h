// Archives a repository anew on request, for example after `backup verify` has found damage.
#pragma once

#include <chrono>
#include <stop_token>

#include "archive/archive_files.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/node.h"

namespace quorate::archive {

// Writes a base that needs no other segment or pack, and the LFS files without an intact copy. Returns the entry of the
// base; 0: the repository has no changes. Works beside the archiver.
// REQUIRES: cluster version 3, and `files` is the cluster's archive. Blocks.
Result<Lsn> Renew(ArchiveFiles& files, cluster::Node& node, cluster::Repository& repository,
                  std::chrono::microseconds now, const std::stop_token& cancelled);

}  // namespace quorate::archive
