// RefusalLog writes the log event "identity token refused". Any client can cause it, so each cause
// gets a limited number of lines a minute. The next line reports how many were left out.
//
// Safe from any thread.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string_view>

#include "base/mutex.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/logger.h"

namespace quorate::oidc {

class RefusalLog {
 public:
  static constexpr int kLinesPerMinute = 20;

  enum class Cause : std::uint8_t { kForm, kIssuer, kSignature, kClaims };

  // Both outlive it.
  RefusalLog(const env::Clock& clock, env::Logger& logger) : clock_(clock), logger_(logger) {}

  // `issuer` and `subject` are empty if they are unknown, or cannot be trusted.
  void Add(Cause cause, const Error& reason, std::string_view issuer = {},
           std::string_view subject = {});

 private:
  struct Budget {
    std::chrono::nanoseconds ends{0};
    int lines_left = 0;
    std::uint64_t suppressed = 0;  // Since the last line.
  };

  const env::Clock& clock_;
  env::Logger& logger_;
  Mutex mutex_;                                               // Guards budgets_.
  std::array<Budget, 4> budgets_ QUORATE_GUARDED_BY(mutex_);  // By cause.
};

}  // namespace quorate::oidc
