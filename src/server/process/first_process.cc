#include "server/process/first_process.h"

#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

namespace quorate::server {
namespace {

constexpr int kKilledBase = 128;  // As in a shell.

[[noreturn]] void Supervise(pid_t server, const sigset_t& signals) {
  for (;;) {
    siginfo_t info{};
    const int signal = ::sigwaitinfo(&signals, &info);
    // A terminal signals both processes, and a second SIGINT would end the server at once.
    if (signal > 0 && signal != SIGCHLD && info.si_code != SI_KERNEL) {
      ::kill(server, signal);
    }
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == server) {
        std::_Exit(WIFSIGNALED(status) ? kKilledBase + WTERMSIG(status) : WEXITSTATUS(status));
      }
    }
  }
}

}  // namespace

void LeaveFirstProcess() {
  if (::getpid() != 1) {
    return;
  }
  sigset_t signals;
  sigset_t before;
  sigemptyset(&signals);
  for (const int signal : {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM}) {
    sigaddset(&signals, signal);
  }
  pthread_sigmask(SIG_BLOCK, &signals, &before);
  if (const pid_t server = ::fork(); server > 0) {
    Supervise(server, signals);
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);  // Without a child, this process serves.
}

}  // namespace quorate::server
