// Fetches from a remote into an existing repository, in one transaction and without rules or scripts.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "service/commands/move_refs.h"
#include "service/read/worker.h"
#include "service/remote/remote.h"
#include "service/remote/scratch_results.h"
#include "service/request_context.h"

namespace quorate::service {

struct RemoteFetchOptions {
  std::vector<std::string> refspecs{};  // As in git-fetch(1), like the three below.
  bool force = false;
  bool prune = false;
  bool all_tags = false;  // Otherwise only those that a refspec names.
  std::optional<std::chrono::seconds> time_max{};
};

inline constexpr std::string_view kFetched = "fetched.git";

// The first two steps of FetchRemote(), for a caller that checks the moves before it imports them. They make the scratch
// repository kFetched, and fetch into it. `repo` is a state of `repository`, and `before` has its references.
Status PrepareScratchFetch(ScratchRepository& scratch, query::Repo& repo);
Result<ScratchResults> FetchIntoScratch(ScratchRepository& scratch, cluster::Repository& repository,
                                        RefWalk before, const RemoteFetchOptions& options);

// Downloads only what the repository lacks, and returns what has moved. A reference that would need force keeps its value,
// and that is not a failure. kConflict: another write has moved one of the references meanwhile. Also fails like
// ScratchRepository::Run() and ImportPack().
Result<std::vector<RefMove>> FetchRemote(Worker& worker, const RequestContext& context,
                                         const RepositoryHandle& repository, const Remote& remote,
                                         const RemoteFetchOptions& options);

}  // namespace quorate::service
