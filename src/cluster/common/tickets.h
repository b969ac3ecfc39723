// A ticket identifies the client on whose behalf another node forwards a request.
//
// The node that serves a repository issues one when another node asks for the repository
// (cluster/repositories/replica_locator.h). That node sends it with the request. So a client cannot pose as another one.
//
// Safe from any thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/mutex.h"
#include "cluster/common/no_local_replica.h"

namespace quorate::cluster {

class Tickets {
 public:
  // The lifetime is short, because the other node connects at once.
  static constexpr std::chrono::minutes kLifetime{1};

  // Stores the random `ticket` for `client`. If more than a thousand tickets wait, the oldest are
  // dropped.
  void Issue(std::string ticket, ReferredClient client, std::chrono::nanoseconds now) {
    constexpr std::size_t kTicketsMax = 1000;
    const MutexLock lock(mutex_);
    if (waiting_.size() == kTicketsMax) {
      waiting_.pop_front();
    }
    waiting_.push_back({.ticket = std::move(ticket), .client = std::move(client), .issued = now});
  }

  // Returns the client of the ticket, or nullopt if the ticket is unknown or has expired. Each
  // ticket can be redeemed once.
  std::optional<ReferredClient> Redeem(std::string_view ticket, std::chrono::nanoseconds now) {
    const MutexLock lock(mutex_);
    const auto found = std::ranges::find(waiting_, ticket, &Issued::ticket);
    if (found == waiting_.end()) {
      return std::nullopt;
    }
    Issued issued = std::move(*found);
    waiting_.erase(found);
    return now - issued.issued <= kLifetime ? std::optional(std::move(issued.client))
                                            : std::nullopt;
  }

 private:
  struct Issued {
    std::string ticket;
    ReferredClient client;
    std::chrono::nanoseconds issued;
  };

  Mutex mutex_;
  std::deque<Issued> waiting_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
