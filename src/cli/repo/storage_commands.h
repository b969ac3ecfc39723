// The commands `quorate repo gc`, `fsck` and `fork`. They print the progress of a job on the
// server, which ends when the command is interrupted.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

// `prune`: a time span as ParseTimeSpan() has it, or empty for the server's own.
Status RepoGc(ApiClient& client, const std::string& name, const std::string& prune,
              bool without_archive, bool unshare, bool lfs_without_pointers, bool json);
Status RepoArchive(ApiClient& client, const std::string& name, bool json);
// Without `revision`, a fork with history has all branches and tags.
Status RepoFork(ApiClient& client, const std::string& name, const std::string& fork,
                bool reuses_name, const std::string& revision, bool drops_history);
// Damage is an error, too.
Status RepoFsck(ApiClient& client, const std::string& name, bool json);

struct RepoRestoreArguments {
  std::string repository;
  std::string as;
  std::string until;      // Empty: everything.
  std::uint64_t lsn = 0;  // 0: no limit.
  std::string archive;    // Empty: the server's own.
  std::string key_file;
  bool approximate = false;
  bool json = false;
};
Status RepoRestore(ApiClient& client, const RepoRestoreArguments& arguments);

// Parses the value of `--until`, which includes its whole second. Returns microseconds since 1970.
Result<std::int64_t> LastMicrosecondOf(const std::string& moment);

}  // namespace quorate::cli
