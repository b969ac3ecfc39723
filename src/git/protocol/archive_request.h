// The request of `git archive --remote`: a packet "argument TEXT" for each word of its command line, and a flush. Pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "base/result.h"

namespace quorate::git {

inline constexpr std::size_t kArchiveRequestBytesMax = 256 << 10;

// kInvalidArgument: the request is malformed, or has an option that could reach beyond the repository.
Status CheckArchiveRequest(std::string_view request);

}  // namespace quorate::git
