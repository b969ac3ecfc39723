// The meta partition's records that let a purge outlast a restore. The manifest copies these keys, which exist from
// cluster version 7 on:
//
//   purge-list/PARTITION/OBJECT   "1" if the id is on the repository's purge list (txn/purge_list.h), else "0"
//   copy-of/PARTITION             the first origin of the repository from which this one was restored, in decimal
//
// A fork has no keys for the ids that it has inherited. Calls with a node block, and do nothing before version 7.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "archive/format/server_records.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"
#include "git/object/object_id.h"

namespace quorate::archive {

struct ArchivedRepository;

// Maps each changed id to whether it is now on the purge list.
using PurgeListChanges = std::map<git::ObjectId, bool>;
Status RecordPurgeList(const cluster::Metadata& metadata, PartitionId partition,
                       const PurgeListChanges& changes);

// Sets ArchivedRepository::refused and ::family. `records` are the keys at the moment of
// `repositories`, and `newest` the keys of the last manifest.
void AddPurgeListsAndFamilies(const std::map<std::string, std::string>& records,
                              const std::map<std::string, std::string>& newest,
                              std::vector<ArchivedRepository>& repositories);
// Updates the purge list of `archived` from this node's meta partition, which may be newer than the
// manifests of its own archive.
Status AddNewestPurgeList(const cluster::Metadata& metadata, ArchivedRepository& archived);

// Records `copy` as a relative of `source`, which may have been deleted.
Status RecordCopy(const cluster::Metadata& metadata, PartitionId copy, PartitionId source);
// Records which repositories were related in the archive. Call it after the restore of a server,
// which gives them new partitions.
Status RecordRestoredFamilies(const cluster::Metadata& metadata,
                              const cluster::RepositoryManager& repositories,
                              const std::vector<ArchivedRepository>& restored);
// Returns the partitions that forks and restores connect with this one, including deleted ones.
Result<std::set<PartitionId>> ListForksAndCopies(const cluster::Metadata& metadata,
                                                 PartitionId partition);

}  // namespace quorate::archive
