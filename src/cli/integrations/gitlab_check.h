// `quorate gitlab check`
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/common/answers.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

// Takes the answer of the API. Returns one sentence for each node's problem and for each setting that differs.
std::vector<std::string> FindGitLabProblems(const Json& answer);

// Fails if there is a problem.
Status GitLabCheck(ApiClient& client, bool json);

}  // namespace quorate::cli
