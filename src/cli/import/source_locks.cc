#include "cli/import/source_locks.h"

#include <fmt/format.h>

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/common/git_process.h"
#include "cli/import/lfs_client.h"
#include "cli/import/lfs_complaints.h"

namespace quorate::cli {
namespace {

std::string WithoutPadding(std::string_view column) {
  return std::string(column.substr(0, column.find_last_not_of(' ') + 1));
}

// Lines of "PATH<tab>OWNER<tab>ID:N". With --json, git-lfs would hide its errors.
Result<std::string> AskForLocks(const LfsClient& client, const LfsServer& server) {
  const auto process = QUORATE_TRY(GitProcess::Start(client.Call(server, {"locks"})));
  if (Result<std::string> lines = process->Finish()) {
    return lines;
  }
  const std::string errors = process->errors();
  if (const int status = StatusInComplaint(errors); status == 404 || status == 501) {
    return std::string();  // The server has no API for locks.
  }
  return Error(Code::kUnavailable, LfsComplaints(errors).About("locks"));
}

}  // namespace

std::vector<Omission> ListSourceLocks(const ImportSource& source) {
  std::vector<LfsServer> servers = LfsServersOf(source);
  std::erase_if(servers, [](const LfsServer& server) { return server.address.is_path; });
  if (servers.empty() || (source.lfs_files.empty() && source.lfs_servers.empty())) {
    return {};
  }
  const Result<LfsClient> client = LfsClient::Open(source);
  std::vector<Omission> omissions;
  std::set<std::string> paths;  // A .lfsconfig may name the source itself.
  for (const LfsServer& server : servers) {
    const Result<std::string> lines = client ? AskForLocks(*client, server) : client.error();
    if (!lines) {
      omissions.push_back({.kind = Omission::Kind::kLfsLock,
                           .name = "list of " + server.address.text,
                           .reason = "it cannot be read, so locked files are not named: " +
                                     lines.error().message()});
      continue;
    }
    for (const std::string_view line : Pieces(*lines)) {
      const std::vector<std::string_view> columns = Pieces(line, '\t');
      std::string path = WithoutPadding(line.substr(0, line.find('\t')));
      const std::string owner = columns.size() > 2 ? WithoutPadding(columns[1]) : "";
      if (paths.insert(path).second) {
        omissions.push_back({.kind = Omission::Kind::kLfsLock,
                             .name = std::move(path),
                             .reason = fmt::format("{} must take it again with `git lfs lock`",
                                                   owner.empty() ? "its owner" : owner)});
      }
    }
  }
  return omissions;
}

}  // namespace quorate::cli
