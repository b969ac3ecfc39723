// Decides whether a repository's configuration allows a command of a push. It covers hidden
// references, deletions, and updates that are not fast-forwards. Rules and messages are those of
// `git receive-pack`.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/config/repository_settings.h"
#include "git/object/object_id.h"
#include "git/protocol/push_request.h"

namespace quorate::service {

struct PolicyVerdict {
  std::string_view refusal{};  // Git's reason for the report; empty: allowed.
  std::string message{};       // A line for side band 2; may be empty.
};

// Returns whether the first commit is an ancestor of the second, or the same commit.
using IsAncestor = std::function<Result<bool>(const git::ObjectId&, const git::ObjectId&)>;

// Validates `command`. The caller has checked that its new value exists and fits the reference.
//   settings        ReadSettings() of the push's snapshot
//   current_branch  the branch that HEAD points at; empty if HEAD is detached
//   is_ancestor     called only for updates of branches if receive.denyNonFastForwards is set; may
//                   block
// If the old value does not exist, allows the command: the transaction then refuses it as a
// conflict. Fails with the other errors of `is_ancestor`.
Result<PolicyVerdict> ValidateByPolicy(const git::RepositorySettings& settings,
                                       const git::PushCommand& command,
                                       std::string_view current_branch,
                                       const IsAncestor& is_ancestor);

}  // namespace quorate::service
