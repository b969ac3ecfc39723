// What the meta partition records so that a purge outlasts a restore. The manifest copies these keys, which exist from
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
#include <string_view>
#include <vector>

#include "archive/format/server_records.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/metadata.h"
#include "cluster/repository_manager.h"
#include "git/object/object_id.h"

namespace quorate::archive {

struct ArchivedRepository;

// The value says whether the id is on the list.
using PurgeListChanges = std::map<git::ObjectId, bool>;
Status RecordPurgeList(const cluster::Metadata& metadata, PartitionId partition,
                       const PurgeListChanges& changes);

// Sets ArchivedRepository::refused and ::family. `records` are those of the moment of `repositories`.
void AddPurgeListsAndFamilies(const std::map<std::string, std::string>& records,
                              const std::map<std::string, std::string>& newest,
                              std::vector<ArchivedRepository>& repositories);
// Adds what this node knows beyond the manifests of its own archive.
Status AddNewestPurgeList(const cluster::Metadata& metadata, ArchivedRepository& archived);

// Makes `copy` a relative of `source`, which may be deleted.
Status RecordCopy(const cluster::Metadata& metadata, PartitionId copy, PartitionId source);
// After the restore of a server, whose repositories have new partitions: relates those that were related.
Status RecordRestoredFamilies(const cluster::Metadata& metadata,
                              const cluster::RepositoryManager& repositories,
                              const std::vector<ArchivedRepository>& restored);
// The partitions that forks and restores connect with this one, also deleted ones.
Result<std::set<PartitionId>> ListForksAndCopies(const cluster::Metadata& metadata,
                                                 PartitionId partition);

}  // namespace quorate::archive
