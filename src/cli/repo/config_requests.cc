#include "cli/repo/config_requests.h"

#include <fmt/format.h>

#include "access/names.h"
#include "base/api_path.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

Result<Json> AskForVariables(ApiClient& client, std::string_view method, const std::string& scope,
                             const std::string& query, const std::string& body) {
  constexpr long kNotFound = 404;
  if (scope.ends_with('*')) {
    QUORATE_TRY(access::ParseScope(scope));  // It explains team/*.
  }
  const bool is_prefix = access::IsPrefix(scope);
  std::string target =
      is_prefix ? "/api/v1/rules?scope=" + PercentEncode(scope) : ConfigPath(scope);
  if (!query.empty()) {
    target += (is_prefix ? "&" : "?") + query;
  }
  Result<Json> answer = Ask(client, method, target, body);
  if (answer || client.last_status() != kNotFound || is_prefix || scope.contains('/')) {
    return answer;
  }
  return Error(answer.error().code(), fmt::format("{}. For the repositories below it, write {}/",
                                                  answer.error().message(), scope));
}

}  // namespace

std::string ConfigPath(const std::string& repository) {
  return RepositoryApiPath(repository, "config");
}

Result<ListedVariables> ReadVariables(ApiClient& client, const std::string& scope,
                                      std::string_view beginning) {
  const Json answer =
      QUORATE_TRY(AskForVariables(client, "GET", scope, "prefix=" + PercentEncode(beginning), ""));
  if (!answer.contains("config")) {
    return Error(Code::kInternal, "the server's answer is not as expected");
  }
  ListedVariables listed;
  listed.own = answer.at("config");
  for (const char* member : {"inherited", "narrower"}) {
    for (const Json& variable : answer.value(member, Json::array())) {
      listed.of_others.push_back(variable);
    }
  }
  return listed;
}

Result<Json> ChangeVariables(ApiClient& client, const std::string& scope, const Json& changes) {
  return AskForVariables(client, "PATCH", scope, "", Json{{"config", changes}}.dump());
}

void PrintRemarks(const Json& answer) {
  PrintWarning(answer);
  for (const Json& node : answer.value("nodes_not_told", Json::array())) {
    Print(
        "Node {} does not answer. If it runs, it learns of this within five minutes, or refuses "
        "all pushes.\n",
        node.dump());
  }
}

}  // namespace quorate::cli
