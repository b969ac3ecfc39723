#include "cli/import/lfs_download.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstddef>
#include <map>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "cli/common/authorities.h"
#include "cli/common/git_process.h"
#include "cli/import/lfs_complaints.h"
#include "git/object/lfs_pointer.h"

namespace quorate::cli {

namespace fs = std::filesystem;

Result<LfsDownload::Outcome> LfsDownload::Fetch(std::vector<LfsFile> files) {
  QUORATE_TRY(MakeRepository());
  std::vector<std::pair<SourceAddress, bool>> servers;
  servers.reserve(source_.lfs_servers.size() + 1);
  if (!source_.address.is_path) {
    servers.emplace_back(source_.address, /*is_git_url=*/true);
  }
  for (const SourceAddress& server : source_.lfs_servers) {
    servers.emplace_back(server, /*is_git_url=*/false);
  }
  Outcome outcome;
  std::map<std::string, std::vector<std::string>> reasons;  // One for each server.
  for (std::size_t i = 0; i < servers.size() && !files.empty(); ++i) {
    const LfsComplaints complaints(
        QUORATE_TRY(FetchFrom(servers[i].first, servers[i].second, files)));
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
  return repository_.git_dir / "lfs" / "objects" / file.id.substr(0, 2) / file.id.substr(2, 2) /
         file.id;
}

// git-lfs writes to its repository, so it gets an empty one. From an alternate it would take damaged files unchecked.
Status LfsDownload::MakeRepository() {
  if (!RunGit(CallOutside({"lfs", "version"}))) {
    return Error(Code::kInternal,
                 "install git-lfs, which gets the LFS files from the source's server");
  }
  scratch_ = QUORATE_TRY(ScratchFolder::Make());
  const fs::path path = scratch_->path() / "lfs.git";
  QUORATE_TRY(RunGit(CallOutside({"init", "--quiet", "--bare", "--template=",
                                  "--object-format=" + source_.format, path.string()})));
  repository_ = QUORATE_TRY(GitFolder::Find(path));
  return Ok();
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
      repository_.Run({"fast-import", "--quiet", "--force"}, stream + "\nget-mark :1\n"));
  return commit.substr(0, commit.find('\n'));
}

Result<std::string> LfsDownload::FetchFrom(const SourceAddress& server, bool is_git_url,
                                           const std::vector<LfsFile>& files) const {
  GitCall call =
      repository_.Call({"--config-env=remote.origin.url=QUORATE_LFS_SERVER", "-c",
                        "lfs.storage=" + (repository_.git_dir / "lfs").string(), "-c",
                        "core.hooksPath=" + (repository_.git_dir / "hooks").string(), "-c",
                        "lfs.fetchrecentalways=false", "lfs", "fetch",
                        "--include=", "--exclude=", "origin", QUORATE_TRY(CommitPointers(files))});
  if (!is_git_url) {
    call.words.insert(call.words.begin(), "--config-env=lfs.url=QUORATE_LFS_SERVER");
  }
  call.environment.push_back("QUORATE_LFS_SERVER=" + server.text);
  const bool has_own = !server.user.empty() || !server.password.empty();
  const auto process = QUORATE_TRY(
      GitProcess::Start(WithCredential(has_own ? server : source_.address, std::move(call))));
  return process->Finish() ? std::string() : process->errors();
}

}  // namespace quorate::cli
