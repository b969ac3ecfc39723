// InParallel() runs a few calls at once, for work that mostly waits for a disk or a bucket.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <functional>
#include <vector>

#include "base/result.h"
#include "env/thread.h"

namespace quorate::env {

// Calls `work` with each number below `count`. After an error no further call begins. Blocks.
inline Status InParallel(std::size_t count, const std::function<Status(std::size_t)>& work) {
  constexpr std::size_t kThreads = 6;  // As in a restore.
  std::atomic<std::size_t> next = 0;
  std::vector<Status> ends(std::min(kThreads, count));
  std::vector<Thread> threads;
  threads.reserve(ends.size());
  for (Status& end : ends) {
    threads.emplace_back("parallel", [&next, &work, count, end = &end] {
      for (std::size_t i = next++; i < count && *end; i = next++) {
        *end = work(i);
      }
      next = count;
    });
  }
  threads.clear();
  const auto failed = std::ranges::find(ends, false, &Status::has_value);
  return failed == ends.end() ? Ok() : *failed;
}

}  // namespace quorate::env
