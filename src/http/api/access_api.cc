#include "http/api/access_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "access/access_changes.h"
#include "access/own_rights.h"
#include "access/ref_limits.h"
#include "access/ssh_keys.h"
#include "base/field_error.h"
#include "cluster/common/versions.h"
#include "http/api/mirror_api.h"
#include "http/common/json_request.h"
#include "service/commands/change_access.h"
#include "service/commands/guard_warnings.h"
#include "service/commands/user_traces.h"
#include "txn/blocking.h"

namespace quorate::http {
namespace {

using access::AccessChanges;
using access::AccessTable;
using Make = std::function<Status(AccessChanges&)>;

Json TimeJson(std::int64_t unix) {
  return unix == 0 ? Json() : Json(unix);
}

Json UserJson(const AccessTable::UserEntry& entry) {
  return {{"name", entry.name},
          {"robot", entry.user.robot},
          {"administrator", entry.user.administrator},
          {"issuer", NullIfEmpty(entry.user.issuer)},
          {"subject", NullIfEmpty(entry.user.subject)},
          {"groups", entry.groups},
          {"suspended", entry.user.suspended},
          {"created_unix", entry.user.created_unix_micros / 1'000'000}};
}

bool IsSuspended(const Request& request, const std::string& user) {
  return request.node().access().FindUser(user).value_or(access::User()).suspended;
}

Json RefLimitsJson(const std::vector<std::string>& refs) {
  return refs.empty() ? Json() : Json(refs);
}

Json TokenJson(const access::Token& token, bool is_suspended) {
  constexpr std::int64_t kDaySeconds = 86'400;
  return {{"name", token.name},
          {"level", access::LevelName(token.level_max)},
          {"scope", token.scope},
          {"refs", RefLimitsJson(token.refs)},
          {"created_unix", token.created_unix},
          {"expires_unix", TimeJson(std::min(token.expires_unix, access::kExpiryMax))},
          {"last_used_unix", TimeJson(token.used_day * kDaySeconds)},
          {"suspended", is_suspended}};
}

Result<std::string> NameIn(const JsonRequest& request) {
  return AboutField("name", access::ParseName(QUORATE_TRY(request.RequiredText("name"))));
}

Result<access::Level> LevelIn(const JsonRequest& request, access::Level otherwise) {
  const std::optional<std::string> name = QUORATE_TRY(request.Text("level"));
  const auto level = name ? access::ParseLevel(*name) : std::optional(otherwise);
  if (!level) {
    return FieldError("level", "\"level\" must be read, write or admin");
  }
  return *level;
}

// Returns the nodes that could not be told.
Result<Json> Change(const Request& request, const service::AccessChange& change, const Make& make) {
  return IdsJson(
      QUORATE_TRY(service::ChangeAccess(request.services, request.context, change, make)));
}

service::AccessChange OfUsers(std::string what) {
  return {.action = service::Action::kManageUsers, .what = std::move(what)};
}

// `what` concerns a token or a key of the user in the path.
service::AccessChange OfCredentials(const Request& request, std::string_view what,
                                    std::string_view name) {
  const std::string& user = request.arguments[0];
  return {.action = service::Action::kManageCredentials,
          .scope = user,
          .what = fmt::format("{} {} of {}", what, name, user)};
}

// Answers that the last argument of the path is gone, with the member `how`.
Result<Json> Remove(const Request& request, std::string_view how,
                    const service::AccessChange& change, const Make& make) {
  Json not_told = QUORATE_TRY(Change(request, change, make));
  return Json{{how, request.arguments.back()}, {"nodes_not_told", std::move(not_told)}};
}

Json TracesJson(const service::UserTraces& traces) {
  Json json = {
      {"rules", Json::array()}, {"locks", Json::array()}, {"complete", traces.is_complete}};
  for (const auto& [scope, pattern] : traces.rules) {
    json["rules"].push_back({{"scope", scope}, {"pattern", pattern}});
  }
  for (const auto& [repository, path] : traces.locks) {
    json["locks"].push_back({{"repository", repository}, {"path", path}});
  }
  return json;
}

Result<Json> ResumeUser(const Request& request, const std::string& user) {
  const auto make = [&user](AccessChanges& changes) { return changes.ResumeUser(user); };
  Json not_told =
      QUORATE_TRY(Change(request, OfUsers("resume the tokens and keys of " + user), make));
  return Json{{"name", user}, {"suspended", false}, {"nodes_not_told", std::move(not_told)}};
}

}  // namespace

Result<Json> ShowCaller(Request& request) {
  const access::Caller& caller = request.context.caller;
  const AccessTable& table = request.node().access();
  Json grants = Json::array();
  for (const AccessTable::GrantEntry& grant : access::OwnGrants(table, caller)) {
    grants.push_back({{"scope", grant.scope},
                      {"level", access::LevelName(grant.level)},
                      {"through", grant.subject}});
  }
  Json answer = {{"user", NullIfEmpty(caller.user)},
                 {"token", NullIfEmpty(caller.credential)},
                 {"administrator", request.Allows(service::Action::kManageUsers, "")},
                 {"session", !caller.session.empty()},
                 {"grants", std::move(grants)},
                 {"may_create", access::PlacesToCreate(table, caller)},
                 {"create_on_push", request.services.options.create_on_push}};
  if (access::HasLimits(caller)) {
    answer["token_limits"] = {{"level", access::LevelName(caller.level_max)},
                              {"scope", caller.scope},
                              {"refs", RefLimitsJson(caller.refs)}};
  }
  return answer;
}

Result<Json> ListUsers(Request& request) {
  return Json{{"users", ArrayJson(request.node().access().Users(), UserJson)}};
}

Result<Json> CreateUser(Request& request) {
  const auto json =
      QUORATE_TRY(JsonRequest::Parse(request.body, {"name", "robot", "administrator", "token"}));
  const bool first = !request.node().access().has_users();
  AccessChanges::NewUser user;
  user.name = QUORATE_TRY(NameIn(json));
  user.robot = QUORATE_TRY(json.Flag("robot")).value_or(false);
  user.administrator = QUORATE_TRY(json.Flag("administrator")).value_or(false);
  user.token = QUORATE_TRY(json.Text("token")).value_or("");
  std::string token;
  std::int64_t expires = 0;
  const auto make = [&](AccessChanges& changes) -> Status {
    expires = user.token.empty() ? 0 : changes.ExpiryOf(0);
    token = QUORATE_TRY(AboutField("name", changes.CreateUser(user), Code::kAlreadyExists));
    return Ok();
  };
  const std::string what =
      fmt::format("create {} {}", user.administrator ? "administrator" : "user", user.name);
  Json not_told = QUORATE_TRY(Change(request, OfUsers(what), make));
  return Json{{"name", user.name},
              {"token", NullIfEmpty(token)},
              {"first", first},
              {"expires_unix", TimeJson(expires)},
              {"nodes_not_told", std::move(not_told)}};
}

Result<Json> ChangeUser(Request& request) {
  const std::string& user = request.arguments[0];
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"administrator", "suspended"}));
  const std::optional<bool> suspended = QUORATE_TRY(json.Flag("suspended"));
  const std::optional<bool> administrator = QUORATE_TRY(json.Flag("administrator"));
  if (suspended) {
    return *suspended || administrator
               ? Error(Code::kInvalidArgument, "\"suspended\" must be false, and the only member")
               : ResumeUser(request, user);
  }
  if (!administrator) {
    return Error(Code::kInvalidArgument, "\"administrator\" is missing");
  }
  const auto make = [&](AccessChanges& changes) {
    return changes.SetAdministrator(user, *administrator);
  };
  const std::string what =
      fmt::format("make {} {} administrator", user, *administrator ? "an" : "no");
  Json not_told = QUORATE_TRY(Change(request, OfUsers(what), make));
  return Json{
      {"name", user}, {"administrator", *administrator}, {"nodes_not_told", std::move(not_told)}};
}

