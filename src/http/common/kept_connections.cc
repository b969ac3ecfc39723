#include "http/common/kept_connections.h"

#include <algorithm>
#include <utility>

namespace quorate::http {

std::optional<net::Stream> KeptConnections::Take(const std::string& server) {
  const std::chrono::nanoseconds oldest = clock_.Monotonic() - kIdleMax;
  const MutexLock lock(mutex_);
  idle_.remove_if([oldest](const Idle& idle) { return idle.since < oldest; });
  for (;;) {
    const auto found = std::ranges::find(idle_, server, &Idle::server);
    if (found == idle_.end()) {
      return std::nullopt;
    }
    net::Stream stream = std::move(found->stream);
    idle_.erase(found);
    if (!stream.IsClosed()) {
      return stream;
    }
  }
}

void KeptConnections::Put(std::string server, net::Stream stream) {
  const MutexLock lock(mutex_);
  if (stopped_) {
    return;
  }
  if (idle_.size() == kCountMax) {
    idle_.pop_back();
  }
  idle_.push_front(
      {.server = std::move(server), .stream = std::move(stream), .since = clock_.Monotonic()});
}

void KeptConnections::Drop(const std::string& server) {
  const MutexLock lock(mutex_);
  idle_.remove_if([&server](const Idle& idle) { return idle.server == server; });
}

void KeptConnections::Stop() {
  const MutexLock lock(mutex_);
  stopped_ = true;
  idle_.clear();
}

}  // namespace quorate::http
