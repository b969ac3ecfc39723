#include "server/stop_signals.h"

#include <pthread.h>
#include <unistd.h>

namespace quorate::server {

StopSignals::StopSignals(bool hangup) {
  sigemptyset(&set_);
  if (hangup) {
    sigaddset(&set_, SIGHUP);
  }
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

End StopSignals::Wait(const std::function<void()>& on_hangup) {
  int signal = 0;
  while (sigwait(&set_, &signal) == 0 && (signal == SIGHUP || signal == SIGUSR1)) {
    if (signal == SIGHUP) {
      on_hangup();
    } else if (reopen_ != End::kProcess) {
      return reopen_;
    }
  }
  std::signal(SIGTERM, SIG_DFL);
  std::signal(SIGINT, SIG_DFL);
  sigdelset(&set_, SIGUSR1);  // A late Reopen() must not kill the process.
  pthread_sigmask(SIG_UNBLOCK, &set_, nullptr);
  return End::kProcess;
}

}  // namespace quorate::server
