// Words the check of a repository for GitLab, which marks a project as damaged for any text. Pure.
#pragma once

#include <string>

#include "base/result.h"
#include "cluster/common/repository.h"

namespace quorate::gitlab {

// One line for each damage that remains. kUnavailable: none was found, but no replica was fully checked.
Result<std::string> FsckAnswerOf(const cluster::CheckReport& report);

}  // namespace quorate::gitlab
