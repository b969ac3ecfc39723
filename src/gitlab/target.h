// Checks a repository that a request names. Each failure is INVALID_ARGUMENT. Pure.
#pragma once

#include <string>

#include "base/result.h"
#include "gitlab/internal/gitaly.h"
#include "gitlab/options.h"

namespace quorate::gitlab {

Status CheckComplete(const gitaly::Repository& repository);
bool IsOwnStorage(const GitLabOptions& options, const gitaly::Repository& repository);
// The name of a repository in a storage of this cluster.
Result<std::string> NameOfTarget(const GitLabOptions& options,
                                 const gitaly::Repository& repository);

}  // namespace quorate::gitlab
