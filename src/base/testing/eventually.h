// Waiting for what another thread brings about.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

namespace quorate {

// Whether `condition` has held once, within two minutes. It is not asked again after that, because
// the other threads may have undone it.
inline bool Eventually(const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) {
      return false;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return true;
}

}  // namespace quorate
