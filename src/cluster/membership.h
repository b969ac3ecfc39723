// Membership reports which nodes the cluster has, whether this one can serve clients, and which others serve them instead.
//
// Safe from any thread. Nothing blocks.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/common/descriptions.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/repository.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class OtherNodes;
class StaleReads;

class Membership {
 public:
  enum class State : std::uint8_t { kStays, kLeaves, kRemoved };

  // All arguments outlive the Membership. `others` is null for a node that stands alone.
  // `stale_reads` is null if such reads are not allowed.
  Membership(NodeId self, OtherNodes* others, const StaleReads* stale_reads,
             const txn::TransactionManager& meta)
      : self_(self), others_(others), stale_reads_(stale_reads), meta_(meta) {}

  NodeId self() const { return self_; }
  State FindState() const;
  bool is_read_replica() const;
  // Describes the nodes of the cluster as this node knows them, in the order of their ids. Returns
  // an empty list if this node stands alone.
  std::vector<NodeDescription> DescribeNodes() const;
  // replicas() returns the number of voters that each repository should have. CountReplicasKept()
  // returns how many of them the cluster has nodes for. Both read only memory.
  std::size_t replicas() const;
  std::size_t CountReplicasKept() const;
  // Fails with kUnavailable if clients should use another node: for some seconds, this node has had
  // no contact with most others, or its disk has not answered. The check is cheap.
  Status CheckContact() const;
  // Checks whether a load balancer should send clients here. It fails like CheckContact(), and also
  // if this node would refuse clients for another reason.
  Status CheckReady() const;
  // Fails with kUnavailable until the node has caught up once since its start
  // (readiness/readiness.h). The message names what the node waits for.
  Status CheckCaughtUp() const;
  // Returns for how long this node has lacked a majority of the group, if it may still serve stale
  // reads. Otherwise returns nullopt. Reads only memory.
  std::optional<std::chrono::seconds> FindStaleAge(const txn::TransactionManager& group) const;
  // Announces the HOST:PORT at which clients reach this node. Other nodes report it from now on.
  void Announce(std::string http_address) const;
  // Announces the fingerprint of the certificate that this node's server presents at that address
  // (peer/tls_context.h).
  void AnnounceCertificate(std::string fingerprint) const;

  // Returns a referral to the node that leads the repository's group, and to no other. Returns null
  // if this node leads, knows no leader, or reaches the leader only on a detour.
  std::unique_ptr<const NoLocalReplica> FindOtherLeader(Repository& repository) const;
  // Returns the node through which this one reaches `node`. The result is `node` itself unless
  // their link is cut, and 0 if there is no route.
  NodeId NextHop(NodeId node) const;
  // Gives `reason` a NoLocalReplica that refers to other nodes: to those with a replica of `name`, or without a name to
  // those that can create a repository. Returns it unchanged if this node reaches no other.
  Error ReferElsewhere(Error reason, const std::string& name = {}) const;
  // Fails on a read replica, with an error from ReferElsewhere(). Creations, forks, pruning and
  // purges need a node that can lead.
  Status CheckMayLead(const std::string& name = {}) const;
  // Fails with an error from ReferElsewhere() if a disk of this node hangs, or if the request
  // `creates` a repository and a disk is full. A creation also needs CheckMayLead(). The check is
  // cheap.
  Status CheckDisksServe(bool creates, const std::string& name = {}) const;
  // Fails with an error from ReferElsewhere() if another node should create the next repository,
  // because this one has more than its share. This node can still create it. `name` may be unknown
  // yet. The check is cheap.
  Status CheckWithinShare(const std::string& name = {}) const;
  // Works like cluster::RedeemTicket(), but for a referral without a name and for a signed ticket.
  std::optional<ReferredClient> RedeemTicket(std::string_view ticket) const;

 private:
  const NodeId self_;
  OtherNodes* const others_;
  const StaleReads* const stale_reads_;
  const txn::TransactionManager& meta_;
};

}  // namespace quorate::cluster
