// LfsClient: runs the caller's git-lfs, which knows the credentials and the protocols, against the LFS servers of a source.
// git-lfs writes to its repository, so it gets an empty one, which lives as long as this object. Calls block.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/common/git_process.h"
#include "cli/import/address.h"
#include "cli/import/git_folder.h"
#include "cli/import/scratch_folder.h"
#include "cli/import/source.h"

namespace quorate::cli {

struct LfsServer {
  SourceAddress address;
  bool is_git_url = false;  // git-lfs derives the URL of the API from it.
};

// The source itself comes first, if it is a URL.
std::vector<LfsServer> LfsServersOf(const ImportSource& source);

class LfsClient {
 public:
  // `source` outlives it. Fails if git-lfs is not installed.
  static Result<LfsClient> Open(const ImportSource& source);

  const GitFolder& repository() const { return repository_; }
  // `git lfs WORDS...`, for which the remote `origin` is `server`.
  GitCall Call(const LfsServer& server, const std::vector<std::string>& words) const;

 private:
  LfsClient(const ImportSource& source, std::unique_ptr<ScratchFolder> scratch,
            GitFolder repository)
      : source_(&source), scratch_(std::move(scratch)), repository_(std::move(repository)) {}

  const ImportSource* source_;
  std::unique_ptr<ScratchFolder> scratch_;
  GitFolder repository_;
};

}  // namespace quorate::cli
