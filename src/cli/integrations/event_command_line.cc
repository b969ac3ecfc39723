#include "cli/integrations/event_command_line.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>

#include "base/percent.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "env/wait.h"

namespace quorate::cli {
namespace {

struct EventArguments {
  std::string after;
  std::string scope;
  bool follows = false;
  bool json = false;
};

void PrintEvent(const Json& event) {
  const auto part = [&event](std::string_view before, const char* member) {
    return event.value(member, Json()).is_string() ? std::string(before) + Text(event, member) : "";
  };
  const Json details = event.value("details", Json::object());
  Print("{} {} {}{} {}{}{}{}{}{}{}\n", Text(event, "position"),
        TimeText(event.value("time_unix_micros", std::int64_t{0}) / 1'000'000),
        Text(event, "actor"), part("/", "credential"), Text(event, "type"), part(" ", "name"),
        part(" of ", "user"), part(" ", "scope"), part(" from ", "source"),
        details.empty() ? "" : " " + details.dump(),
        Text(event, "outcome") == "unknown" ? " (outcome unknown)" : "");
}

Status PrintEvents(ApiClient& client, const EventArguments& arguments) {
  std::string after = arguments.after;
  bool has_begun = false;
  for (bool more = true; more || arguments.follows;) {
    const Result<Json> page =
        Ask(client, "GET",
            fmt::format("/api/v1/events?limit=1000&scope={}&wait={}{}",
                        PercentEncode(arguments.scope), arguments.follows && has_begun ? 10 : 0,
                        after.empty() ? "" : "&after=" + PercentEncode(after)));
    // A follower outlasts a restart or an election, and continues at its position.
    if (!page && arguments.follows && has_begun && page.error().code() == Code::kUnavailable) {
      env::Sleep(std::chrono::seconds(1));
      continue;
    }
    QUORATE_TRY(page);
    for (const Json& event : page->value("events", Json::array())) {
      arguments.json ? Print("{}\n", event.dump()) : PrintEvent(event);
    }
    if (std::fflush(stdout) != 0) {
      return Error(Code::kCancelled, "cannot write the output");
    }
    has_begun = true;
    after = Text(*page, "next");
    more = page->value("more", false);
  }
  return Ok();
}

}  // namespace

void AddEventCommand(CommandLine& line) {
  auto& arguments = line.NewArguments<EventArguments>();
  CLI::App* events = line.AddClientCommand(
      line.app(), "events", "List who has changed repositories, users, rights and settings.",
      PrintEvents, arguments);
  events
      ->add_option("--after", arguments.after,
                   "Begin after this position, or at the end with 'now'.")
      ->type_name("POSITION");
  events->add_option("--scope", arguments.scope, "A repository, or 'group/' for all below it.")
      ->default_val("*");
  events->add_flag("--follow", arguments.follows, "Wait for further events.");
  events->add_flag("--json", arguments.json, "Print one line of JSON for each event.");
}

}  // namespace quorate::cli
