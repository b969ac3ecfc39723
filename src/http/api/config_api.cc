#include "http/api/config_api.h"

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "access/prefix_rules.h"
#include "base/bytes.h"
#include "git/config/mirror_marks.h"
#include "git/config/repository_config.h"
#include "git/rules/ref_protection.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "service/commands/configure.h"
#include "service/commands/guard_warnings.h"

namespace quorate::http {
namespace {

using Values = std::vector<std::string>;

// Returns the users and groups in a rule that were deleted, or never existed.
Values UnknownHolders(const access::AccessTable& access, const git::ConfigEntry& entry) {
  Values unknown;
  if (git::NamesHolders(entry.name)) {
    for (const git::RefProtection::Holder& holder : git::ParseHolders(entry.values)) {
      if (!access.IsThere(holder)) {
        unknown.push_back(holder.name);
      }
    }
  }
  return unknown;
}

Result<service::ConfigChange> ParseChange(const std::string& name, const JsonRequest& json) {
  std::optional<std::string> canonical = git::CanonicalConfigName(name);
  if (!canonical) {
    return Error(Code::kInvalidArgument,
                 "'" + Printable(name) + "' is not a variable name, such as gc.auto");
  }
  Values values = QUORATE_TRY(json.RequiredTexts("values"));
  std::optional<Values> expected = QUORATE_TRY(json.Texts("expected"));
  return service::ConfigChange{
      .name = *std::move(canonical), .values = std::move(values), .expected = std::move(expected)};
}

Result<std::vector<service::ConfigChange>> ParseChanges(const std::string& body) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(body, {"config"}));
  std::vector<service::ConfigChange> changes;
  std::set<std::string> names;
  for (const JsonRequest& one :
       QUORATE_TRY(json.RequiredObjects("config", {"name", "values", "expected"}))) {
    const std::string name = QUORATE_TRY(one.RequiredText("name"));
    changes.push_back(QUORATE_TRY(ParseChange(name, one)));
    if (!names.insert(changes.back().name).second) {
      return Error(Code::kInvalidArgument, changes.back().name + " is changed twice");
    }
  }
  return changes;
}

Json ConfigChangesJson(const std::vector<service::ConfigChange>& changes) {
  Json list = Json::array();
  for (const service::ConfigChange& change : changes) {
    list.push_back({{"name", change.name}, {"values", change.values}});
  }
  return list;
}

Json WithWarningForRules(Json answer, const Request& request, const std::string& scope,
                         const std::vector<service::ConfigChange>& changes) {
  if (const auto warning =
          service::WarningForRules(request.services, request.context, scope, changes)) {
    answer["warning"] = *warning;
  }
  return answer;
}

Json VariableJson(const Request& request, const git::ConfigEntry& entry) {
  Json json = {{"name", entry.name}, {"values", git::ValuesForPeople(entry.name, entry.values)}};
  if (const Values unknown = UnknownHolders(request.node().access(), entry); !unknown.empty()) {
    json["unknown"] = unknown;
  }
  return json;
}

void AddVariablesOf(const access::PrefixRules& rules, const Request& request, Json& list) {
  const std::string beginning = FindQueryValue(request.query, "prefix").value_or("");
  for (const git::ConfigEntry& entry : rules.variables()) {
    if (entry.name.starts_with(beginning)) {
      list.emplace_back(VariableJson(request, entry))["scope"] = rules.prefix();
    }
  }
}

Json InheritedJson(const Request& request, const std::string& scope) {
  Json list = Json::array();
  for (const auto& rules : request.node().access().RulesOf(scope)) {
    if (rules->prefix() != scope) {
      AddVariablesOf(*rules, request, list);
    }
  }
  return list;
}

Result<std::string> PrefixOfRules(const Request& request) {
  const std::string scope = FindQueryValue(request.query, "scope").value_or("");
  if (!access::IsPrefix(scope)) {
    return Error(Code::kInvalidArgument,
                 "the query needs a scope such as 'team/' or '*'; a repository has its rules in "
                 "its configuration");
  }
  return access::ParseScope(scope);
}

}  // namespace

Result<Json> ListConfig(Request& request) {
  const service::RepositoryView& view = *request.view;
  const std::string prefix = FindQueryValue(request.query, "prefix").value_or("");
  Json list = Json::array();
  const auto add = [&](const git::ConfigEntry& entry) {
    if (entry.name != git::kMirrorAgreementVariable) {
      list.push_back(VariableJson(request, entry));
    }
    return true;
  };
  QUORATE_TRY(view.snapshot.ForEachConfig(view.info.id, prefix, add));
  return Json{{"applied", view.snapshot.lsn().value},
              {"config", std::move(list)},
              {"inherited", InheritedJson(request, request.name)}};
}

Result<Json> SetConfig(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"values", "expected"}));
  const service::ConfigChange change = QUORATE_TRY(ParseChange(request.arguments[0], json));
  const Lsn lsn = QUORATE_TRY(
      service::Configure(request.services, request.context, *request.repository, {change}));
  return WithWarningForRules({{"name", change.name}, {"values", change.values}, {"lsn", lsn.value}},
                             request, request.repository->name(), {change});
}

Result<Json> ChangeConfig(Request& request) {
  const std::vector<service::ConfigChange> changes = QUORATE_TRY(ParseChanges(request.body));
  const Lsn lsn = QUORATE_TRY(
      service::Configure(request.services, request.context, *request.repository, changes));
  return WithWarningForRules({{"config", ConfigChangesJson(changes)}, {"lsn", lsn.value}}, request,
                             request.repository->name(), changes);
}

Result<Json> ListPrefixRules(Request& request) {
  const access::AccessTable& table = request.node().access();
  const std::string prefix = QUORATE_TRY(PrefixOfRules(request));
  if (!request.Allows(service::Action::kRead, prefix)) {
    return Error(Code::kPermissionDenied,
                 "this needs a user and a token that may read all of " + prefix +
                     "; the listing of a repository also shows the rules that it inherits");
  }
  Json answer = {{"config", Json::array()},
                 {"inherited", InheritedJson(request, prefix)},
                 {"narrower", Json::array()}};
  for (const auto& rules : table.RulesWithin(prefix)) {
    if (request.Allows(service::Action::kRead, rules->prefix())) {
      AddVariablesOf(*rules, request, answer[rules->prefix() == prefix ? "config" : "narrower"]);
    }
  }
  return answer;
}

Result<Json> ChangePrefixRules(Request& request) {
  const std::string prefix = QUORATE_TRY(PrefixOfRules(request));
  const std::vector<service::ConfigChange> changes = QUORATE_TRY(ParseChanges(request.body));
  Json not_told = IdsJson(
      QUORATE_TRY(service::ConfigurePrefix(request.services, request.context, prefix, changes)));
  return WithWarningForRules(
      {{"config", ConfigChangesJson(changes)}, {"nodes_not_told", std::move(not_told)}}, request,
      prefix, changes);
}

}  // namespace quorate::http
