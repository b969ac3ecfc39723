// Real child processes: posix_spawn, pipes, a process group each.
#pragma once

#include <memory>

#include "env/child.h"

namespace quorate::env {

// Stateless, safe from any thread. A child inherits its three standard streams and nothing else: no
// descriptor, no environment, no blocked or ignored signal. Only one thread at a time may use a
// child.
class PosixChildLauncher final : public ChildLauncher {
 public:
  // Ignores SIGPIPE in this process permanently, so that a write to a child that has ended returns
  // an error.
  PosixChildLauncher();

  Result<std::unique_ptr<Child>> Launch(const ChildOptions& options) override;
  std::uint64_t MeasureMemory() override;
};

}  // namespace quorate::env
