#include "cli/repo/protect_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "access/names.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "cli/repo/config_requests.h"

namespace quorate::cli {
namespace {

constexpr std::string_view kSection = "protect.";

std::string FullName(const std::string& reference) {
  return reference.starts_with("refs/") ? reference : "refs/heads/" + reference;
}

// The values of the variables of one rule, by their names.
using Rule = std::vector<std::pair<std::string, std::vector<std::string>>>;

std::string PrefixOf(const ProtectArguments& arguments) {
  return fmt::format("{}{}.", kSection, FullName(arguments.reference));
}

Result<Json> SetRule(ApiClient& client, const ProtectArguments& arguments, const Rule& rule) {
  Json changes = Json::array();
  for (const auto& [name, values] : rule) {
    changes.push_back({{"name", name}, {"values", values}});
  }
  return ChangeVariables(client, arguments.name, changes);
}

Status ListRules(ApiClient& client, const std::string& name) {
  const ListedVariables listed = QUORATE_TRY(ReadVariables(client, name, kSection));
  using ScopeAndPattern = std::pair<std::string, std::string>;
  std::map<ScopeAndPattern, std::map<std::string, std::string>> rules;
  std::set<std::string> unknown;
  for (const Json* variables : {&listed.of_others, &listed.own}) {
    for (const Json& variable : *variables) {
      const std::string full = variable.value("name", "").substr(kSection.size());
      const std::size_t dot = full.rfind('.');
      if (dot != std::string::npos) {
        rules[{variable.value("scope", name), full.substr(0, dot)}][full.substr(dot + 1)] =
            List(variable, "values");
      }
      for (const Json& gone : variable.value("unknown", Json::array())) {
        unknown.insert(gone.get<std::string>());
      }
    }
  }
  Print("{:<32} {:<20} {:<20} {:<20} {}\n", "REFERENCES", "PUSH", "FORCE", "DELETE", "FROM");
  for (auto& rule : rules) {
    const auto names = [&who = rule.second](const char* what, const char* otherwise) {
      return who[what].empty() ? otherwise : who[what];
    };
    Print("{:<32} {:<20} {:<20} {:<20} {}\n", rule.first.second, names("push", "writers"),
          names("force", "nobody"), names("delete", "nobody"), rule.first.first);
  }
  if (!unknown.empty()) {
    Print("unknown users or groups: {}. Set their rules again\n", fmt::join(unknown, ", "));
  }
  return Ok();
}

}  // namespace

Status RepoProtect(ApiClient& client, const ProtectArguments& arguments) {
  if (arguments.reference.empty()) {
    return ListRules(client, arguments.name);
  }
  const std::string prefix = PrefixOf(arguments);
  const Rule rule = {{prefix + "push", arguments.push},
                     {prefix + "force", arguments.force},
                     {prefix + "delete", arguments.remove}};
  const Json answer = QUORATE_TRY(SetRule(client, arguments, rule));
  Print("{}: {} may push, {} may force, {} may delete\n", FullName(arguments.reference),
        fmt::join(arguments.push, ", "), fmt::join(arguments.force, ", "),
        fmt::join(arguments.remove, ", "));
  PrintRemarks(answer);
  return Ok();
}

Status RepoUnprotect(ApiClient& client, const ProtectArguments& arguments) {
  const std::string prefix = PrefixOf(arguments);
  const std::string pattern = FullName(arguments.reference);
  const ListedVariables listed = QUORATE_TRY(ReadVariables(client, arguments.name, prefix));
  if (listed.own.empty() && !listed.of_others.empty()) {
    return Error(Code::kNotFound,
                 fmt::format("the rule for {} belongs to {}, and can only be removed there",
                             pattern, Text(listed.of_others.front(), "scope")));
  }
  if (listed.own.empty()) {
    Print("there is no rule for {}\n", pattern);
    return Ok();
  }
  const Rule none = {{prefix + "delete", {}}, {prefix + "force", {}}, {prefix + "push", {}}};
  const Json answer = QUORATE_TRY(SetRule(client, arguments, none));
  if (answer.contains("warning") || access::IsPrefix(arguments.name)) {
    Print("{} has no rule for {} any more\n", arguments.name, pattern);
  } else {
    Print("{} is not protected any more\n", pattern);
  }
  PrintRemarks(answer);
  return Ok();
}

}  // namespace quorate::cli
