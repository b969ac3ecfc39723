#include "cli/repo/config_commands.h"

#include <fmt/format.h>

#include <algorithm>

#include "access/names.h"
#include "base/api_path.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "cli/repo/config_requests.h"
#include "git/config/repository_config.h"

namespace quorate::cli {

Status RepoConfigList(ApiClient& client, const RepoConfigArguments& arguments) {
  ListedVariables listed = QUORATE_TRY(ReadVariables(client, arguments.name, ""));
  Json& all = listed.of_others;
  all.insert(all.end(), listed.own.begin(), listed.own.end());
  if (arguments.json) {
    PrintJson(all);
    return Ok();
  }
  for (const Json& entry : all) {
    const std::string scope = entry.value("scope", arguments.name);
    for (const Json& value : entry.at("values")) {
      Print("{}{}={}\n", scope == arguments.name ? "" : "# from " + scope + ": ",
            entry.at("name").get<std::string>(), value.get<std::string>());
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
  const ListedVariables listed = QUORATE_TRY(ReadVariables(client, arguments.name, *name));
  const Json& config = listed.own;
  const auto found = std::ranges::find_if(
      config, [&name](const Json& entry) { return entry.value("name", "") == *name; });
  if (found == config.end()) {
    const std::string elsewhere =
        listed.of_others.empty() ? "" : ", but in " + Text(listed.of_others.front(), "scope");
    return Error(Code::kNotFound,
                 fmt::format("{} is not set in {}{}", *name, arguments.name, elsewhere));
  }
  for (const Json& value : found->at("values")) {
    PrintData(value.get<std::string>() + "\n");
  }
  return Ok();
}

Status RepoConfigSet(ApiClient& client, const RepoConfigArguments& arguments) {
  Json request = {{"values", arguments.values}};
  if (arguments.expected_given || arguments.expected_unset) {
    request["expected"] = arguments.expected;
  }
  if (access::IsPrefix(arguments.name) || arguments.name.ends_with('*')) {
    request["name"] = arguments.variable;
    PrintRemarks(QUORATE_TRY(ChangeVariables(client, arguments.name, Json::array({request}))));
    return Ok();
  }
  const std::string target =
      fmt::format("{}/{}", ConfigPath(arguments.name), EncodePathSegments(arguments.variable));
  PrintRemarks(QUORATE_TRY(Ask(client, "PUT", target, request.dump())));
  return Ok();
}

}  // namespace quorate::cli
