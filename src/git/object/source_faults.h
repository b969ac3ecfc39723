// Judges the faults of another server's repository, for `repo import` and for mirrors. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace quorate::git {

// The ids of the flaws that the refusal of a pack names, and that a lower fsck level would admit.
std::vector<std::string_view> AdmissibleFlawsIn(std::string_view refusal);

enum class LfsFault : std::uint8_t {
  // The file is reported as missing. The other files and the references are copied.
  kFileLost,
  // The references are copied, because the fault may last for ever. The command fails.
  kFileNotIntact,
  kFileRefused,
  kNoApi,
  // The references wait, and the command fails.
  kServerFails,
};

// For a whole batch request that has failed with this HTTP status. 0: the status is unknown.
LfsFault JudgeLfsBatch(int status);
// For one file that has not arrived intact, with the status of its entry in the batch or of its link.
LfsFault JudgeLfsFile(int status);

// Why a file is missing, such as "the source does not have it".
std::string_view DescribeLfsFault(LfsFault fault);

}  // namespace quorate::git
