// One node's part of `quorate gitlab check`.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "env/clock.h"
#include "gitlab/options.h"

namespace quorate::gitlab {

// Asks GitLab's internal API, and returns a JSON object with the findings and the settings (docs/openapi.yaml). Secrets
// appear only as short digests that depend on `salt`. `options` is null if the node does not serve GitLab. Blocks for five
// seconds at most. `problems` are those that the caller has found.
std::string CheckSelf(const GitLabOptions* options, const env::Clock& clock, std::string_view salt,
                      std::vector<std::string> problems = {});

}  // namespace quorate::gitlab
