// `quorate cluster top`: which callers and repositories use the nodes now.
#pragma once

#include <cstddef>

#include "base/result.h"
#include "cli/common/api_client.h"

namespace quorate::cli {

Status ClusterTop(ApiClient& client, bool json, std::size_t rows_max);

}  // namespace quorate::cli
