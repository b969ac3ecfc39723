// The import of one repository:
//
//   read the source ──► plan ──► create, unfinished ──► LFS files ──► references ──► HEAD, finished ──► compare
//
// After the references it asks for the files once more, and sends those that the server has lost meanwhile.
// It keeps no state of its own. After an interruption, or a failure that may pass, it plans again from what the
// server has.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "cli/common/api_client.h"
#include "cli/import/report.h"
#include "cli/import/tasks.h"

namespace quorate::cli {

struct ImportOptions {
  bool dry_run = false;
  bool update = false;
  bool allows_missing_lfs = false;
  std::string lfs_folder;
  std::vector<std::string> fsck;  // ID=LEVEL
};

// Blocks. Every failure is in the report. `server_is_gone` is shared by all imports of a command: once one has waited
// in vain, the others do not wait until the server answers again.
ImportReport ImportRepository(ApiClient& client, const ImportTask& task,
                              const ImportOptions& options, const ShowProgress& progress,
                              std::atomic<bool>& server_is_gone);

}  // namespace quorate::cli
