// Authorize() is the only place that decides what a caller may do. Every operation calls it.
#pragma once

#include <cstdint>
#include <string_view>

#include "access/access_table.h"
#include "base/result.h"
#include "service/request_context.h"

namespace quorate::service {

enum class Action : std::uint8_t {
  kProbe,             // Health and the page. Needs no credential, and none is looked at.
  kListRepositories,  // Any caller, who sees the readable ones.
  kShowOwn,           // Any user: its name, and the grants and webhooks that it administers.
  kReadMetrics,       // Any user, because metrics name repositories.

  // The scope is a repository. A former name counts as the present one, except for kCreate.
  kRead,  // Level read: fetch, history, configuration, the origin of a fork.
  kPush,  // Level write.
  // The next three also need a token that is not limited to some references.
  kWriteAny,       // Level write: LFS locks and imports, which concern all references.
  kConsume,        // Level write: create, advance and remove consumers.
  kCreate,         // Level write on a prefix of the name.
  kSeeHiddenRefs,  // Level admin, like all that follow.
  kConfigure,
  kMaintain,  // Repack, check, purge.
  kDelete,
  kManageMirrors,  // Not for jobs.

  // The scope is a name that a repository takes. In addition to kCreate.
  kReuseName,           // Level admin on this former name, or on the repository to which it leads.
  kRenameWithSettings,  // Level admin on the name.

  kRestoreWithin,  // Level admin on a prefix of the name.

  // The scope is a repository, a prefix or "*". Level admin.
  kShowSettings,    // Grants and webhooks.
  kManageWebhooks,  // Not for jobs: what a job sets up must end with its token.
  kGrant,           // Not for jobs.
  kManageRules,     // Of a prefix. Not for jobs.

  // The scope is a user. For administrators, and for that user with a token that has no limits.
  kManageCredentials,

  // For administrators of the server.
  kManageUsers,
  kShowCluster,
  kManageCluster,
  kCallAnyHost,  // With a webhook.
  kRestore,
  kSkipRules,  // With an import.
  kReadScripts,
  kSetScripts,  // Only through the socket: a script is a program that runs on this machine.
};

// Whether Authorize() looks at the scope.
bool HasScope(Action action);

// Reads memory only. A refusal says whether the user or the token lacks the right, and what helps.
//   kUnauthenticated   the caller is anonymous, and might be allowed as a user
//   kNotFound          the caller may not read the repository, which so looks like a missing one
//   kPermissionDenied  all else
Status Authorize(const access::AccessTable& table, const RequestContext& context, Action action,
                 std::string_view scope = {});
// The same decision without the cost of its explanation.
bool IsAuthorized(const access::AccessTable& table, const RequestContext& context, Action action,
                  std::string_view scope);

}  // namespace quorate::service
