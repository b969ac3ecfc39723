// Libraries throw for input that they cannot handle, and when memory runs out. A background job
// turns that into an error of the one repository that it works on.
#pragma once

#include <exception>
#include <string>

#include "base/result.h"

namespace quorate {

// Returns the Result of `work`, or kInternal if it throws.
template <class Work>
auto CatchExceptions(const Work& work) -> decltype(work()) {
  try {
    return work();
  } catch (const std::exception& exception) {
    return Error(Code::kInternal, std::string("unexpected exception: ") + exception.what());
  }
}

}  // namespace quorate
