#include "oidc/refusal_log.h"

#include <cstddef>
#include <utility>

namespace quorate::oidc {

void RefusalLog::Add(Cause cause, const Error& reason, std::string_view issuer,
                     std::string_view subject) {
  const std::chrono::nanoseconds now = clock_.Monotonic();
  const MutexLock lock(mutex_);
  Budget& budget = budgets_.at(static_cast<std::size_t>(cause));
  if (now >= budget.ends) {
    budget.ends = now + std::chrono::minutes(1);
    budget.lines_left = kLinesPerMinute;
  }
  if (budget.lines_left == 0) {
    ++budget.suppressed;
    return;
  }
  --budget.lines_left;
  logger_.Warn("identity token refused", {{"issuer", issuer},
                                          {"subject", subject},
                                          {"reason", reason.message()},
                                          {"suppressed", std::exchange(budget.suppressed, 0)}});
}

}  // namespace quorate::oidc
