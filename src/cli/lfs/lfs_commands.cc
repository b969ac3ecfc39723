#include "cli/lfs/lfs_commands.h"

#include <fmt/format.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/api_path.h"
#include "cli/common/answers.h"
#include "cli/common/terminal.h"

namespace quorate::cli {
namespace {

std::string LfsTarget(const LfsArguments& arguments, std::string_view resource) {
  return RepositoryApiPath(arguments.repository, fmt::format("lfs/{}", resource));
}

// Returns the list `member` of all pages. `ask` gets the part of the query that selects a page.
Result<Json> JoinLfsPages(const char* member,
                          const std::function<Result<Json>(const std::string& query)>& ask) {
  Json all = Json::array();
  for (std::string query;;) {
    const Json page = QUORATE_TRY(ask(query));
    for (const Json& item : page.value(member, Json::array())) {
      all.push_back(item);
    }
    const std::string cursor = page.value("next_cursor", "");
    if (cursor.empty()) {
      return all;
    }
    query = "cursor=" + PercentEncode(cursor);
  }
}

std::string OwnerOfLock(const Json& lock) {
  return Text(lock.value("owner", Json::object()), "name");
}

}  // namespace

Result<Json> FetchLfsFiles(ApiClient& client, const LfsArguments& arguments) {
  return JoinLfsPages("files", [&](const std::string& query) {
    const std::string target =
        fmt::format("{}?missing={}&{}", LfsTarget(arguments, "files"), arguments.missing, query);
    return FollowJob(client, "GET", target, /*quiet=*/true, "");
  });
}

Status LfsList(ApiClient& client, const LfsArguments& arguments) {
  const Json files = QUORATE_TRY(FetchLfsFiles(client, arguments));
  if (arguments.json) {
    PrintJson({{"files", files}});
    return Ok();
  }
  Print("{:<64} {:>12}  {:<19}  {}\n", "ID", "BYTES", "ADDED", "PATH");
  for (const Json& file : files) {
    const bool is_stored = file.value("added_unix_micros", Json()).is_number();
    Print("{:<64} {:>12}  {:<19}  {}\n", Text(file, "oid"), file.value("size", std::uint64_t{0}),
          is_stored ? EventTime(file, "added_unix_micros") : "missing", Text(file, "path"));
  }
  return Ok();
}

Status LfsLocks(ApiClient& client, const LfsArguments& arguments) {
  const Json locks = QUORATE_TRY(JoinLfsPages("locks", [&](const std::string& query) {
    return Ask(client, "GET", LfsTarget(arguments, "locks?" + query));
  }));
  if (arguments.json) {
    PrintJson({{"locks", locks}});
    return Ok();
  }
  Print("{:<16}  {:<16}  {:<20}  {}\n", "ID", "OWNER", "LOCKED", "PATH");
  for (const Json& lock : locks) {
    Print("{:<16}  {:<16}  {:<20}  {}\n", Text(lock, "id"), OwnerOfLock(lock),
          Text(lock, "locked_at"), Text(lock, "path"));
  }
  return Ok();
}

Status LfsUnlock(ApiClient& client, const LfsArguments& arguments) {
  const std::string target = LfsTarget(arguments, "locks?path=" + PercentEncode(arguments.path));
  const Json answer = QUORATE_TRY(Ask(client, "DELETE", target));
  if (arguments.json) {
    PrintJson(answer);
    return Ok();
  }
  const Json lock = answer.value("lock", Json::object());
  Print("unlocked {}, which {} had locked\n", Text(lock, "path"), OwnerOfLock(lock));
  return Ok();
}

}  // namespace quorate::cli