// Others may depend on the user's webhooks, mirrors, rules and locks, so the answer names them.
Result<Json> DeleteUser(Request& request) {
  const std::string user = QUORATE_TRY(access::ParseName(request.arguments[0]));
  Json webhooks = Json::array();
  Json mirrors;
  const auto make = [&](AccessChanges& changes) -> Status {
    QUORATE_TRY(txn::AwaitSnapshot(request.node().meta()));
    for (const auto& [name, webhook] : request.node().access().Webhooks()) {
      if (webhook.owner == user) {
        webhooks.push_back({{"name", name}, {"scope", webhook.scope}});
      }
    }
    mirrors = MirrorsAddedBy(request, user);
    return changes.DeleteUser(user);
  };
  Json answer = QUORATE_TRY(Remove(request, "deleted", OfUsers("delete user " + user), make));
  answer["webhooks"] = std::move(webhooks);
  answer["mirrors"] = std::move(mirrors);
  answer.update(TracesJson(service::FindUserTraces(request.services, user)));
  return answer;
}

Result<Json> ListTokens(Request& request) {
  Json list = Json::array();
  for (const access::Token& token :
       request.node().access().TokensOf(QUORATE_TRY(access::ParseName(request.arguments[0])))) {
    list.push_back(TokenJson(token, IsSuspended(request, token.user)));
  }
  return Json{{"tokens", std::move(list)}};
}

