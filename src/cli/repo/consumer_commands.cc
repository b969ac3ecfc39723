#include "cli/repo/consumer_commands.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <string_view>

#include "base/api_path.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

constexpr int kWaitSeconds = 20;  // Less than the timeout of ApiClient.

std::string ConsumersOf(const std::string& name) {
  return RepositoryApiPath(name, "consumers");
}

// Returns the LSN of the last line.
Result<std::uint64_t> LastLsn(std::string_view lines) {
  lines.remove_suffix(1);
  const auto before = lines.rfind('\n');
  const Json last = Json::parse(before == std::string_view::npos ? lines : lines.substr(before + 1),
                                nullptr, false);
  if (!last.is_object() || !last.contains("lsn")) {
    return Error(Code::kInternal, "the server's answer is not a change");
  }
  return last.value("lsn", std::uint64_t{0});
}

}  // namespace

Status RepoFollow(ApiClient& client, const FollowArguments& arguments) {
  const std::string read =
      fmt::format("{}?consumer={}&wait={}", RepositoryApiPath(arguments.name, "changes"),
                  PercentEncode(arguments.consumer), arguments.once ? 0 : kWaitSeconds);
  const std::string acknowledge =
      fmt::format("{}/{}/ack", ConsumersOf(arguments.name), PercentEncode(arguments.consumer));
  for (;;) {
    const std::string lines = EscapeControlsInJson(QUORATE_TRY(client.Request("GET", read, "")));
    if (lines.empty() && arguments.once) {
      return Ok();
    }
    if (lines.empty()) {
      continue;
    }
    const bool written = std::fwrite(lines.data(), 1, lines.size(), stdout) == lines.size();
    if (!written || std::fflush(stdout) != 0) {
      return Error(Code::kUnavailable, "cannot write to standard output");
    }
    const auto last = QUORATE_TRY(LastLsn(lines));
    const Json ack = {{"lsn", last}};
    QUORATE_TRY(client.Request("POST", acknowledge, ack.dump()));
  }
}

Status ConsumerList(ApiClient& client, const std::string& name, bool json) {
  const Json document = QUORATE_TRY(Ask(client, "GET", ConsumersOf(name)));
  if (json) {
    PrintJson(document);
    return Ok();
  }
  Print("{:<24} {:>12} {:>10}  {}\n", "CONSUMER", "ACKNOWLEDGED", "LAG", "STATE");
  for (const Json& consumer : document.value("consumers", Json::array())) {
    const std::string state =
        consumer.value("cut_off", false)
            ? fmt::format("cut off, lost {} to {}", consumer.value("lost_first", std::uint64_t{0}),
                          consumer.value("lost_last", std::uint64_t{0}))
            : "follows";
    Print("{:<24} {:>12} {:>10}  {}\n", consumer.value("name", ""),
          consumer.value("acknowledged", std::uint64_t{0}), consumer.value("lag", std::uint64_t{0}),
          state);
  }
  return Ok();
}

Status ConsumerCreate(ApiClient& client, const std::string& name, const std::string& consumer) {
  const Json request = {{"name", consumer}};
  QUORATE_TRY(client.Request("POST", ConsumersOf(name), request.dump()));
  Print("created {}\n", consumer);
  return Ok();
}

Status ConsumerRemove(ApiClient& client, const std::string& name, const std::string& consumer) {
  QUORATE_TRY(client.Request("DELETE", ConsumersOf(name) + "/" + PercentEncode(consumer), ""));
  Print("removed {}\n", consumer);
  return Ok();
}

}  // namespace quorate::cli
