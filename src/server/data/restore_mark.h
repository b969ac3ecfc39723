// The file `restoring` marks a data directory whose restore has not ended. It lacks repositories, and perhaps its users, so
// no server may open it. The file says what is being restored, so that only the same command continues.
#pragma once

#include <optional>
#include <string>

#include "archive/contents/contents.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::server {

// kInvalidArgument if the directory has the mark.
Status CheckIsNotHalfRestored(const std::string& data);

// The `until` of the restore `what`, if it was begun there. Nothing: the directory is missing, empty or unused.
// kAlreadyExists: it has other files, or another mark.
Result<std::optional<archive::Until>> FindBegunRestore(const std::string& data,
                                                       const std::string& what,
                                                       env::FileSystem& files);
// Empties such a directory and marks it durably, before anything else is in it.
Status BeginRestore(const std::string& data, const std::string& what, const archive::Until& until,
                    env::FileSystem& files);
// REQUIRES: all that was restored is durable.
Status EndRestore(const std::string& data, env::FileSystem& files);

}  // namespace quorate::server
