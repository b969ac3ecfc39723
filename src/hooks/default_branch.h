// The default branch as it was right after a change, so that a late event equals a prompt one.
#pragma once

#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "txn/changes.h"
#include "txn/snapshot.h"

namespace quorate::hooks {

struct DefaultBranch {
  std::string name{};                  // Full. Empty: HEAD was detached.
  std::optional<git::ObjectId> tip{};  // Nothing: the branch did not exist.
};

// Nothing for a symbolic reference, or one that does not exist.
std::optional<git::ObjectId> TipOf(const std::optional<txn::RefValue>& value);

// `previous` is the result for `change` or the one directly before it. Without it, this reads the history after `change`.
// Blocks.
Result<DefaultBranch> DefaultBranchAfter(const txn::Snapshot& snapshot, RepositoryId repository,
                                         const txn::CommittedChange& change,
                                         std::optional<DefaultBranch> previous);

}  // namespace quorate::hooks
