#include "service/authorize.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "base/check.h"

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
    case Action::kConsume:
      return NeedLevel(table, context, scope, Level::kWrite);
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
      return Unless(table.LevelOnScope(caller, scope) == Level::kAdmin, context,
                    fmt::format("needs admin on {}, because one of the two names has grants, "
                                "webhooks or scripts of its own, or other scripts would apply",
                                scope));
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

}  // namespace

bool HasScope(Action action) {
  return action >= Action::kRead && action <= Action::kManageCredentials;
}

Status Authorize(const AccessTable& table, const RequestContext& context, Action action,
                 std::string_view scope) {
  if (context.is_gitlab) {
    return Unless(action >= Action::kRead && action <= Action::kDelete && table.IsInStorage(scope),
                  context, "may use only its storages");
  }
  Status allowed = Decide(table, context, action, scope);
  if (allowed && (action == Action::kPush || action == Action::kCreate) &&
      table.IsInStorage(scope)) {
    allowed = Error(
        Code::kPermissionDenied,
        fmt::format(
            "{} belongs to GitLab, which would not learn of this change; make it through GitLab",
            scope));
  }
  if (allowed || !IsAnonymous(context.caller)) {
    return allowed;
  }
  return Error(Code::kUnauthenticated,
               "this needs a token: give it as the password. `quorate token create` and the "
               "administrators make tokens");
}

}  // namespace quorate::service
