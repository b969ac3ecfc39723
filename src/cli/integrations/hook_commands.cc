#include "cli/integrations/hook_commands.h"

#include <fmt/format.h>

#include <fstream>
#include <iostream>
#include <sstream>

#include "base/utf8.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

constexpr std::string_view kHooks = "/api/v1/hooks";

std::string PathOf(const HookArguments& arguments) {
  return fmt::format("{}/{}?scope={}", kHooks, PercentEncode(arguments.event),
                     PercentEncode(arguments.scope));
}

Result<std::string> ReadScript(const std::string& file) {
  std::ostringstream text;
  if (file == "-") {
    text << std::cin.rdbuf();
  } else if (const std::ifstream in(file, std::ios::binary); in) {
    text << in.rdbuf();
  }
  if (text.str().empty()) {
    return Error(Code::kInvalidArgument, fmt::format("{} cannot be read, or is empty", file));
  }
  for (std::string_view rest = text.view(); !rest.empty();) {
    if (TakeCodePoint(rest)) {
      continue;
    }
    return Error(Code::kInvalidArgument, fmt::format("{} is not UTF-8 text", file));
  }
  return std::move(text).str();
}

}  // namespace

Status HookSet(ApiClient& client, const HookArguments& arguments) {
  const auto script = QUORATE_TRY(ReadScript(arguments.file));
  const Json request = {{"script", script}, {"on_refusal", arguments.on_refusal}};
  const Json answer = QUORATE_TRY(Ask(client, "PUT", PathOf(arguments), request.dump()));
  Print("{} runs for each push to {} from now on, on {}\n", arguments.event,
        arguments.scope == "*" ? "any repository" : arguments.scope,
        arguments.event == "post-receive" ? "the node that leads the repository"
                                          : "whichever node it arrives");
  PrintWarning(answer);
  return Ok();
}

Status HookList(ApiClient& client, const HookArguments& arguments) {
  const Json document = QUORATE_TRY(Ask(client, "GET", kHooks));
  if (arguments.json) {
    PrintJson(document);
    return Ok();
  }
  Print("{:<14} {:<30} {}\n", "HOOK", "WHERE", "BYTES");
  for (const Json& hook : document.value("hooks", Json::array())) {
    Print("{:<14} {:<30} {}\n", Text(hook, "event"), Text(hook, "scope"), Text(hook, "bytes"));
  }
  return Ok();
}

Status HookShow(ApiClient& client, const HookArguments& arguments) {
  const Json document = QUORATE_TRY(Ask(client, "GET", PathOf(arguments)));
  PrintData(document.value("script", ""));
  return Ok();
}

Status HookRemove(ApiClient& client, const HookArguments& arguments) {
  QUORATE_TRY(Ask(client, "DELETE", PathOf(arguments)));
  Print("removed {} for {}\n", arguments.event, arguments.scope);
  return Ok();
}

}  // namespace quorate::cli
