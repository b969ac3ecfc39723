// A launcher that starts nothing. It leaves a PatternSet only the patterns that RE2 can express.
#pragma once

#include <memory>

#include "base/result.h"
#include "env/child.h"

namespace quorate::git {

class NoChildren final : public env::ChildLauncher {
 public:
  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& /*options*/) override {
    return Error(Code::kUnavailable, "no child process");
  }
};

}  // namespace quorate::git
