// A restored fork begins with the objects of its origin and no references, so that both share their files again.
#pragma once

#include "archive/contents/contents.h"
#include "cluster/repository_manager.h"

namespace quorate::archive {

// Blocks.
Result<bool> MayShareWithOrigin(const ArchiveFiles& files, const ArchivedRepository& fork,
                                git::ObjectFormat format_of_origin, const Until& until);

// `options` needs no `stage_refs`. With `refuses_pushes`, no client can use the objects of the origin before
// the restore has ended. Fails like RepositoryManager::Fork(). Blocks.
Status MakeEmptyFork(cluster::RepositoryManager& repositories, const ArchivedRepository& fork,
                     bool refuses_pushes, cluster::ForkOptions options);

}  // namespace quorate::archive
