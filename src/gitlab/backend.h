// Backend: what all calls share. GitLabServer owns it.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <string>

#include "base/mutex.h"
#include "env/random.h"
#include "gitlab/options.h"
#include "gitlab/outbox.h"
#include "gitlab/quarantines.h"
#include "gitlab/rails.h"
#include "gitlab/relay.h"
#include "gitlab/unknown_fields.h"
#include "service/services.h"

namespace quorate::gitlab {

// Counts itself while it exists.
class Counted {
 public:
  explicit Counted(std::atomic<std::size_t>& count) : count_(count), before_(count++) {}
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

  std::size_t before() const { return before_; }

 private:
  std::atomic<std::size_t>& count_;
  const std::size_t before_;
};

// Safe from any thread. Outlives all calls.
struct Backend {
  const service::Services& services;
  const GitLabOptions& options;
  env::Random& random;
  Rails& rails;
  Outbox& outbox;
  Quarantines& quarantines;
  Referrals& referrals;
  std::function<Status()> ready;  // Whether a load balancer should send calls to this node.

  std::atomic<bool> stopping{false};      // New writes go to other nodes.
  std::atomic<bool> has_given_up{false};  // The stop has run out of time.
  std::atomic<std::size_t> calls{0};
  std::atomic<std::size_t> writes{0};   // That began before the stop.
  std::atomic<std::size_t> watches{0};  // Of the health.

  UnknownFields unknown_fields{services.deps.logger, services.deps.metrics};

  Mutex mutex{};
  std::string git_version QUORATE_GUARDED_BY(mutex){};  // Empty until ServerInfo has asked Git.
};

}  // namespace quorate::gitlab
