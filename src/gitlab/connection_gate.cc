#include "gitlab/connection_gate.h"

#include <algorithm>
#include <chrono>

namespace quorate::gitlab {

void ConnectionGate::Start(net::Listener& listener) {
  thread_ = env::Thread("grpc-gate", [this, &listener] { Watch(listener); });
}

void ConnectionGate::Stop() {
  stop_.Set();
  thread_ = {};
}

bool ConnectionGate::Admits() const {
  return !is_unready_ || membership_.CheckContact() || !quarantines_.IsEmpty();
}

void ConnectionGate::Watch(net::Listener& listener) {
  constexpr std::chrono::milliseconds kPeriod(200);
  constexpr int kFailuresMax = 3;  // A process that was paused needs a moment to notice its leader.
  for (int failures = 0; !stop_.Wait({.timeout = kPeriod});) {
    const Status contact = membership_.CheckContact();
    failures = contact ? 0 : std::min(failures + 1, kFailuresMax);
    const bool is_unready = failures == kFailuresMax;
    const bool has_changed = is_unready_.exchange(is_unready) != is_unready;
    if (is_unready && (has_changed || !Admits())) {
      listener.DrainConnections();
    }
    if (has_changed && is_unready) {
      logger_.Warn("connections of GitLab sent away", {{"reason", contact.error().message()}});
    } else if (has_changed) {
      logger_.Info("connections of GitLab accepted again");
    }
  }
}

}  // namespace quorate::gitlab