Result<Json> CreateToken(Request& request) {
  const auto json = QUORATE_TRY(
      JsonRequest::Parse(request.body, {"name", "level", "scope", "refs", "expires_unix"}));
  access::NewToken token{.user = request.arguments[0]};
  token.name = QUORATE_TRY(NameIn(json));
  const std::optional<std::vector<std::string>> refs = QUORATE_TRY(json.Texts("refs"));
  token.level_max =
      QUORATE_TRY(LevelIn(json, refs ? access::Level::kWrite : access::Level::kAdmin));
  QUORATE_TRY(refs ? access::CheckRefLimits(token.refs = *refs, token.level_max) : Ok());
  token.scope = QUORATE_TRY(
      AboutField("scope", access::ParseScope(QUORATE_TRY(json.Text("scope")).value_or("*"))));
  token.expires_unix = QUORATE_TRY(json.Number("expires_unix")).value_or(0);
  std::string secret;
  const auto make = [&](AccessChanges& changes) -> Status {
    // A node of 0.4.0 would ignore the patterns.
    QUORATE_TRY(refs ? request.node().version().Require(cluster::kVersionOfNarrowTokens) : Ok());
    token.expires_unix = changes.ExpiryOf(token.expires_unix);
    secret = QUORATE_TRY(AboutField("name", changes.CreateToken(token), Code::kAlreadyExists));
    return Ok();
  };
  QUORATE_TRY(Change(request, OfCredentials(request, "create token", token.name), make));
  Json answer = {
      {"name", token.name}, {"token", secret}, {"expires_unix", TimeJson(token.expires_unix)}};
  if (const auto warning =
          service::WarningForScope(request.services, request.context, token.scope)) {
    answer["warning"] = *warning;
  }
  return answer;
}

Result<Json> RevokeToken(Request& request) {
  const std::string& name = request.arguments[1];
  return Remove(
      request, "revoked", OfCredentials(request, "revoke token", name),
      [&](AccessChanges& changes) { return changes.RevokeToken(request.arguments[0], name); });
}

Result<Json> ListKeys(Request& request) {
  Json list = Json::array();
  for (const access::SshKey& key :
       request.node().access().KeysOf(QUORATE_TRY(access::ParseName(request.arguments[0])))) {
    list.push_back({{"name", key.name},
                    {"key", key.type + " " + key.blob},
                    {"created_unix", key.created_unix},
                    {"expires_unix", TimeJson(key.expires_unix)},
                    {"suspended", IsSuspended(request, key.user)}});
  }
  return Json{{"keys", std::move(list)}};
}

Result<Json> AddKey(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"name", "key"}));
  const std::string name = QUORATE_TRY(NameIn(json));
  const std::string key = QUORATE_TRY(json.RequiredText("key"));
  QUORATE_TRY(AboutField("key", access::ParsePublicKey(key)));
  // A node of 0.4.0 would ignore the expiry.
  const bool may_expire = request.node().version().in_use() >= cluster::kVersionOfSuspensions;
  std::int64_t expires = 0;
  const auto make = [&](AccessChanges& changes) {
    expires = may_expire ? std::min(changes.ExpiryOf(0), access::kExpiryMax) : 0;
    return changes.AddKey(request.arguments[0], name, key, expires);
  };
  QUORATE_TRY(Change(request, OfCredentials(request, "add key", name), make));
  return Json{{"name", name}, {"expires_unix", TimeJson(expires)}};
}

