// Runs each restore test (archive/restore/test_restore.h) in a child process of this program, at low priority.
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
  // The directory of the scratch node. It is removed before and after each test.
  std::string directory{};
  // The space that must stay free on that disk.
  env::FreeSpace reserve{.bytes = 0, .files = 0};
  // The rate limit of a test, or 0 for no limit.
  std::uint64_t bytes_per_second = 0;
};

// The returned runner allows one call at a time. A stop request on `cancelled` kills the child.
archive::RestoreTestRunner RestoreTestInChild(RestoreTestOptions options,
                                              std::stop_token cancelled = {});

// RunRestoreTestProcess() is main() of the child. The program runs it if this is its only argument.
inline constexpr std::string_view kRestoreTestProcessArgument = "--trial-restore-process";
int RunRestoreTestProcess();

}  // namespace quorate::server
