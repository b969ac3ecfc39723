// The forwarding node makes signed tickets itself, so that a request needs no call
// (docs/decisions/0051).
//
// The serving node gives each other node a random key, over their peer connection. A signed ticket names the client and
// the partition. Like an issued one (tickets.h) it is good for one request, and for Tickets::kLifetime. Keys are only in
// memory, so a restart of the serving node voids all tickets.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/common/no_local_replica.h"

namespace quorate::cluster {

// TicketSigner runs on the forwarding node, and signs the tickets for one serving node. It is for
// one caller at a time.
class TicketSigner {
 public:
  // `ahead` is the serving node's monotonic clock minus this node's.
  TicketSigner(NodeId self, std::string key, std::chrono::nanoseconds ahead)
      : self_(self), key_(std::move(key)), ahead_(ahead) {}

  std::string Sign(const ReferredClient& client, PartitionId partition,
                   std::chrono::nanoseconds now);

 private:
  NodeId self_;
  std::string key_;
  std::chrono::nanoseconds ahead_;
  std::chrono::nanoseconds last_{0};
};

// SignedTickets runs on the serving node, where it grants keys and redeems tickets. Safe from any
// thread.
class SignedTickets {
 public:
  // A ticket is refused once this many later tickets of its signer have overtaken it.
  static constexpr std::size_t kSpentMax = 4096;

  // Returns the key of `signer`. The first call for a signer makes `random` its key.
  std::string GrantKey(NodeId signer, std::string random);

  struct Redeemed {
    NodeId signer;
    ReferredClient client;
  };
  // Returns the signer and the client of a valid ticket, or nullopt. Each ticket can be redeemed
  // once.
  std::optional<Redeemed> Redeem(std::string_view ticket, std::chrono::nanoseconds now);

 private:
  struct Account {
    bool Spend(std::chrono::nanoseconds time);

    std::string key;
    // The times of the newest tickets that were redeemed.
    std::set<std::chrono::nanoseconds> spent{};
  };

  Mutex mutex_;
  std::map<NodeId, Account> accounts_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
