// Lets a worker run one of the node's long jobs, such as a check or a repack.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <semaphore>
#include <type_traits>
#include <utility>

#include "base/result.h"
#include "service/read/worker.h"

namespace quorate::service {

// Waits until Services::jobs has space, and runs `work` on the pool `commands`. `work` returns a Result.
// kCancelled: the client has cancelled meanwhile.
template <class Work>
std::invoke_result_t<Work&> RunLongJob(Worker& worker, Work work) {
  using Outcome = std::invoke_result_t<Work&>;
  std::counting_semaphore<>& jobs = worker.services().jobs;
  const auto attempt = [&]() -> std::optional<Outcome> {
    if (!jobs.try_acquire_for(std::chrono::milliseconds(20))) {
      return std::nullopt;
    }
    const auto release = [](std::counting_semaphore<>* held) { held->release(); };
    const std::unique_ptr<std::counting_semaphore<>, decltype(release)> slot(&jobs, release);
    return work();
  };
  for (;;) {
    QUORATE_TRY(worker.Pace());
    if (std::optional<Outcome> outcome = worker.Command(attempt)) {
      return *std::move(outcome);
    }
  }
}

}  // namespace quorate::service
