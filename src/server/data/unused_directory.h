// An unused data directory never had a repository, a user, a webhook, a script, an archive or a second node. A package leaves
// one, because it starts the server. It gives way to `--join` and to `restore`.
//
// The administrator that a node creates from a file, named in `generated`, does not count while it has only its first token.
//
// All calls block.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace quorate::server {

// Whether a node has at most bootstrapped a cluster in `data`, or waited for one. False if that is not certain.
bool IsUnusedDirectory(const std::string& data, std::string_view generated = {});

// Makes an unused directory a new one, under its lock. Returns false if it is in use, and then changes nothing. After a
// crash, the next call finishes the work.
Result<bool> EmptyIfUnused(const std::string& data, std::string_view generated = {});
// Whether a crash has interrupted EmptyIfUnused().
bool IsHalfEmptied(const std::string& data);

}  // namespace quorate::server
