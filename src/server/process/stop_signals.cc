#include "server/process/stop_signals.h"

#include <pthread.h>
#include <unistd.h>

namespace quorate::server {
namespace {

void WaitForNextStop(std::chrono::nanoseconds time_max) {
  sigset_t stops;
  sigemptyset(&stops);
  sigaddset(&stops, SIGTERM);
  sigaddset(&stops, SIGINT);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time_max);
  const timespec timeout{.tv_sec = seconds.count(), .tv_nsec = (time_max - seconds).count()};
  if (time_max.count() > 0) {
    ::sigtimedwait(&stops, nullptr, &timeout);
  }
}

}  // namespace

StopSignals::StopSignals() {
  sigemptyset(&set_);
  sigaddset(&set_, SIGHUP);
  sigaddset(&set_, SIGTERM);
  sigaddset(&set_, SIGINT);
  sigaddset(&set_, SIGUSR1);
  pthread_sigmask(SIG_BLOCK, &set_, nullptr);
}

bool StopSignals::Pending() {
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

void StopSignals::Reopen(End why) {
  reopen_ = why;
  ::kill(::getpid(), SIGUSR1);
}

End StopSignals::Wait(const Handlers& handlers) {
  int signal = 0;
  while (sigwait(&set_, &signal) == 0 && (signal == SIGHUP || signal == SIGUSR1)) {
    if (signal == SIGHUP) {
      handlers.on_hangup();
    } else if (reopen_ != End::kProcess) {
      return reopen_;
    }
  }
  if (signal == SIGTERM) {
    WaitForNextStop(handlers.announce_stop());
  }
  std::signal(SIGTERM, SIG_DFL);
  std::signal(SIGINT, SIG_DFL);
  // A late reload or Reopen() must not kill the process.
  sigdelset(&set_, SIGHUP);
  sigdelset(&set_, SIGUSR1);
  pthread_sigmask(SIG_UNBLOCK, &set_, nullptr);
  return End::kProcess;
}

}  // namespace quorate::server
