#include "cluster/common/paused_tasks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>

namespace quorate::cluster {
namespace {

std::atomic<unsigned> paused_task_bits{0};

// 0: the task cannot be paused.
unsigned BitOfTask(std::string_view name) {
  const auto* const found = std::ranges::find(kPausableTasks, name);
  return found == kPausableTasks.end() ? 0 : 1U << (found - kPausableTasks.begin());
}

}  // namespace

Status SetPausedTasks(const std::vector<std::string>& names) {
  unsigned bits = 0;
  for (const std::string& name : names) {
    if (BitOfTask(name) == 0) {
      return Error(Code::kInvalidArgument,
                   fmt::format("'{}' is not one of the tasks that can be paused: {}", name,
                               fmt::join(kPausableTasks, ", ")));
    }
    bits |= BitOfTask(name);
  }
  paused_task_bits = bits;
  return Ok();
}

bool IsTaskPaused(std::string_view name) {
  const unsigned bits = paused_task_bits;
  return bits != 0 && (bits & BitOfTask(name)) != 0;
}

}  // namespace quorate::cluster
