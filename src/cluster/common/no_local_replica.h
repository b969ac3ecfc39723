// NoLocalReplica: what an error of RepositoryManager::Find() knows if only other nodes have a replica of the
// repository. Below it: how the node that has one learns who the client is.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/result.h"

namespace quorate::cluster {

class Repository;

// A node for the requests about a repository.
struct Referral {
  NodeId node;
  std::string http_address{};  // HOST:PORT
  std::string certificate{};   // The fingerprint of its certificate; empty if it has no TLS.
  std::string ticket{};        // Goes with the request.
  bool is_signed = false;      // The node was not asked, so it may refuse the ticket or be gone.
};

// The client of a request that one node passes on to another.
struct ReferredClient {
  std::string actor{};  // As the history names it.
  // The client's rights, in a form that only the front ends read. A referral by kRefer (0.4.0) leaves them empty.
  std::string caller{};
  // Only from a signed ticket, which counts only if the request names this partition and the node serves it.
  PartitionId signed_for{};
};

// Which of several replicas that are equally near and sound gets a request.
enum class Preference : std::uint8_t {
  kLeader,  // A write takes one round trip less there.
  kAny,     // By chance, so that all of them serve reads.
};

class NoLocalReplica : public ErrorDetail {
 public:
  // Finds a node that has a replica, for a request of `client`. Nodes in `failed` are not asked.
  // `done` runs on any thread.
  //   kNotFound     the repository was deleted meanwhile
  //   kUnavailable  no node with a replica answers
  // REQUIRES: the cluster::Node that returned the error still runs.
  virtual void Refer(const ReferredClient& client, Preference preference,
                     const std::vector<NodeId>& failed, Callback<Result<Referral>> done) const = 0;
  // Signs a ticket for the node that Refer() would ask first. Nothing: this node has no key of that one.
  virtual std::optional<Referral> ReferAtOnce(const ReferredClient& client,
                                              Preference preference) const = 0;
  // Later requests with Preference::kLeader go to this node. 0 has no effect.
  virtual void NoteLeader(NodeId leader) const = 0;
  // Whether this node hears from the other one. After a short pause a node counts as lost, and so
  // does one whose disk hangs.
  virtual bool IsAlive(NodeId node) const = 0;
};

// Null if the error has another reason.
const NoLocalReplica* NoLocalReplicaOf(const Error& error);

// On the node that issued the ticket: returns the client, once. Returns nothing if the ticket is
// not valid, if it has expired at `now` (env::Clock::Monotonic()), or if the repository was closed
// meanwhile.
std::optional<ReferredClient> RedeemTicket(Repository& repository, std::string_view ticket,
                                           std::chrono::nanoseconds now);

}  // namespace quorate::cluster
