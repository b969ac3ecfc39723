#include "cli/repo/config_commands.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "git/config/repository_config.h"

namespace quorate::cli {
namespace {

std::string Target(const RepoConfigArguments& arguments) {
  return fmt::format("/api/v1/repositories/{}/config", PercentEncode(arguments.name));
}

Result<Json> FetchConfig(ApiClient& client, const RepoConfigArguments& arguments,
                         std::string_view prefix) {
  const std::string body = QUORATE_TRY(client.Request(
      "GET", fmt::format("{}?prefix={}", Target(arguments), PercentEncode(prefix)), ""));
  const Json document = Json::parse(body, nullptr, false);
  if (!document.is_object() || !document.contains("config")) {
    return Error(Code::kInternal, "the server's answer is not as expected");
  }
  return document.at("config");
}

Status Put(ApiClient& client, const RepoConfigArguments& arguments,
           const std::vector<std::string>& values) {
  Json request = {{"values", values}};
  if (arguments.expected_given || arguments.expected_unset) {
    request["expected"] = arguments.expected;
  }
  const std::string target =
      fmt::format("{}/{}", Target(arguments), PercentEncode(arguments.variable));
  QUORATE_TRY(client.Request("PUT", target, request.dump()));
  return Ok();
}

}  // namespace

Status RepoConfigList(ApiClient& client, const RepoConfigArguments& arguments) {
  const Json config = QUORATE_TRY(FetchConfig(client, arguments, ""));
  if (arguments.json) {
    PrintJson(config);
    return Ok();
  }
  for (const Json& entry : config) {
    for (const Json& value : entry.at("values")) {
      Print("{}={}\n", entry.at("name").get<std::string>(), value.get<std::string>());
    }
  }
  return Ok();
}

Status RepoConfigGet(ApiClient& client, const RepoConfigArguments& arguments) {
  const auto name = git::CanonicalConfigName(arguments.variable);
  if (!name) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' is not a variable name", arguments.variable));
  }
  const Json config = QUORATE_TRY(FetchConfig(client, arguments, *name));
  const auto found = std::ranges::find_if(
      config, [&name](const Json& entry) { return entry.value("name", "") == *name; });
  if (found == config.end()) {
    return Error(Code::kNotFound, fmt::format("{} is not set in {}", *name, arguments.name));
  }
  for (const Json& value : found->at("values")) {
    PrintData(value.get<std::string>() + "\n");
  }
  return Ok();
}

Status RepoConfigSet(ApiClient& client, const RepoConfigArguments& arguments) {
  return Put(client, arguments, arguments.values);
}

Status RepoConfigUnset(ApiClient& client, const RepoConfigArguments& arguments) {
  return Put(client, arguments, {});
}

}  // namespace quorate::cli
