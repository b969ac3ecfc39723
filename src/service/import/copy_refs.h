// Copies references from an ImportSource, with the objects that they need.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "service/commands/move_refs.h"
#include "service/import/import_source.h"
#include "service/read/worker.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Makes these moves in one transaction. kInvalidArgument: the object formats differ. Also fails like ImportPack().
Status CopyRefs(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                ImportSource& source, const std::vector<RefMove>& moves);

// Two prefixes, each with a slash at its end.
struct RefMapping {
  std::string from;
  std::string to;
};

// Makes the references below `mapping.to` equal to those of the source below `mapping.from`. It commits in batches, which
// stay after a failure, and copies only what differs. Fails like CopyRefs().
Status MirrorRefs(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                  ImportSource& source, const RefMapping& mapping);

}  // namespace quorate::service
