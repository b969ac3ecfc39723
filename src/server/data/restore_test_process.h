// Runs each trial restore (archive/restore/test_restore.h) in a child process of this program, at low priority.
//
// A node ends its process after a failed write, and a large base takes much memory. In a child, neither can end the
// server. The child reads its order from standard input, writes its result to standard output, and ends when its
// input closes or the disk gets too full.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <string_view>

#include "archive/format/archive_files.h"
#include "archive/restore/test_restore.h"
#include "env/volume.h"

namespace quorate::server {

struct RestoreTestOptions {
  archive::ArchivePlace archive{};
  std::string directory{};  // Of the scratch node. It is removed before and after each trial.
  env::FreeSpace reserve{.bytes = 0, .files = 0};  // What stays free on its disk.
  std::uint64_t bytes_per_second = 0;              // 0: no limit.
};

// One call of the result at a time. A request on `cancelled` kills the child.
archive::RestoreTestRunner RestoreTestInChild(RestoreTestOptions options,
                                              std::stop_token cancelled = {});

// main() of the child, if this is its only argument.
inline constexpr std::string_view kRestoreTestProcessArgument = "--trial-restore-process";
int RunRestoreTestProcess();

}  // namespace quorate::server
