// NoLocalReplica is the detail of an error of RepositoryManager::Find() if only other nodes have a
// replica of the repository. It refers the request to one of those nodes. That node learns the
// identity of the client from a ticket (RedeemTicket()).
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

// A Referral names the node to which a request about a repository should be forwarded.
struct Referral {
  NodeId node;
  std::string http_address{};  // The address has the form HOST:PORT.
  // The fingerprint of the node's certificate. It is empty if the node has no TLS.
  std::string certificate{};
  std::string ticket{};  // The ticket is sent with the forwarded request.
  // True if this node has signed the ticket itself. The other node was not asked, so it may refuse
  // the ticket or be gone.
  bool is_signed = false;
};

// ReferredClient describes the client of a request that one node forwards to another.
struct ReferredClient {
  std::string actor{};  // The client's name, as the history records it.
  // The client's rights, in a form that only the front ends read. A referral by kRefer (0.4.0) leaves them empty.
  std::string caller{};
  // Only a signed ticket sets this partition. Such a ticket is valid only if the request names the
  // partition and the node serves it.
  PartitionId signed_for{};
};

// Preference decides which of several replicas that are equally near and sound gets a request.
enum class Preference : std::uint8_t {
  kLeader,  // The leader gets it, because a write takes one round trip less there.
  kAny,     // A random replica gets it, so that all replicas serve reads.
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
  // Signs a ticket for the node that Refer() would ask first. Returns nullopt if this node has no
  // key from that node.
  virtual std::optional<Referral> ReferAtOnce(const ReferredClient& client,
                                              Preference preference) const = 0;
  // Refers later requests with Preference::kLeader to `leader`. Does nothing if `leader` is 0.
  virtual void NoteLeader(NodeId leader) const = 0;
  // Returns whether this node hears from `node`. A node counts as lost after a short silence, and
  // also while its disk hangs.
  virtual bool IsAlive(NodeId node) const = 0;
};

// Returns the NoLocalReplica detail of `error`, or null if the error has another reason.
const NoLocalReplica* NoLocalReplicaOf(const Error& error);

// Redeems a ticket on the node that issued it, and returns the client. A ticket works once. Returns
// nullopt if the ticket is not valid, if it has expired at `now` (env::Clock::Monotonic()), or if
// the repository was closed meanwhile.
std::optional<ReferredClient> RedeemTicket(Repository& repository, std::string_view ticket,
                                           std::chrono::nanoseconds now);

}  // namespace quorate::cluster
