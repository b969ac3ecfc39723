// An unused data directory never had a repository, a user, a webhook, a script, an archive or a second node. A package leaves
// one, because it starts the server. It gives way to `--join` and to `restore`.
//
// All calls block.
#pragma once

#include <string>

#include "base/result.h"

namespace quorate::server {

// Whether a node has at most bootstrapped a cluster in `data`, or waited for one. False if that is not certain.
bool IsUnusedDirectory(const std::string& data);

// Makes an unused directory a new one, under its lock. Returns false if it is in use, and then changes nothing. After a
// crash, the next call finishes the work.
Result<bool> EmptyIfUnused(const std::string& data);
// Whether a crash has interrupted EmptyIfUnused().
bool IsHalfEmptied(const std::string& data);

}  // namespace quorate::server
