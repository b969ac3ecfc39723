// CancelWatch: watches for the departure of a client that is known only by a stop token.
#pragma once

#include <functional>
#include <stop_token>
#include <utility>

#include "net/client.h"

namespace quorate::service {

class CancelWatch final : public net::GoneWatch {
 public:
  CancelWatch(std::stop_token cancelled, std::function<void()> on_gone)
      : callback_(std::move(cancelled), std::move(on_gone)) {}

 private:
  const std::stop_callback<std::function<void()>> callback_;
};

}  // namespace quorate::service
