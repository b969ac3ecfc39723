#include "cli/import/lfs_client.h"

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace quorate::cli {

std::vector<LfsServer> LfsServersOf(const ImportSource& source) {
  std::vector<LfsServer> servers;
  servers.reserve(source.lfs_servers.size() + 1);
  if (!source.address.is_path) {
    servers.push_back({.address = source.address, .is_git_url = true});
  }
  for (const SourceAddress& server : source.lfs_servers) {
    servers.push_back({.address = server});
  }
  return servers;
}

// The repository has no alternate, from which git-lfs would take damaged files unchecked.
Result<LfsClient> LfsClient::Open(const ImportSource& source) {
  if (!RunGit(CallOutside({"lfs", "version"}))) {
    return Error(Code::kInternal,
                 "install git-lfs, which gets the LFS files from the source's server");
  }
  std::unique_ptr<ScratchFolder> scratch = QUORATE_TRY(ScratchFolder::Make());
  const std::filesystem::path path = scratch->path() / "lfs.git";
  QUORATE_TRY(RunGit(CallOutside({"init", "--quiet", "--bare", "--template=",
                                  "--object-format=" + source.format, path.string()})));
  return LfsClient(source, std::move(scratch), QUORATE_TRY(GitFolder::Find(path)));
}

GitCall LfsClient::Call(const LfsServer& server, const std::vector<std::string>& words) const {
  GitCall call = repository_.Call({"--config-env=remote.origin.url=QUORATE_LFS_SERVER", "-c",
                                   "lfs.storage=" + (repository_.git_dir / "lfs").string(), "-c",
                                   "core.hooksPath=" + (repository_.git_dir / "hooks").string(),
                                   "-c", "lfs.fetchrecentalways=false", "lfs"});
  call.words.insert(call.words.end(), words.begin(), words.end());
  if (!server.is_git_url) {
    call.words.insert(call.words.begin(), "--config-env=lfs.url=QUORATE_LFS_SERVER");
  }
  const SourceAddress& address = server.address;
  call.environment.push_back("QUORATE_LFS_SERVER=" + address.text);
  const bool has_own = !address.user.empty() || !address.password.empty();
  return WithCredential(has_own ? address : source_->address, std::move(call));
}

}  // namespace quorate::cli
