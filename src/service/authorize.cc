#include "service/authorize.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "base/check.h"
#include "service/advice.h"

namespace quorate::service {
namespace {

using access::AccessTable;
using access::Level;

bool IsAnonymous(const access::Caller& caller) {
  return caller.user.empty() && !caller.unrestricted;
}

Status Unless(bool allowed, const RequestContext& context, std::string_view reason) {
  if (allowed) {
    return Ok();
  }
  return Error(Code::kPermissionDenied, fmt::format("{} {}", context.actor, reason));
}

Status CheckLevel(const RequestContext& context, std::string_view scope, Level has, Level needed) {
  if (has >= needed) {
    return Ok();
  }
  if (has == Level::kNone) {
    return Error(Code::kNotFound, fmt::format("there is no repository {}", scope));
  }
  return Unless(false, context,
                fmt::format("may only {} {}; this needs {}", access::LevelName(has), scope,
                            access::LevelName(needed)));
}

Status NeedLevel(const AccessTable& table, const RequestContext& context,
                 std::string_view repository, Level needed) {
  return CheckLevel(context, repository, table.LevelOf(context.caller, repository), needed);
}

// Settings belong to a name, and apply to the next repository that takes it.
Status NeedAdminOfScope(const AccessTable& table, const RequestContext& context,
                        std::string_view scope) {
  return CheckLevel(context, scope, table.LevelOnScope(context.caller, scope), Level::kAdmin);
}

Status NeedAdministrator(const AccessTable& table, const RequestContext& context) {
  return Unless(table.IsAdministrator(context.caller), context, "is not an administrator");
}

Status NeedLasting(const RequestContext& context) {
  return Unless(!context.caller.is_job, context,
                "is a job: it may not change what outlives its token");
}

// A token with limits could otherwise make one without them.
bool ManagesOwnCredentials(const access::Caller& caller, std::string_view user) {
  const Result<std::string> name = access::ParseName(user);
  return name && *name == caller.user && !caller.is_job && caller.level_max == Level::kAdmin &&
         caller.scope == access::kEverything;
}

Status Decide(const AccessTable& table, const RequestContext& context, Action action,
              std::string_view scope) {
  const access::Caller& caller = context.caller;
  switch (action) {
    case Action::kProbe:
    case Action::kListRepositories:
      return Ok();
    case Action::kShowOwn:
    case Action::kReadMetrics:
      return Unless(!IsAnonymous(caller), context, "is not a user");
    case Action::kRead:
      return NeedLevel(table, context, scope, Level::kRead);
    case Action::kPush:
      return NeedLevel(table, context, scope, Level::kWrite);
    case Action::kWriteAny:
    case Action::kConsume:
      QUORATE_TRY(NeedLevel(table, context, scope, Level::kWrite));
      return Unless(caller.refs.empty(), context, "may write only some references");
    case Action::kCreate:
      return Unless(table.MayCreate(caller, scope), context,
                    fmt::format("may not create {}", scope));
    case Action::kSeeHiddenRefs:
    case Action::kConfigure:
    case Action::kMaintain:
    case Action::kDelete:
      return NeedLevel(table, context, scope, Level::kAdmin);
    case Action::kManageMirrors:
      QUORATE_TRY(NeedLasting(context));
      return NeedLevel(table, context, scope, Level::kAdmin);
    case Action::kReuseName:
      return Unless(
          std::max(table.LevelOnScope(caller, scope), table.LevelOf(caller, scope)) ==
              Level::kAdmin,
          context,
          fmt::format(
              "may not reuse {}; this needs admin on that name, or on the repository that had it",
              scope));
    case Action::kRenameWithSettings:
      return Unless(
          table.LevelOnScope(caller, scope) == Level::kAdmin, context,
          fmt::format("needs admin on {}, because one of the two names has settings "
                      "of its own, such as grants or webhooks, or other scripts would apply",
                      scope));
    case Action::kRestoreWithin:
      return Unless(table.IsAdministrator(caller) ||
                        table.LevelOnScope(caller, access::FolderOf(scope)) == Level::kAdmin,
                    context, fmt::format("is not an administrator of {}", access::FolderOf(scope)));
    case Action::kShowSettings:
      return NeedAdminOfScope(table, context, scope);
    case Action::kManageWebhooks:
      QUORATE_TRY(NeedLasting(context));
      return NeedAdminOfScope(table, context, scope);
    case Action::kManageRules:
    case Action::kGrant:
      QUORATE_TRY(NeedLasting(context));
      return Unless(table.LevelOnScope(caller, scope) == Level::kAdmin, context,
                    fmt::format("is not an administrator of {}", scope));
    case Action::kManageCredentials:
      return !IsAnonymous(caller) && ManagesOwnCredentials(caller, scope)
                 ? Ok()
                 : NeedAdministrator(table, context);
    case Action::kManageUsers:
    case Action::kShowCluster:
    case Action::kManageCluster:
    case Action::kCallAnyHost:
    case Action::kRestore:
    case Action::kSkipRules:
    case Action::kReadScripts:
      return NeedAdministrator(table, context);
    case Action::kSetScripts:
      QUORATE_TRY(NeedAdministrator(table, context));
      if (caller.on_socket) {
        return Ok();
      }
      return Error(Code::kPermissionDenied,
                   "hooks are set through the socket of a server: run the command there, with "
                   "--server unix:DATA/admin.sock");
  }
  QUORATE_CHECK(false);
}

bool BypassesGitLab(const AccessTable& table, Action action, std::string_view scope) {
  return (action == Action::kPush || action == Action::kWriteAny || action == Action::kCreate) &&
         table.IsInStorage(scope);
}

bool IsOpenToGitLab(const AccessTable& table, Action action, std::string_view scope) {
  return action >= Action::kRead && action <= Action::kDelete && table.IsInStorage(scope);
}

Level LevelFor(Action action) {
  if (action == Action::kRead) {
    return Level::kRead;
  }
  return action >= Action::kPush && action <= Action::kCreate ? Level::kWrite : Level::kAdmin;
}

// Depends only on the name and on the caller's rights, so it does not reveal whether the repository exists.
std::string ExplainUnseen(const AccessTable& table, const access::Caller& caller,
                          std::string_view scope) {
  if (table.LevelOnScope(caller, scope) != Level::kNone) {
    return "";  // A former name of an unreadable repository must look like a free one.
  }
  return access::Covers(caller.scope, scope) ? fmt::format(" that user {} may read", caller.user)
                                             : fmt::format(" for token {}, which is limited to {}",
                                                           caller.ToString(), caller.scope);
}

// Decides again without the limits of the credential, to find out which of the two lacks the right.
std::string ExplainDenial(const AccessTable& table, const access::Caller& caller, Action action,
                          std::string_view scope) {
  const RequestContext user{.caller = {.user = caller.user, .on_socket = caller.on_socket},
                            .actor = "user " + caller.user};
  const Status for_user = Decide(table, user, action, scope);
  if (caller.is_job && (action == Action::kManageMirrors || action >= Action::kManageWebhooks)) {
    return fmt::format(
        "{} is a job: it may not change what outlives its token, or administer the server. Use a "
        "stored token of {}",
        caller.ToString(), for_user ? user.actor : "a user who has this right");
  }
  if (for_user) {
    // A fork or a rename needs two names, which one narrow token may not cover.
    const bool is_local = HasScope(action) && action != Action::kManageCredentials &&
                          access::Covers(caller.scope, scope);
    return AdviseOnLimits(caller, LevelFor(action), is_local ? caller.scope : access::kEverything);
  }
  const std::string& reason = for_user.error().message();
  if (action == Action::kCreate) {
    return fmt::format("{}. {}", reason, AdviseWhereToCreate(table, caller));
  }
  if (!HasScope(action) || action == Action::kManageCredentials) {
    return reason;
  }
  if (action == Action::kRestoreWithin) {
    return fmt::format("{}. {}", reason,
                       AdviseGrant(caller, Level::kAdmin, access::FolderOf(scope)));
  }
  // A grant on a former name would not help. Only a reader may learn the present one.
  const bool is_of_repository =
      action <= Action::kManageMirrors && table.LevelOf(caller, scope) != Level::kNone;
  const std::string name = is_of_repository ? table.PresentName(scope) : std::string(scope);
  return fmt::format("{}. {}", reason, AdviseGrant(caller, LevelFor(action), name));
}

}  // namespace

bool HasScope(Action action) {
  return action >= Action::kRead && action <= Action::kManageCredentials;
}

bool IsAuthorized(const AccessTable& table, const RequestContext& context, Action action,
                  std::string_view scope) {
  return context.is_gitlab
             ? IsOpenToGitLab(table, action, scope)
             : Decide(table, context, action, scope) && !BypassesGitLab(table, action, scope);
}

Status Authorize(const AccessTable& table, const RequestContext& context, Action action,
                 std::string_view scope) {
  if (context.is_gitlab) {
    return Unless(IsOpenToGitLab(table, action, scope), context, "may use only its storages");
  }
  const access::Caller& caller = context.caller;
  Status allowed = Decide(table, context, action, scope);
  if (!allowed && IsAnonymous(caller)) {
    return Error(Code::kUnauthenticated,
                 "this needs a token: give it as the password. An administrator of this server can "
                 "create one for you");
  }
  // No grant or token would help here.
  if (BypassesGitLab(table, action, scope) &&
      (allowed || table.LevelOf(caller, scope) != Level::kNone)) {
    return Error(
        Code::kPermissionDenied,
        fmt::format(
            "{} belongs to GitLab, which would not learn of this change; make it through GitLab",
            scope));
  }
  if (allowed || caller.user.empty()) {
    return allowed;
  }
  const Error& error = allowed.error();
  return Error(error.code(), error.code() == Code::kNotFound
                                 ? error.message() + ExplainUnseen(table, caller, scope)
                                 : ExplainDenial(table, caller, action, scope));
}

}  // namespace quorate::service
