#include "http/api/script_api.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "http/api/webhook_api.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "service/commands/change_access.h"
#include "service/commands/guard_warnings.h"
#include "service/commands/webhook_commands.h"

namespace quorate::http {
namespace {

using Entry = access::AccessTable::ScriptEntry;

Json ScriptJson(const Entry& entry) {
  return {{"event", entry.event},
          {"scope", entry.scope},
          {"bytes", entry.script->text.size()},
          {"on_refusal", entry.script->skips_refused ? "skip" : "retry"},
          {"created_unix", entry.script->created_unix_micros / 1'000'000}};
}

Result<std::string> ScopeOf(const Request& request) {
  return access::ParseScope(
      FindQueryValue(request.query, "scope").value_or(std::string(access::kEverything)));
}

// Without `script`, removes the one that is there.
Result<Json> ChangeScript(const Request& request, const std::optional<std::string>& script,
                          bool skips_refused = false) {
  const std::string& event = request.arguments[0];
  const std::string scope = QUORATE_TRY(ScopeOf(request));
  const service::AccessChange change{
      .action = service::Action::kSetScripts,
      .what = fmt::format("{} hook {} for {}", script ? "set" : "remove", event, scope)};
  const auto make = [&](access::AccessChanges& changes) -> Status {
    if (script && event == "post-receive") {
      QUORATE_TRY(service::CheckNodesFollowCatalog(request.services));
    }
    return script ? changes.SetScript(event, scope, *script, skips_refused)
                  : changes.RemoveScript(event, scope);
  };
  QUORATE_TRY(service::ChangeAccess(request.services, request.context, change, make));
  Json answer = {{"event", event}, {"scope", scope}};
  if (const auto warning = service::WarningForScope(request.services, request.context, scope)) {
    answer["warning"] = *warning;
  }
  return answer;
}

}  // namespace

Result<Json> ListScripts(Request& request) {
  return Json{{"hooks", ArrayJson(request.node().access().Scripts(), ScriptJson)}};
}

Result<Json> ShowScript(Request& request) {
  const std::string scope = QUORATE_TRY(ScopeOf(request));
  for (const Entry& entry : request.node().access().Scripts()) {
    if (entry.event == request.arguments[0] && entry.scope == scope) {
      Json json = ScriptJson(entry);
      json["script"] = entry.script->text;
      return json;
    }
  }
  return Error(Code::kNotFound, "there is no such hook");
}

Result<Json> SetScript(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"script", "on_refusal"}));
  const std::string script = QUORATE_TRY(json.RequiredText("script"));
  const bool skips_refused = QUORATE_TRY(SkipsRefused(json));
  if (skips_refused && request.arguments[0] != "post-receive") {
    return Error(Code::kInvalidArgument, "only post-receive can skip what it refuses");
  }
  return ChangeScript(request, script, skips_refused);
}

Result<Json> RemoveScript(Request& request) {
  return ChangeScript(request, std::nullopt);
}

}  // namespace quorate::http
