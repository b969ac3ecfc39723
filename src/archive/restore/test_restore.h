// A trial restores one repository into a scratch node, checks the result, and throws it away. It is the evidence of
// expiry and of rehearsals. It runs RestoreRepositories(), like `quorate restore` and `quorate backup verify`.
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

  // For another process of the same program.
  std::string Encode() const;
  static std::optional<RestoreTestRequest> Decode(std::string_view bytes);
};

// As in Restored.
struct RestoreTestReport {
  Lsn last{};
  Lsn compared{};
  StateDigest state{};
  std::set<std::string> packs_read{};
};

// Provides the scratch node, and calls RunRestoreTest().
//   kCorruption          the repository cannot be restored
//   kResourceExhausted   it does not fit on the disk or in memory, or the scratch folder cannot be used
// Any other error proves nothing about the archive.
using RestoreTestRunner = std::function<Result<RestoreTestReport>(const RestoreTestRequest&)>;

// `scratch` has no repositories. `pace` is that of RestoreOptions.
Result<RestoreTestReport> RunRestoreTest(const ArchiveFiles& files,
                                         const RestoreTestRequest& request, cluster::Node& scratch,
                                         const std::function<Status(std::size_t bytes)>& pace);

// About the least that a trial writes, from a listing alone. It leaves out LFS files and the packs of an origin.
Result<std::uint64_t> EstimateRestoreTestBytes(const ArchiveFiles& files,
                                               const RestoreTestRequest& request);

}  // namespace quorate::archive
