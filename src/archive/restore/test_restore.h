// A restore test restores one repository into a scratch node, checks the result, and discards it.
// Expiry runs one before it deletes files, and RestoreTester runs them periodically. The test uses
// RestoreRepositories(), like `quorate restore` and `quorate backup verify`.
//
// Calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "archive/contents/contents.h"
#include "archive/format/archive_files.h"
#include "archive/restore/state_digest.h"
#include "base/result.h"
#include "cluster/node.h"

namespace quorate::archive {

struct RestoreTestRequest {
  ArchivedRepository repository{};
  std::vector<SegmentName> segments{};  // RestoreOptions::segments

  // Encodes the request for another process of the same program.
  std::string Encode() const;
  static std::optional<RestoreTestRequest> Decode(std::string_view bytes);
};

// A copy of the members of Restored with the same names.
struct RestoreTestReport {
  Lsn last{};
  Lsn compared{};
  StateDigest state{};
  std::set<std::string> packs_read{};
};

// A runner provides the scratch node, and calls RunRestoreTest().
// - kCorruption: the repository cannot be restored.
// - kResourceExhausted: the repository does not fit on the disk or in memory, or the scratch folder
//   cannot be used.
// Any other error proves nothing about the archive.
using RestoreTestRunner = std::function<Result<RestoreTestReport>(const RestoreTestRequest&)>;

// `scratch` must have no repositories. `pace` becomes RestoreOptions::pace.
Result<RestoreTestReport> RunRestoreTest(const ArchiveFiles& files,
                                         const RestoreTestRequest& request, cluster::Node& scratch,
                                         const std::function<Status(std::size_t bytes)>& pace);

// Estimates the least number of bytes that a restore test writes, from a listing alone. The
// estimate omits LFS files and the packs of an origin.
Result<std::uint64_t> EstimateRestoreTestBytes(const ArchiveFiles& files,
                                               const RestoreTestRequest& request);

}  // namespace quorate::archive
