#include "server/process/file_limit.h"

#include <sys/resource.h>

#include <algorithm>

namespace quorate::server {

std::uint64_t RaiseFileLimit() {
  // Scripts inherit the limit, and some programs close every possible descriptor.
  constexpr rlim_t kEnough = 1 << 20;
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) {
    return kEnough;
  }
  const rlimit raised{.rlim_cur = std::min(limit.rlim_max, kEnough), .rlim_max = limit.rlim_max};
  const bool rises = raised.rlim_cur > limit.rlim_cur && ::setrlimit(RLIMIT_NOFILE, &raised) == 0;
  return rises ? raised.rlim_cur : limit.rlim_cur;
}

std::int64_t ConnectionsWithin(std::uint64_t files, std::int64_t wanted) {
  return static_cast<std::int64_t>(
      std::clamp<std::uint64_t>(files / 2, 1, static_cast<std::uint64_t>(wanted)));
}

}  // namespace quorate::server
