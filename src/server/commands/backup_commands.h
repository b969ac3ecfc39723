// `quorate backup list` and `quorate backup expire`.
#pragma once

#include "base/result.h"
#include "server/commands/archive_arguments.h"

namespace quorate::server {

// Scripts read one name a line, so deleted repositories, timelines and times go to standard error, unless `in_full`.
Status BackupList(const ArchiveArguments& arguments);
Status BackupExpire(const ArchiveArguments& arguments);

}  // namespace quorate::server
