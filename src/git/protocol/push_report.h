// The answer to a push: report-status and report-status-v2, wrapped in side band 1 if there is one.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "git/protocol/push_request.h"

namespace quorate::git {

// Git's own reasons. Clients, users and test suites know them.
namespace reason {
inline constexpr std::string_view kAtomicPushFailure = "atomic push failure";
inline constexpr std::string_view kTransactionFailed = "transaction failed";
inline constexpr std::string_view kHiddenRef = "deny updating a hidden ref";
inline constexpr std::string_view kDeletingHiddenRef = "deny deleting a hidden ref";
inline constexpr std::string_view kFunnyRefName = "funny refname";
inline constexpr std::string_view kNonFastForward = "non-fast-forward";
inline constexpr std::string_view kFailedToUpdateRef = "failed to update ref";
inline constexpr std::string_view kReferenceAlreadyExists = "reference already exists";
inline constexpr std::string_view kPreReceiveHookDeclined = "pre-receive hook declined";
inline constexpr std::string_view kHookDeclined = "hook declined";
inline constexpr std::string_view kMissingNecessaryObjects = "missing necessary objects";
inline constexpr std::string_view kShallowUpdateNotAllowed = "shallow update not allowed";
inline constexpr std::string_view kDeletionProhibited = "deletion prohibited";
inline constexpr std::string_view kDeletionOfCurrentBranchProhibited =
    "deletion of the current branch prohibited";
inline constexpr std::string_view kUnpackerError = "unpacker error";
inline constexpr std::string_view kMultipleUpdates = "multiple updates for ref not allowed";
}  // namespace reason

struct CommandReport {
  std::string ref{};
  std::string refusal{};  // The reason of a refusal ("ng"). Empty if the command was done ("ok").
};

struct PushReport {
  std::string unpack_error{};  // Empty: ok.
  std::vector<CommandReport> commands{};
};

// Refuses every command for the same reason, which does not concern only the pack.
PushReport RefusalOfAll(const PushRequest& request, std::string_view reason);

// Returns the end of the response body: the report, in side band 1 with the outer flush. Each part
// is there only if the client asked for it. Control bytes in reasons become spaces, and a reason is
// cut to fit its packet.
std::string RenderPushReport(const PushCapabilities& capabilities, const PushReport& report);

// Returns the end of the response for a failure that a report cannot express, such as an unknown
// outcome: side band 3 if the client speaks side bands, else an ERR packet.
std::string RenderPushFailure(const PushCapabilities& capabilities, std::string_view message);

}  // namespace quorate::git
