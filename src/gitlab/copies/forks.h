// Makes the forks and pools of GitLab.
#pragma once

#include <string>

#include "base/result.h"
#include "gitlab/internal/rpc.h"

namespace quorate::gitlab {

// Creates `name` with the branches and tags of `origin`, or only with `branch` if that is not empty. No client finds it
// before it is whole, and it has no other objects. A node without a replica of an origin in this cluster fails like
// RequireReplica().
Status CreateCopy(Context& context, const std::string& name, const gitaly::Repository& origin,
                  const std::string& branch);

}  // namespace quorate::gitlab
