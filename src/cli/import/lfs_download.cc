#include "cli/import/lfs_download.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstddef>
#include <map>
#include <string>
#include <system_error>
#include <vector>

#include "cli/common/authorities.h"
#include "cli/common/git_process.h"
#include "cli/import/lfs_complaints.h"
#include "git/object/lfs_pointer.h"

namespace quorate::cli {

namespace fs = std::filesystem;

Result<LfsDownload::Outcome> LfsDownload::Fetch(std::vector<LfsFile> files) {
  client_ = QUORATE_TRY(LfsClient::Open(source_));
  const std::vector<LfsServer> servers = LfsServersOf(source_);
  Outcome outcome;
  std::map<std::string, std::vector<std::string>> reasons;  // One for each server.
  for (std::size_t i = 0; i < servers.size() && !files.empty(); ++i) {
    const LfsComplaints complaints(QUORATE_TRY(FetchFrom(servers[i], files)));
    // Only the source itself decides. A server that an old branch names may be gone for good.
    if (i == 0) {
      outcome.source_fails = source_.address.is_http() && complaints.is_general();
    }
    std::erase_if(files, [this](const LfsFile& file) {
      std::error_code unknown;
      return fs::exists(PathOf(file), unknown);
    });
    for (const LfsFile& file : files) {
      reasons[file.id].push_back(ExplainCertificate(complaints.About(file.id)));
    }
  }
  for (const LfsFile& file : files) {
    outcome.reasons[file.id] =
        fmt::format("{}", fmt::join(reasons[file.id], "; the next server: "));
  }
  return outcome;
}

fs::path LfsDownload::PathOf(const LfsFile& file) const {
  return client_->repository().git_dir / "lfs" / "objects" / file.id.substr(0, 2) /
         file.id.substr(2, 2) / file.id;
}

// `git lfs fetch` takes commits, not files.
Result<std::string> LfsDownload::CommitPointers(const std::vector<LfsFile>& files) const {
  std::string stream =
      "commit refs/heads/files\nmark :1\ncommitter import <import> 0 +0000\ndata 0\n";
  for (const LfsFile& file : files) {
    const std::string pointer = git::LfsPointerText(file.id, file.size);
    stream += fmt::format("M 100644 inline {}-{}\ndata {}\n{}", file.id, file.size, pointer.size(),
                          pointer);
  }
  const std::string commit = QUORATE_TRY(
      client_->repository().Run({"fast-import", "--quiet", "--force"}, stream + "\nget-mark :1\n"));
  return commit.substr(0, commit.find('\n'));
}

Result<std::string> LfsDownload::FetchFrom(const LfsServer& server,
                                           const std::vector<LfsFile>& files) const {
  const GitCall call = client_->Call(
      server, {"fetch", "--include=", "--exclude=", "origin", QUORATE_TRY(CommitPointers(files))});
  const auto process = QUORATE_TRY(GitProcess::Start(call));
  return process->Finish() ? std::string() : process->errors();
}

}  // namespace quorate::cli
