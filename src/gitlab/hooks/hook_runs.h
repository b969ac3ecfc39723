// What custom hooks learn of a write, and the run of `post-receive`. The other hooks run within the push.
#pragma once

#include <string>
#include <vector>

#include "gitlab/options.h"
#include "gitlab/rails.h"
#include "service/services.h"

namespace quorate::gitlab {

// GL_ID and the like, as NAME=VALUE.
std::vector<std::string> HookVariablesOf(const WriteNotice& notice);

// Runs the hooks for a committed write, and returns their output. A failure is logged, and changes nothing. Blocks.
std::string RunPostReceive(const service::ServiceDeps& deps, const GitLabOptions& options,
                           cluster::Repository& repository, const std::string& transaction,
                           const WriteNotice& notice);

}  // namespace quorate::gitlab
