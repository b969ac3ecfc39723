// Makes the branches and tags of a remote equal to those of a repository.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "service/read/worker.h"
#include "service/remote/remote.h"
#include "service/request_context.h"

namespace quorate::service {

struct MirrorOptions {
  // Names without "refs/heads/", in which "*" stands for any text. None: all. Tags always count.
  std::vector<std::string> branches{};
  bool keeps_divergent = false;  // Only fast-forwards, and no deletions.
};

// Deletes a reference of the remote only if the default branch contains its commit. Returns the first 100 references that
// it has kept because they diverge. Pushes a few references at a time, so a failure may leave the remote partly updated.
// Needs the rights of a fetch. Also fails like ScratchRepository::Run().
Result<std::vector<std::string>> PushMirror(Worker& worker, const RequestContext& context,
                                            const RepositoryHandle& repository,
                                            const Remote& remote, const MirrorOptions& options);

}  // namespace quorate::service
