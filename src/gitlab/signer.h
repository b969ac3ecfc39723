// Signs the commits that the server makes for GitLab's users.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "gitlab/options.h"
#include "service/read/worker.h"

namespace quorate::gitlab {

// Returns the signature of a commit's text, in armour and with a final newline, by the key of `gitlab.signing_key_file`.
// Without a key it is empty.
Result<std::string> SignCommit(service::Worker& worker, const GitLabOptions& options,
                               std::string_view text);

// Whether that key has made this signature of this text.
Result<bool> IsOwnSignature(service::Worker& worker, const GitLabOptions& options,
                            std::string_view signature, std::string_view text);

}  // namespace quorate::gitlab