Result<Json> RemoveKey(Request& request) {
  const std::string& name = request.arguments[1];
  return Remove(
      request, "removed", OfCredentials(request, "remove key", name),
      [&](AccessChanges& changes) { return changes.RemoveKey(request.arguments[0], name); });
}

Result<Json> ListGroups(Request& request) {
  Json list = Json::array();
  for (const auto& [name, members] : request.node().access().Groups()) {
    list.push_back({{"name", name}, {"members", members}});
  }
  return Json{{"groups", std::move(list)}};
}

Result<Json> CreateGroup(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"name"}));
  const std::string name = QUORATE_TRY(NameIn(json));
  const auto make = [&](AccessChanges& changes) {
    return AboutField("name", changes.CreateGroup(name), Code::kAlreadyExists);
  };
  QUORATE_TRY(Change(request, OfUsers("create group " + name), make));
  return Json{{"name", name}};
}

Result<Json> DeleteGroup(Request& request) {
  const std::string& group = request.arguments[0];
  return Remove(request, "deleted", OfUsers("delete group " + group),
                [&](AccessChanges& changes) { return changes.DeleteGroup(group); });
}

Result<Json> AddMember(Request& request) {
  const std::string& group = request.arguments[0];
  const std::string& user = request.arguments[1];
  const auto make = [&](AccessChanges& changes) { return changes.AddMember(group, user); };
  QUORATE_TRY(Change(request, OfUsers(fmt::format("add {} to group {}", user, group)), make));
  return Json{{"added", user}};
}

Result<Json> RemoveMember(Request& request) {
  const std::string& group = request.arguments[0];
  const std::string& user = request.arguments[1];
  return Remove(request, "removed", OfUsers(fmt::format("remove {} from group {}", user, group)),
                [&](AccessChanges& changes) { return changes.RemoveMember(group, user); });
}

Result<Json> ListGrants(Request& request) {
  Json list = Json::array();
  for (const AccessTable::GrantEntry& grant : request.node().access().Grants()) {
    if (request.Allows(service::Action::kShowSettings, grant.scope)) {
      list.push_back({{"subject", grant.subject},
                      {"level", access::LevelName(grant.level)},
                      {"scope", grant.scope}});
    }
  }
  return Json{{"grants", std::move(list)}};
}

Result<Json> SetGrant(Request& request) {
  const AccessTable& table = request.node().access();
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"subject", "level", "scope"}));
  const std::string subject = QUORATE_TRY(json.RequiredText("subject"));
  const std::string scope =
      QUORATE_TRY(AboutField("scope", access::ParseScope(QUORATE_TRY(json.RequiredText("scope")))));
  QUORATE_TRY(json.RequiredText("level"));
  const access::Level level = QUORATE_TRY(LevelIn(json, access::Level::kNone));
  const auto make = [&](AccessChanges& changes) -> Status {
    if (level == access::Level::kNone) {
      return changes.Grant(subject, scope, level);
    }
    QUORATE_TRY(table.CheckGrantLimit(QUORATE_TRY(access::ParseName(subject)), scope));
    Status granted = changes.Grant(subject, scope, level);
    if (granted || granted.error().code() != Code::kNotFound) {
      return granted;
    }
    // Its message may say which name is meant.
    const auto known = table.FindHolders(request.context.caller, {subject});
    return FieldError("subject", known ? granted.error().message() : known.error().message(),
                      Code::kNotFound);
  };
  const service::AccessChange change{
      .action = service::Action::kGrant,
      .scope = scope,
      .what = fmt::format("grant {} {} on {}", subject, access::LevelName(level), scope)};
  Json not_told = QUORATE_TRY(Change(request, change, make));
  Json answer = {{"subject", subject},
                 {"level", access::LevelName(level)},
                 {"scope", scope},
                 {"nodes_not_told", std::move(not_told)}};
  if (const auto warning = service::WarningForScope(request.services, request.context, scope);
      warning && level != access::Level::kNone) {
    answer["warning"] = *warning;
  }
  return answer;
}

}  // namespace quorate::http
