// A refusal is the answer of a target that does not want an event: a 4xx other than 408 and 429, or the exit status of a script.
// Other failures pass by themselves.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/result.h"

namespace quorate::hooks {

class RefusalDetail final : public ErrorDetail {};

inline Error Refusal(std::string message) {
  return Error(Code::kUnavailable, std::move(message))
      .WithDetail(std::make_shared<RefusalDetail>());
}

inline bool IsRefusal(const Error& error) {
  return dynamic_cast<const RefusalDetail*>(error.detail()) != nullptr;
}

}  // namespace quorate::hooks
