// Asks a remote for its references.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "service/read/worker.h"
#include "service/remote/remote.h"
#include "service/remote/scratch_repository.h"

namespace quorate::service {

struct RemoteRef {
  std::string id{};      // In hexadecimal, because the remote may have another object format.
  std::string target{};  // Of a symbolic reference.
};
using RemoteRefs = std::map<std::string, RemoteRef>;

// Each fails like ScratchRepository::Run(). kResourceExhausted: the remote has too many references.
Result<RemoteRefs> ListRemoteBranchesAndTags(ScratchRepository& scratch);
// The same for the patterns of git-ls-remote(1), which may match more than their own names.
// kUnavailable: the URL leads to a web page.
Result<RemoteRefs> ListRemoteRefs(ScratchRepository& scratch,
                                  const std::vector<std::string>& patterns);
// ScratchRepository::Try() for `git fetch` and `git clone`, which take a web page for an empty repository.
// kInternal: the URL has led to a web page.
Result<query::GitOutcome> TryDownload(ScratchRepository& scratch, ScratchRepository::Job job);
// The branch of the remote's HEAD, without "refs/heads/". Nothing: HEAD is unborn, or no branch has its commit.
Result<std::optional<std::string>> FindRemoteBranch(Worker& worker, const Remote& remote);

// Whether the URL leads to a repository whose HEAD has a commit. Fails only for reasons of this node.
Result<bool> HasRemoteHead(Worker& worker, const Remote& remote);

}  // namespace quorate::service
