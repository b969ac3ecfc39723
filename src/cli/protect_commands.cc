#include "cli/protect_commands.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <set>

#include "cli/answers.h"
#include "cli/terminal.h"

namespace quorate::cli {
namespace {

constexpr std::string_view kSection = "protect.";

std::string ConfigPath(const std::string& repository) {
  return fmt::format("/api/v1/repositories/{}/config", PercentEncode(repository));
}

std::string FullName(const std::string& reference) {
  return reference.starts_with("refs/") ? reference : "refs/heads/" + reference;
}

Status Set(ApiClient& client, const ProtectArguments& arguments, std::string_view what,
           const std::vector<std::string>& values) {
  const std::string variable =
      fmt::format("{}{}.{}", kSection, FullName(arguments.reference), what);
  const Json request = {{"values", values}};
  QUORATE_TRY(Ask(client, "PUT", ConfigPath(arguments.name) + "/" + PercentEncode(variable),
                  request.dump()));
  return Ok();
}

Status ListRules(ApiClient& client, const std::string& name) {
  const Json config =
      QUORATE_TRY(Ask(client, "GET", fmt::format("{}?prefix={}", ConfigPath(name), kSection)));
  std::map<std::string, std::map<std::string, std::string>> rules;
  std::set<std::string> unknown;
  for (const Json& variable : config.value("config", Json::array())) {
    const std::string full = variable.value("name", "").substr(kSection.size());
    const std::size_t dot = full.rfind('.');
    if (dot != std::string::npos) {
      rules[full.substr(0, dot)][full.substr(dot + 1)] = List(variable, "values");
    }
    for (const Json& gone : variable.value("unknown", Json::array())) {
      unknown.insert(gone.get<std::string>());
    }
  }
  Print("{:<32} {:<20} {:<20} {}\n", "REFERENCES", "PUSH", "FORCE", "DELETE");
  for (auto& rule : rules) {
    const auto names = [&who = rule.second](const char* what, const char* otherwise) {
      return who[what].empty() ? otherwise : who[what];
    };
    Print("{:<32} {:<20} {:<20} {}\n", rule.first, names("push", "writers"),
          names("force", "nobody"), names("delete", "nobody"));
  }
  if (!unknown.empty()) {
    Print("no longer there, or never were: {}. Set their rules again\n", fmt::join(unknown, ", "));
  }
  return Ok();
}

}  // namespace

// The first variable makes a rule, which forbids the rest until the others are set.
Status RepoProtect(ApiClient& client, const ProtectArguments& arguments) {
  if (arguments.reference.empty()) {
    return ListRules(client, arguments.name);
  }
  QUORATE_TRY(Set(client, arguments, "push", arguments.push));
  QUORATE_TRY(Set(client, arguments, "force", arguments.force));
  QUORATE_TRY(Set(client, arguments, "delete", arguments.remove));
  Print("{}: {} may push, {} may force, {} may delete\n", FullName(arguments.reference),
        fmt::join(arguments.push, ", "), fmt::join(arguments.force, ", "),
        fmt::join(arguments.remove, ", "));
  return Ok();
}

Status RepoUnprotect(ApiClient& client, const ProtectArguments& arguments) {
  const std::string rule = fmt::format("{}{}.", kSection, FullName(arguments.reference));
  const Json before = QUORATE_TRY(Ask(
      client, "GET", fmt::format("{}?prefix={}", ConfigPath(arguments.name), PercentEncode(rule))));
  if (before.value("config", Json::array()).empty()) {
    Print("there is no rule for {}\n", FullName(arguments.reference));
    return Ok();
  }
  for (const std::string_view what : {"delete", "force", "push"}) {
    QUORATE_TRY(Set(client, arguments, what, {}));
  }
  Print("{} is not protected any more\n", FullName(arguments.reference));
  return Ok();
}

}  // namespace quorate::cli
