// StopSignals: the signals that stop a node, and the requests of the node itself to open it again.
#pragma once

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <functional>

namespace quorate::server {

// Why a node stops.
enum class End : std::uint8_t {
  kProcess,       // A signal ends the process.
  kRecovery,      // It is to be recovered, and to serve again.
  kOldDirectory,  // It is to copy the directory, and to serve again.
  kMistaken,      // It has bootstrapped a cluster by mistake, and is to join the real one.
};

// Blocks SIGTERM, SIGINT and SIGHUP in this thread and in all threads that it starts, so that only Wait() receives them.
// SIGHUP stays blocked for good, and so never ends the process.
class StopSignals {
 public:
  StopSignals();

  // Whether Wait() would return at once.
  static bool Pending();

  // Has Wait() return. Any thread.
  void Reopen(End why);

  struct Handlers {
    std::function<void()> on_hangup;
    // Called at SIGTERM. Returns how long the node continues serving. Another signal ends that time.
    std::function<std::chrono::milliseconds()> announce_stop;
  };
  // Returns when the node is to stop. A further SIGTERM or SIGINT then has its default effect and ends the process.
  // After Reopen(), signals remain blocked for the next StopSignals.
  End Wait(const Handlers& handlers);

 private:
  std::atomic<End> reopen_{End::kProcess};
  sigset_t set_{};
};

}  // namespace quorate::server
