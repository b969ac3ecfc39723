// A pool is an ordinary fork, and no repository reads through it. The variable `gitlab.pool` of a member has its path.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "gitlab/internal/rpc.h"

namespace quorate::gitlab {

// "@pools/6b/86/6b86....git"
bool IsPoolPath(std::string_view path);

// The size of the files that the repository of the call shares with others. 0 unless it is the member of a pool.
Result<std::uint64_t> MeasurePooled(Context& context);

}  // namespace quorate::gitlab
