// Archives a repository again on request, for example after `backup verify` has found damage.
#pragma once

#include <chrono>
#include <map>
#include <stop_token>
#include <string>
#include <string_view>

#include "archive/format/archive_files.h"
#include "archive/format/bucket_access.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"

namespace quorate::archive {

// Writes a base that needs no other segment or pack, and the LFS files without an intact copy.
// Returns the entry of the base, or 0 if the repository has no changes here or in the archive. The
// archiver may run meanwhile, and then continues from the base. Blocks.
// REQUIRES: `files` is the cluster's archive.
Result<Lsn> Renew(ArchiveFiles& files, const cluster::Metadata& metadata,
                  cluster::RepositoryManager& repositories, cluster::Repository& repository,
                  std::chrono::microseconds now, const std::stop_token& cancelled,
                  const ReadFromBucket& read_from_bucket = {});

// A timeline begins with a change. For a repository that has none, this adds a setting and removes it again. Blocks.
Status CommitNeutralChanges(cluster::Repository& repository, const std::stop_token& cancelled);

// Maps a partition to a text that changes with each Renew(). The meta partition stores it as
// archive/renewed/PARTITION.
using Renewals = std::map<PartitionId, std::string>;
bool IsRenewalKey(std::string_view key);
Result<Renewals> ReadRenewals(const txn::Snapshot& meta);

}  // namespace quorate::archive
