// Changes the record with the mirrors of a repository.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "access/access_changes.h"
#include "access/mirrors.h"
#include "base/result.h"
#include "cluster/meta/catalog.h"
#include "cluster/metadata.h"

namespace quorate::mirror {

// One transaction of the meta partition. It goes by the partition, so a rename or a reused name cannot mislead it. Blocks.
// kNotFound: the repository was deleted. Also fails like `edit` and AccessChanges::Run().
Status EditMirrors(const cluster::Catalog& catalog, access::AccessChanges& changes,
                   PartitionId repository,
                   const std::function<Status(std::vector<access::Mirror>&)>& edit);
// The same for one mirror. kNotFound also if that was removed.
Status EditMirror(const cluster::Catalog& catalog, access::AccessChanges& changes,
                  PartitionId repository, std::uint64_t id,
                  const std::function<void(access::Mirror&)>& edit);

// Reads memory only. kNotFound.
Result<access::Mirror> FindMirror(const cluster::Metadata& metadata, PartitionId repository,
                                  std::uint64_t id);
// Whether `mirror` still exists with these settings. Reads memory only.
bool IsInForce(const cluster::Metadata& metadata, PartitionId repository,
               const access::Mirror& mirror);

}  // namespace quorate::mirror
