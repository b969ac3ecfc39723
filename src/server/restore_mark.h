// The file `restoring` marks a data directory whose restore has not ended. It lacks repositories, and perhaps its users, so
// no server may open it. The file says what is being restored, so that only the same command continues.
#pragma once

#include <string>

#include "base/result.h"
#include "env/file_system.h"

namespace quorate::server {

// kInvalidArgument if the directory has the mark.
Status CheckIsNotHalfRestored(const std::string& data);

// Marks a missing or empty directory durably, before anything else is in it. Returns true if it has this mark already.
// kAlreadyExists: it has other files, or another mark.
Result<bool> BeginRestore(const std::string& data, const std::string& what, env::FileSystem& files);
// REQUIRES: all that was restored is durable.
Status EndRestore(const std::string& data, env::FileSystem& files);

}  // namespace quorate::server
