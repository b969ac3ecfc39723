// Chooses the one commit with which a fork begins.
#pragma once

#include <optional>
#include <string_view>

#include "service/commands/fork.h"
#include "service/read/worker.h"
#include "service/write/branch_changes.h"

namespace quorate::service {

// Resolves a revision that the caller may read. With `root`, the fork begins with a new commit that
// has the tree of that revision and no parent. Changes nothing in `origin`.
Result<ForkStart> PrepareForkStart(Worker& worker, const RequestContext& context,
                                   const RepositoryHandle& origin, std::string_view revision,
                                   const std::optional<CommitWords>& root);

}  // namespace quorate::service
