#include "cli/repo/rename_command.h"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/api_path.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

// As people copy it from a URL.
std::string BareRepositoryName(std::string_view name) {
  if (name.ends_with(".git/")) {
    name.remove_suffix(1);
  }
  if (name.ends_with(".git")) {
    name.remove_suffix(4);
  }
  return std::string(name);
}

void PrintShifts(const Json& report, const char* member, std::string_view verb) {
  for (const Json& shift : report.value(member, Json::array())) {
    const std::string subject = Text(shift, "subject");
    Print("{} {} access: {} -> {}\n",
          shift.contains("token") ? fmt::format("token {} of {}", Text(shift, "token"), subject)
                                  : subject,
          verb, Text(shift, "before"), Text(shift, "after"));
  }
}

void PrintEach(const Json& report, const char* member, std::string_view before,
               std::string_view after) {
  for (const std::string& name : report.value(member, std::vector<std::string>())) {
    Print("{}{} {}\n", before, name, after);
  }
}

}  // namespace

Status RepoRename(ApiClient& client, const RepoRenameArguments& arguments) {
  const Json request = {{"name", BareRepositoryName(arguments.to)},
                        {"reuse_name", arguments.reuses_name}};
  std::string_view from = arguments.name;
  from = from.substr(0, from.find_last_not_of('/') + 1);
  const std::string target = RepositoryApiPath(BareRepositoryName(from), "rename");
  const Json report = QUORATE_TRY(
      Ask(client, "POST", target, request.dump(-1, ' ', false, Json::error_handler_t::replace)));
  if (arguments.json) {
    PrintJson(report);
    return Ok();
  }
  Print("renamed {} to {}; clones can continue to use the former name\n", Text(report, "from"),
        Text(report, "name"));
  PrintWarning(report);
  PrintShifts(report, "gains", "gains");
  PrintShifts(report, "losses", "loses");
  PrintEach(report, "hooks_begun", "", "now applies to it");
  PrintEach(report, "hooks_ended", "", "no longer applies to it");
  PrintEach(report, "rules_begun", "the rules of ", "now apply to it");
  PrintEach(report, "rules_ended", "the rules of ", "no longer apply to it");
  for (const Json& node : report.value("nodes_not_told", Json::array())) {
    fmt::print(stderr,
               "quorate: node {} does not answer. It learns of the rename when it is back\n",
               node.dump());
  }
  return Ok();
}

}  // namespace quorate::cli
