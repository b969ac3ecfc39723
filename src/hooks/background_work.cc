#include "hooks/background_work.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

namespace quorate::hooks {
namespace {

constexpr int kPollMilliseconds = 200;

using Pipes = std::array<pollfd, 2>;

// Drops what arrives within the time. Returns whether a pipe still has a writer.
bool Drain(Pipes& pipes, int timeout_ms) {
  if (::poll(pipes.data(), pipes.size(), timeout_ms) > 0) {
    std::array<char, 16 << 10> dropped{};
    for (pollfd& pipe : pipes) {
      if (pipe.revents != 0 && ::read(pipe.fd, dropped.data(), dropped.size()) == 0) {
        pipe.fd = -1;  // poll() skips it.
      }
    }
  }
  return std::ranges::any_of(pipes, [](const pollfd& pipe) { return pipe.fd >= 0; });
}

}  // namespace

void BackgroundWork::Keep(std::unique_ptr<env::Child> script,
                          std::shared_ptr<const void> repository) {
  Pipes pipes = {pollfd{.fd = script->stdout_fd(), .events = POLLIN, .revents = 0},
                 pollfd{.fd = script->stderr_fd(), .events = POLLIN, .revents = 0}};
  if (!Drain(pipes, 0) && !script->HasLeftProcesses()) {
    return;  // Most scripts leave nothing.
  }
  const MutexLock lock(mutex_);
  watchers_.remove_if([](const Watcher& watcher) { return watcher.done.load(); });
  if (watchers_.size() >= kScriptsMax) {
    watchers_.pop_front();
  }
  Watcher& watcher = watchers_.emplace_back();
  watcher.thread = env::Thread(
      "script-rest", [pipes, script = std::move(script), repository = std::move(repository),
                      &done = watcher.done]() mutable {
        while (!done && (Drain(pipes, kPollMilliseconds) || script->HasLeftProcesses())) {
        }
        script.reset();
        repository.reset();
        done = true;
      });
}

}  // namespace quorate::hooks
