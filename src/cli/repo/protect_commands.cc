#include "cli/repo/protect_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "access/names.h"
#include "base/api_path.h"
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

Status SetVariable(ApiClient& client, const std::string& repository, const std::string& name,
                   const Json& values) {
  const Json request = {{"values", values}};
  QUORATE_TRY(
      Ask(client, "PUT", ConfigPath(repository) + "/" + EncodePathSegments(name), request.dump()));
  return Ok();
}

// Gives the variables of `written` the values that they have in `before`.
Status Undo(ApiClient& client, const std::string& repository, const Rule& written,
            const Json& before) {
  for (auto variable = written.rbegin(); variable != written.rend(); ++variable) {
    const auto former = std::ranges::find_if(
        before, [&variable](const Json& one) { return one.value("name", "") == variable->first; });
    QUORATE_TRY(SetVariable(client, repository, variable->first,
                            former == before.end() ? Json::array() : former->at("values")));
  }
  return Ok();
}

// For servers that change one variable in a request.
Status SetOneByOne(ApiClient& client, const ProtectArguments& arguments, const Rule& rule) {
  const Json before = QUORATE_TRY(ReadVariables(client, arguments.name, PrefixOf(arguments))).own;
  Rule written;
  for (const auto& [name, values] : rule) {
    if (Status set = SetVariable(client, arguments.name, name, values); !set) {
      if (Undo(client, arguments.name, written, before)) {
        return set;
      }
      return Error(
          set.error().code(),
          fmt::format("{}. Part of the rule has changed: check it with `quorate repo protect {}`",
                      set.error().message(), arguments.name));
    }
    written.emplace_back(name, values);
  }
  return Ok();
}

Result<Json> SetRule(ApiClient& client, const ProtectArguments& arguments, const Rule& rule) {
  constexpr long kMethodNotAllowed = 405;
  Json changes = Json::array();
  for (const auto& [name, values] : rule) {
    changes.push_back({{"name", name}, {"values", values}});
  }
  Result<Json> answer = ChangeVariables(client, arguments.name, changes);
  if (!answer && client.last_status() == kMethodNotAllowed) {
    QUORATE_TRY(SetOneByOne(client, arguments, rule));
    return Json::object();
  }
  return answer;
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
  // Scripts of earlier releases expect four columns.
  const auto last = [&listed](const std::string& deleters, const std::string& from) {
    return listed.of_others.empty() ? deleters : fmt::format("{:<20} {}", deleters, from);
  };
  Print("{:<32} {:<20} {:<20} {}\n", "REFERENCES", "PUSH", "FORCE", last("DELETE", "FROM"));
  for (auto& rule : rules) {
    const auto names = [&who = rule.second](const char* what, const char* otherwise) {
      return who[what].empty() ? otherwise : who[what];
    };
    Print("{:<32} {:<20} {:<20} {}\n", rule.first.second, names("push", "writers"),
          names("force", "nobody"), last(names("delete", "nobody"), rule.first.first));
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
  // One by one, the first variable makes a rule, which forbids the rest until the others are set.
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
