#include "cli/common/answers.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <ctime>
#include <sstream>

#include "base/api_path.h"
#include "cli/common/terminal.h"

namespace quorate::cli {

const Json& MemberOf(const Json& object, const char* name) {
  static const Json none;
  const auto found = object.find(name);
  return found == object.end() ? none : *found;
}

std::uint64_t NumberOf(const Json& object, const char* name) {
  const Json& number = MemberOf(object, name);
  return number.is_number_integer() ? number.get<std::uint64_t>() : 0;
}

std::string Text(const Json& object, const char* field) {
  const Json& member = MemberOf(object, field);
  return member.is_string() ? member.get<std::string>() : member.is_null() ? "-" : member.dump();
}

std::string List(const Json& object, const char* field) {
  std::string text;
  for (const Json& item : object.value(field, Json::array())) {
    text += text.empty() ? "" : ",";
    text += item.is_string() ? item.get<std::string>() : item.dump();
  }
  return text.empty() ? "-" : text;
}

Result<Json> Ask(ApiClient& client, std::string_view method, std::string_view target,
                 std::string_view body) {
  const std::string answer = QUORATE_TRY(client.Request(method, target, body));
  Json document = Json::parse(answer, nullptr, /*allow_exceptions=*/false);
  if (!document.is_object()) {
    return Error(Code::kInternal, "the server's answer is not JSON; is it a quorate server?");
  }
  return document;
}

void PrintJson(const Json& document) {
  fmt::print("{}\n", EscapeControlsInJson(document.dump(2)));
}

void PrintWarning(const Json& answer) {
  if (answer.contains("warning")) {
    std::istringstream lines(Text(answer, "warning"));
    for (std::string line; std::getline(lines, line);) {
      Print("warning: {}\n", line);
    }
  }
}

std::string TimeText(std::int64_t unix_seconds) {
  return fmt::format("{:%Y-%m-%d %H:%M:%S}", fmt::gmtime(static_cast<std::time_t>(unix_seconds)));
}

Result<Json> RunJob(ApiClient& client, const std::string& name, std::string_view job, bool quiet,
                    std::string_view body) {
  return FollowJob(client, "POST", RepositoryApiPath(name, job), quiet, body);
}

Result<Json> FollowJob(ApiClient& client, std::string_view method, std::string_view target,
                       bool quiet, std::string_view body) {
  std::string last;
  std::string shown;
  const auto on_line = [&](std::string_view line) {
    last = line;
    const Json document = Json::parse(line, nullptr, false);
    const std::string step = document.is_object() ? document.value("progress", "") : "";
    if (!quiet && !step.empty() && step != shown) {
      Print("{}\n", step);
      std::fflush(stdout);
      shown = step;
    }
  };
  QUORATE_TRY(client.ReadLines(method, target, body, on_line));
  if (std::optional<Error> error = ErrorIn(last)) {
    return *std::move(error);
  }
  const Json document = Json::parse(last, nullptr, false);
  if (!document.is_object() || !document.contains("result")) {
    return Error(Code::kInternal, "the server's answer has no result; is it a quorate server?");
  }
  return document["result"];
}

std::string EventTime(const Json& event, const char* field) {
  constexpr std::int64_t kMicros = 1'000'000;
  return TimeText(event.value(field, std::int64_t{0}) / kMicros);
}

}  // namespace quorate::cli
