// Finds out whether a source keeps its LFS files on another server. A mirror never calls that server, because each
// committer of the source would then choose where it connects.
#pragma once

#include <string_view>

#include "base/result.h"
#include "mirror/push_plan.h"
#include "service/remote/scratch_repository.h"

namespace quorate::mirror {

// Reads .lfsconfig at the tips of `refs` in a repository of `scratch`. Tags count only if there is no branch. Blocks.
Result<bool> NamesOtherLfsServer(service::ScratchRepository& scratch, std::string_view repository,
                                 const RefValues& refs);

}  // namespace quorate::mirror
