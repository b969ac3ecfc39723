#include "service/admission/request_table.h"

#include <fmt/format.h>

#include <cmath>

namespace quorate::service {
namespace {

constexpr std::chrono::duration<double> kRatePeriod(10);

}  // namespace

double RequestTable::RateAt(const Row& row, std::chrono::nanoseconds now) {
  return row.rate * std::exp((row.rated_at - now) / kRatePeriod);
}

bool RequestTable::IsIdle(const Row& row, std::chrono::nanoseconds now) {
  return row.open == 0 && RateAt(row, now) < 0.02;
}

Result<RequestTable::Entry> RequestTable::Enter(const net::Origin& origin, std::size_t capacity) {
  const std::chrono::nanoseconds now = clock_.Monotonic();
  const MutexLock lock(mutex_);
  if (now - swept_at_ > kRatePeriod) {
    swept_at_ = now;
    const auto is_idle = [now](const Rows::value_type& row) { return IsIdle(row.second, now); };
    std::erase_if(callers_, is_idle);
    std::erase_if(repositories_, is_idle);
  }
  const auto caller = callers_.try_emplace(origin.caller).first;
  if (capacity >= 8 && caller->second.open >= capacity - capacity / 8) {
    metrics_.refused.Add();
    return Error(Code::kResourceExhausted,
                 fmt::format("{} has {} open requests already; try again later", origin.caller,
                             caller->second.open));
  }
  const auto repository = repositories_.try_emplace(origin.repository).first;
  for (Row* const row : {&caller->second, &repository->second}) {
    *row = {.open = row->open + 1,
            .rate = RateAt(*row, now) + 1 / kRatePeriod.count(),
            .rated_at = now};
  }
  metrics_.used.Add(1);
  return Entry(*this, caller, repository);
}

RequestTable::Entry::~Entry() {
  if (table_ == nullptr) {
    return;
  }
  const auto leave = [](Rows& rows, Rows::iterator row) {
    if (--row->second.open == 0 && rows.size() > kRowsMax) {
      rows.erase(row);
    }
  };
  const MutexLock lock(table_->mutex_);
  leave(table_->callers_, caller_);
  leave(table_->repositories_, repository_);
  table_->metrics_.used.Add(-1);
}

NodeUsage RequestTable::Describe() const {
  const auto describe = [now = clock_.Monotonic()](const Rows& rows) {
    std::map<std::string, Usage> usage;
    for (const auto& [name, row] : rows) {
      if (!IsIdle(row, now)) {
        usage[name] = {.requests = row.open, .requests_per_second = RateAt(row, now)};
      }
    }
    return usage;
  };
  const MutexLock lock(mutex_);
  return {.callers = describe(callers_), .repositories = describe(repositories_)};
}

}  // namespace quorate::service
