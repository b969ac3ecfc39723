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

  // All outlive it. `others` is null for a node that stands alone, and `stale_reads` if such reads are not allowed.
  Membership(NodeId self, OtherNodes* others, const StaleReads* stale_reads,
             const txn::TransactionManager& meta)
      : self_(self), others_(others), stale_reads_(stale_reads), meta_(meta) {}

  NodeId self() const { return self_; }
  State FindState() const;
  bool is_read_replica() const;
  // The nodes of the cluster as this one knows them, in the order of ids; none if it stands alone.
  std::vector<NodeDescription> DescribeNodes() const;
  // The voters that each repository should have, and as many of them as the cluster has nodes for. These read memory only.
  std::size_t replicas() const;
  std::size_t CountReplicasKept() const;
  // kUnavailable: clients should use another node, because this one has had no contact with most others, or no answer
  // of its disk, for some seconds. Cheap.
  Status CheckContact() const;
  // Whether a load balancer should send clients here. It also fails if they would be refused for another reason.
  Status CheckReady() const;
  // kUnavailable, with what it waits for, until the node has caught up once since its start (readiness/readiness.h).
  Status CheckCaughtUp() const;
  // For how long this node has lacked a majority of the group, if it may still serve reads. Reads memory only.
  std::optional<std::chrono::seconds> FindStaleAge(const txn::TransactionManager& group) const;
  // Clients reach this node at HOST:PORT, which other nodes report from now on.
  void Announce(std::string http_address) const;
  // This node's server shows a certificate with this fingerprint there (peer/tls_context.h).
  void AnnounceCertificate(std::string fingerprint) const;

  // Refers to the node that leads the repository's group, and to no other. Null: this node leads, knows no leader, or
  // reaches it only on a detour.
  std::unique_ptr<const NoLocalReplica> FindOtherLeader(Repository& repository) const;
  // The node through which this one reaches `node`: that node itself, unless their link is cut. 0: none.
  NodeId NextHop(NodeId node) const;
  // Gives `reason` a NoLocalReplica that refers to other nodes: to those with a replica of `name`, or without a name to
  // those that can create a repository. Returns it unchanged if this node reaches no other.
  Error ReferElsewhere(Error reason, const std::string& name = {}) const;
  // Fails with such a detail on a read replica. Creations, forks, pruning and purges need a node that can lead.
  Status CheckMayLead(const std::string& name = {}) const;
  // Fails with such a detail if another node should serve a request because of this node's disks: one hangs, or the
  // request `creates` a repository and one is full. A creation also needs CheckMayLead(). Cheap.
  Status CheckDisksServe(bool creates, const std::string& name = {}) const;
  // Fails with such a detail if another node should create the next repository, because this one has more than its share.
  // This node can still create it. `name` may be unknown yet. Cheap.
  Status CheckWithinShare(const std::string& name = {}) const;
  // Like cluster::RedeemTicket(), for a referral without a name and for a signed ticket.
  std::optional<ReferredClient> RedeemTicket(std::string_view ticket) const;

 private:
  const NodeId self_;
  OtherNodes* const others_;
  const StaleReads* const stale_reads_;
  const txn::TransactionManager& meta_;
};

}  // namespace quorate::cluster
