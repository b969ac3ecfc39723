#include "http/api/config_api.h"

#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/config/repository_config.h"
#include "git/rules/ref_protection.h"
#include "http/common/json_request.h"
#include "http/transport/uri.h"
#include "service/commands/configure.h"

namespace quorate::http {
namespace {

using Values = std::vector<std::string>;

// Those in a rule that are no longer there, or never were: an earlier release did not check.
Values UnknownHolders(const access::AccessTable& access, const git::ConfigEntry& entry) {
  Values unknown;
  if (entry.name.starts_with(git::kProtectSection)) {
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

}  // namespace

Result<Json> ListConfig(Request& request) {
  const service::RepositoryView& view = *request.view;
  const std::string prefix = FindQueryValue(request.query, "prefix").value_or("");
  Json list = Json::array();
  const auto add = [&](const git::ConfigEntry& entry) {
    Json& json = list.emplace_back(
        Json{{"name", entry.name}, {"values", git::ValuesForPeople(entry.name, entry.values)}});
    if (const Values unknown = UnknownHolders(request.node().access(), entry); !unknown.empty()) {
      json["unknown"] = unknown;
    }
    return true;
  };
  QUORATE_TRY(view.snapshot.ForEachConfig(view.info.id, prefix, add));
  return Json{{"applied", view.snapshot.lsn().value}, {"config", std::move(list)}};
}

Result<Json> SetConfig(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"values", "expected"}));
  const service::ConfigChange change = QUORATE_TRY(ParseChange(request.arguments[0], json));
  const Lsn lsn = QUORATE_TRY(
      service::Configure(request.services, request.context, *request.repository, {change}));
  return Json{{"name", change.name}, {"values", change.values}, {"lsn", lsn.value}};
}

Result<Json> ChangeConfig(Request& request) {
  const auto json = QUORATE_TRY(JsonRequest::Parse(request.body, {"config"}));
  std::vector<service::ConfigChange> changes;
  Json list = Json::array();
  for (const JsonRequest& one :
       QUORATE_TRY(json.RequiredObjects("config", {"name", "values", "expected"}))) {
    const std::string name = QUORATE_TRY(one.RequiredText("name"));
    changes.push_back(QUORATE_TRY(ParseChange(name, one)));
    list.push_back({{"name", changes.back().name}, {"values", changes.back().values}});
  }
  const Lsn lsn = QUORATE_TRY(
      service::Configure(request.services, request.context, *request.repository, changes));
  return Json{{"config", std::move(list)}, {"lsn", lsn.value}};
}

}  // namespace quorate::http
