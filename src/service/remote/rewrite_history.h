// Rewrites the history of all references with `git filter-repo`, in one transaction and without rules or scripts.
#pragma once

#include <string>

#include "base/result.h"
#include "service/read/worker.h"
#include "service/request_context.h"

namespace quorate::service {

struct RewriteOptions {
  std::string blobs{};       // The ids of the blobs to leave out, one a line.
  std::string redactions{};  // The file for --replace-text.
};

// The old objects stay until pruning or a purge removes them. REQUIRES: the repository uses SHA-1.
//   kConflict   a reference has changed during the rewrite
//   kInternal   IsRewriterMissing() may hold
// Also fails like ScratchRepository::Run() and ImportPack().
Status RewriteHistory(Worker& worker, const RequestContext& context,
                      const RepositoryHandle& repository, const RewriteOptions& options);
bool IsRewriterMissing(const Error& error);

}  // namespace quorate::service
