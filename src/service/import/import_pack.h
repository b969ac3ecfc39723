// Takes a pack from another repository, and the references that need it, in one transaction.
#pragma once

#include <functional>

#include "base/result.h"
#include "git/object/fsck_levels.h"
#include "query/common/repo.h"
#include "service/commands/move_refs.h"
#include "service/read/worker.h"
#include "service/request_context.h"
#include "service/services.h"

namespace quorate::service {

// Passes the bytes of one pack to the sink, or none if no object is needed. Its deltas may build on the repository.
using PackSender = std::function<Status(const query::Sink& pack)>;

// Checks that no object is missing, and judges flaws by `rules`. `plan` runs after `send`, as in MoveRefs(), and
// does not see the objects of the pack. kInvalidArgument: the pack is malformed, or needs objects that the repository
// lacks. `validate` gets the checked pack. Also fails like the callbacks and MoveRefs().
Status ImportPack(Worker& worker, const RequestContext& context, const RepositoryHandle& repository,
                  const PackSender& send, const std::function<Result<RefPlan>(query::Repo&)>& plan,
                  const git::FsckRules& rules = {.fsck_objects = false, .changes = {}},
                  const std::function<Status(objects::PackReceiver&)>& validate = nullptr);

}  // namespace quorate::service
