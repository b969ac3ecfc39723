#include "http/internal/config_api.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/config_variables.h"
#include "git/ref_protection.h"
#include "git/repository_config.h"
#include "http/internal/json_answers.h"
#include "http/internal/transact.h"
#include "http/internal/uri.h"
#include "txn/blocking.h"

namespace quorate::http {
namespace {

using Values = std::vector<std::string>;

struct SetRequest {
  Values values;                   // Empty: remove the variable.
  std::optional<Values> expected;  // An empty list: the variable must not be set.
};

Result<Values> ParseValues(const Json& json, const std::string& member) {
  const Error wrong(Code::kInvalidArgument, "\"" + member + "\" must be an array of strings");
  if (!json.is_array()) {
    return wrong;
  }
  Values values;
  for (const Json& value : json) {
    if (!value.is_string()) {
      return wrong;
    }
    values.push_back(value.get<std::string>());
  }
  return values;
}

Result<SetRequest> ParseSet(const std::string& body) {
  const Json json = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object() || !json.contains("values")) {
    return Error(Code::kInvalidArgument, "the body must be a JSON object with \"values\"");
  }
  SetRequest request;
  for (const auto& member : json.items()) {
    if (member.key() == "values") {
      request.values = QUORATE_TRY(ParseValues(member.value(), "values"));
    } else if (member.key() == "expected") {
      request.expected = QUORATE_TRY(ParseValues(member.value(), "expected"));
    } else {
      return Error(Code::kInvalidArgument, "unknown member \"" + Printable(member.key()) +
                                               "\"; there are values and expected");
    }
  }
  return request;
}

// A rule that names users and groups means those of this moment, also if others get their names later. `before` is the
// stored rule: a name in it that is no longer there stays as it is, so that a tool can send the same rule again. Blocks.
Result<Values> StoredValues(cluster::Node& node, const access::Caller& caller,
                            std::string_view variable, const Values& values, const Values& before) {
  if (!variable.starts_with(git::kProtectSection) || std::ranges::all_of(values, git::IsKeyword)) {
    return values;
  }
  QUORATE_TRY(txn::AwaitSnapshot(
      node.meta()));  // They may have been created through another node just now.
  const git::RefProtection::Holders former = git::ParseHolders(before);
  git::RefProtection::Holders holders;
  for (const std::string& name : values) {
    const auto same = std::ranges::find(former, name, &git::RefProtection::Holder::name);
    if (same != former.end() && !node.access().IsThere({.name = name})) {
      holders.push_back(*same);
      continue;
    }
    holders.push_back(QUORATE_TRY(node.access().FindHolders(caller, {name})).front());
  }
  return git::FormatHolders(holders);
}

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

}  // namespace

Awaitable<void> ListConfig(const Services& services, Exchange& exchange, std::string name,
                           std::string_view query) {
  const Result<RepositoryHandle> repository = co_await FindRepository(services, std::move(name));
  if (!repository) {
    co_await SendJsonError(exchange, repository.error());
    co_return;
  }
  const std::string prefix = FindQueryValue(query, "prefix").value_or("");
  const access::AccessTable& access = services.deps.node.access();
  auto read = [&prefix, &access](const RepositoryView& view) -> Result<Json> {
    Json list = Json::array();
    QUORATE_TRY(
        view.snapshot.ForEachConfig(view.info.id, prefix, [&](const git::ConfigEntry& entry) {
          Json& json = list.emplace_back(Json{
              {"name", entry.name}, {"values", git::ValuesForPeople(entry.name, entry.values)}});
          if (const Values unknown = UnknownHolders(access, entry); !unknown.empty()) {
            json["unknown"] = unknown;
          }
          return true;
        }));
    return Json{{"applied", view.snapshot.lsn().value}, {"config", std::move(list)}};
  };
  const Result<Json> json = co_await ReadRepository(services, **repository, std::move(read));
  if (!json) {
    co_await SendJsonError(exchange, json.error());
    co_return;
  }
  co_await SendJson(exchange, 200, *json);
}

Awaitable<void> SetConfig(const Services& services, Exchange& exchange, std::string name,
                          std::string_view variable) {
  const std::optional<std::string> decoded = PercentDecode(variable);
  const std::optional<std::string> canonical =
      decoded ? git::CanonicalConfigName(*decoded) : std::nullopt;
  if (!canonical) {
    const Error error(Code::kInvalidArgument,
                      "'" + Printable(variable) + "' is no variable's name, such as gc.auto");
    co_await SendJsonError(exchange, error);
    co_return;
  }
  const std::optional<std::string> body = co_await ReadJsonBody(exchange);
  if (!body) {
    co_return;
  }
  const Result<SetRequest> request = ParseSet(*body);
  if (!request) {
    co_await SendJsonError(exchange, request.error());
    co_return;
  }
  if (const Status fit = git::CheckConfigValues(*canonical, request->values); !fit) {
    co_await SendJsonError(exchange, fit.error());
    co_return;
  }
  const Result<RepositoryHandle> repository = co_await FindRepository(services, std::move(name));
  if (!repository) {
    co_await SendJsonError(exchange, repository.error());
    co_return;
  }
  auto stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(git::CheckConfigPatterns(*canonical, request->values));
    const RepositoryId id = (*repository)->id();
    std::optional<Values> expected = request->expected;
    const Values before = QUORATE_TRY(transaction.FindConfig(id, *canonical));
    if (expected == git::ValuesForPeople(*canonical, before)) {
      expected = before;
    }
    return transaction.StageConfig(id, *canonical, std::move(expected),
                                   QUORATE_TRY(StoredValues(services.deps.node, exchange.caller(),
                                                            *canonical, request->values, before)));
  };
  const Result<txn::CommitOutcome> outcome =
      co_await Transact(services, exchange, **repository, Attempts::kOne, stage);
  if (!outcome) {
    co_await SendJsonError(exchange, outcome.error());
    co_return;
  }
  Json json = {{"name", *canonical}, {"values", request->values}};
  json["lsn"] = outcome->lsn.value;  // 0: the variable had these values already.
  co_await SendJson(exchange, 200, json);
}

}  // namespace quorate::http
