// Purges objects and LFS files, and keeps the purge list (txn/purge_list.h) and its copy for the archive in step. Calls block.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/common/repository.h"
#include "cluster/metadata.h"
#include "git/object/object_id.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

struct Purged {
  cluster::PurgeReport report;
  std::vector<git::ObjectId> ids;  // The named ones, and the LFS files of the pointers among them.
};

// cluster::Maintenance::Purge(). A pointer takes its LFS file along, unless a reference reaches another pointer to that file.
// May be repeated after an error.
Result<Purged> Purge(const Services& services, const RequestContext& context,
                     cluster::Repository& repository, const std::vector<git::ObjectId>& ids,
                     const std::stop_token& cancelled,
                     const std::function<void(std::string_view)>& on_step);

// Takes ids off the purge list. kNotFound: one is not on it, and nothing was changed.
Status LiftPurge(const Services& services, const RequestContext& context,
                 cluster::Repository& repository, const std::vector<git::ObjectId>& ids);

// The names of the other repositories that may have its objects: origins, forks, restored copies, theirs, and so on.
Result<std::vector<std::string>> ListRelatives(const cluster::Metadata& metadata,
                                               PartitionId partition);

// Returns those of `ids` for which the repository needs a purge: it has them, if only as unreadable bytes in a pack. The
// packs of a fork also have objects of its origins. So a caller that may not read those gets all ids that it cannot rule out.
Result<std::vector<git::ObjectId>> FindToPurge(const Services& services,
                                               const RequestContext& context,
                                               cluster::Repository& repository,
                                               const txn::Snapshot& snapshot,
                                               const std::vector<git::ObjectId>& ids);

}  // namespace quorate::service
