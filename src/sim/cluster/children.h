// SimulatedChildren starts the Git processes of one node. They are real, and no other thread gets a turn while one is
// awaited. So they take no simulated time, unless the run gives them some.
#pragma once

#include <chrono>
#include <memory>

#include "env/posix/child.h"

namespace quorate::sim {

class SimulatedChildren final : public env::ChildLauncher {
 public:
  struct Times {
    std::chrono::milliseconds any{};
    std::chrono::milliseconds walk{};  // Of `git rev-list`, with which pruning begins.
  };

  // Before the node opens.
  void SetTimes(const Times& times) { times_ = times; }

  Result<std::unique_ptr<env::Child>> Launch(const env::ChildOptions& options) override;

 private:
  env::PosixChildLauncher real_;
  Times times_;
};

}  // namespace quorate::sim
