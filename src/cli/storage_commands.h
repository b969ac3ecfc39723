// The commands `quorate repo gc`, `fsck`, `purge` and `fork`. They print the progress of a job on the
// server, which ends when the command is interrupted.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/api_client.h"

namespace quorate::cli {

// `prune`: a time span as ParseTimeSpan() has it, or empty for the server's own.
Status RepoGc(ApiClient& client, const std::string& name, const std::string& prune, bool json);
Status RepoPurge(ApiClient& client, const std::string& name,
                 const std::vector<std::string>& objects, bool json);
Status RepoFork(ApiClient& client, const std::string& name, const std::string& fork);
// Damage is an error, too.
Status RepoFsck(ApiClient& client, const std::string& name, bool json);

}  // namespace quorate::cli
