#include "service/push/push_policy.h"

#include <fmt/format.h>

#include "git/protocol/push_report.h"

namespace quorate::service {
namespace {

namespace reason = git::reason;
using DenyAction = git::RepositorySettings::DenyAction;

constexpr std::string_view kBranches = "refs/heads/";

// Git protects branches only; other references can always be deleted.
PolicyVerdict ValidateDeletion(const git::RepositorySettings& settings,
                               const git::PushCommand& command, std::string_view current_branch) {
  if (settings.deny_deletes && command.ref.starts_with(kBranches)) {
    return {.refusal = reason::kDeletionProhibited,
            .message = fmt::format("error: denying ref deletion for {}\n", command.ref)};
  }
  if (command.ref != current_branch || settings.deny_delete_current == DenyAction::kIgnore) {
    return {};
  }
  if (settings.deny_delete_current == DenyAction::kWarn) {
    return {.message = "warning: deleting the current branch\n"};
  }
  return {
      .refusal = reason::kDeletionOfCurrentBranchProhibited,
      .message = fmt::format("error: refusing to delete the current branch: {}\n", command.ref)};
}

Result<PolicyVerdict> ValidateMove(const git::PushCommand& command, const IsAncestor& is_ancestor) {
  const Result<bool> forward = is_ancestor(command.old_id, command.new_id);
  if (!forward && forward.error().code() != Code::kNotFound) {
    return Error(forward.error());
  }
  if (!forward || *forward) {
    return PolicyVerdict{};
  }
  return PolicyVerdict{
      .refusal = reason::kNonFastForward,
      .message =
          fmt::format("error: denying non-fast-forward {} (you should pull first)\n", command.ref)};
}

}  // namespace

Result<PolicyVerdict> ValidateByPolicy(const git::RepositorySettings& settings,
                                       const git::PushCommand& command,
                                       std::string_view current_branch,
                                       const IsAncestor& is_ancestor) {
  if (settings.hidden_from_pushes.Hides(command.ref)) {
    return PolicyVerdict{.refusal =
                             command.deletes() ? reason::kDeletingHiddenRef : reason::kHiddenRef};
  }
  if (command.deletes()) {
    return ValidateDeletion(settings, command, current_branch);
  }
  if (settings.deny_non_fast_forwards && !command.creates() && command.ref.starts_with(kBranches)) {
    return ValidateMove(command, is_ancestor);
  }
  return PolicyVerdict{};
}

}  // namespace quorate::service
