// `quorate restore` and `quorate backup verify`.
#pragma once

#include "base/result.h"
#include "server/commands/archive_arguments.h"

namespace quorate::server {

// Bootstraps a data directory from an archive, or continues that. Continues after damage, keeps what does not depend on it, and
// then fails with kCorruption.
Status Restore(const ArchiveArguments& arguments);
// Does the same in a scratch directory below `data`, which is removed, and reads all other files. Empty: a temporary one.
Status BackupVerify(const ArchiveArguments& arguments);

}  // namespace quorate::server
