// Pace: measures how late a client is, compared with a minimum rate for reading its answer or
// sending its body. A client that is too late is overdue (client.h).
//
// Only time in which the server waits for the client counts. Fast periods earn no credit: a client
// that stops is overdue after the grace, however fast it was before. A plain value.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace quorate::net {

class Pace {
 public:
  Pace(std::uint64_t bytes_per_second_min, std::chrono::milliseconds grace)
      : bytes_per_second_min_(std::max<std::uint64_t>(1, bytes_per_second_min)), grace_(grace) {}

  // How long the client may take for the next `bytes` before it is overdue. Never 0.
  std::chrono::milliseconds Allowance(std::size_t bytes) const {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(grace_ + Due(bytes) - behind_);
    return std::max(left, std::chrono::milliseconds(1));
  }

  // Records that the client read or sent `bytes` within `time`.
  void Count(std::size_t bytes, std::chrono::nanoseconds time) {
    behind_ = std::max(std::chrono::nanoseconds(0), behind_ + time - Due(bytes));
  }

 private:
  std::chrono::nanoseconds Due(std::size_t bytes) const {
    return std::chrono::milliseconds(bytes * 1000 / bytes_per_second_min_);
  }

  const std::uint64_t bytes_per_second_min_;
  const std::chrono::milliseconds grace_;
  std::chrono::nanoseconds behind_{0};
};

}  // namespace quorate::net
