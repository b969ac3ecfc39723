// ReplicaLocator finds nodes for requests that this node cannot serve: it has no replica that keeps up, or a disk hangs
// or is full. An empty name stands for a request that needs no replica.
//
//   this node    Wrap()     gives the error "no replica here" its detail, a NoLocalReplica
//                Ask()      asks other nodes in turn, those first that probably have a replica, and of these the sound and near ones
//   other node   Answer()   opens its replica, and answers with its address for HTTP, a ticket and a key
//   this node    Sign()     makes the next tickets with that key, and asks no node
//
// Safe from any thread. No call blocks.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/signed_tickets.h"
#include "cluster/common/tickets.h"
#include "cluster/disk/disk_guard.h"
#include "cluster/disk/disk_stall_detector.h"
#include "cluster/liveness/peer_table.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/descriptors.h"
#include "cluster/meta/node_table.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "env/clock.h"
#include "env/random.h"
#include "peer/links.h"

namespace quorate::cluster {

class ReplicaLocator {
 public:
  // The referenced objects must outlive the ReplicaLocator.
  struct Deps {
    env::Random& random;
    const env::Clock& clock;
    const DiskGuard& guard;
    const DiskStallDetector& disk_stalls;
    const Catalog& catalog;
    const Descriptors& descriptors;
    const NodeTable& nodes;
    const PeerTable& peers;
    txn::TransactionManager& meta;
    Repositories& repositories;
    LaggingReplicas& lagging;
    peer::Links& links;
    // Returns where this node accepts requests. The result has no address while the node does not
    // listen.
    std::function<Referral()> self;
    bool is_read_replica = false;
  };

  explicit ReplicaLocator(Deps deps) : deps_(std::move(deps)) {}

  ReplicaLocator(const ReplicaLocator&) = delete;
  ReplicaLocator& operator=(const ReplicaLocator&) = delete;

  // Returns a callback that calls `done`. It adds a NoLocalReplica to the error if only other nodes
  // have a replica that serves.
  FindDone Wrap(const std::string& name, FindDone done);
  // Returns the result of DiskStallDetector::Check() if another node has better disks, and Ok
  // otherwise.
  Status CheckStall() const;
  // Implements Membership::CheckMayLead().
  Status CheckMayLead(const std::string& name);
  // These three functions implement Membership::ReferElsewhere(), Membership::CheckDisksServe() and
  // Membership::RedeemTicket().
  Error Elsewhere(Error reason, const std::string& name, NodeId first = {});
  Status CheckDisks(bool creates, const std::string& name);
  std::optional<ReferredClient> Redeem(std::string_view ticket);
  // Refers requests about a repository to one node. Returns null if they would fail there.
  std::unique_ptr<const NoLocalReplica> OnlyAt(std::string name, NodeId node);
  struct Wish {
    NodeId only{};   // If `only` is not 0, no other node is asked.
    NodeId first{};  // The node to ask first for a request without a name.
    Preference preference = Preference::kLeader;
  };
  // Implements NoLocalReplica::Refer().
  void Ask(const std::string& name, const ReferredClient& client, const std::vector<NodeId>& failed,
           const Wish& wish, Callback<Result<Referral>> done);
  // Sign() implements NoLocalReplica::ReferAtOnce(), and Prefer() implements NoteLeader().
  std::optional<Referral> Sign(const std::string& name, const ReferredClient& client,
                               const Wish& wish);
  void Prefer(const std::string& name, NodeId node);
  // Implements NoLocalReplica::IsAlive(). A node whose disk hangs counts as lost, unless this
  // node's disk stalls too.
  bool IsAlive(NodeId node) const;

  // Stops asking other nodes. Must be called before the links stop.
  void Stop() { stopping_ = true; }

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc);

 private:
  void Answer(const Call& call, Callback<Result<std::string>> answer);
  struct Asking {
    std::string name;
    std::string request;
    std::deque<NodeId> nodes;  // The nodes that are still to be asked.
    Callback<Result<Referral>> done;
  };

  std::deque<NodeId> NodesFor(const std::string& name, const std::vector<NodeId>& failed,
                              const Wish& wish) const;
  void AskNext(const std::shared_ptr<Asking>& asking);
  std::optional<Referral> TakeAnswer(const Asking& asking, NodeId node,
                                     const Result<std::string>& answer);
  void Find(const std::string& name, FindDone done);
  Result<Referral> Admit(Repository& repository, ReferredClient client);
  Result<Referral> Issue(Tickets& tickets, ReferredClient client);
  Result<std::string> EncodeAnswer(std::string_view method, NodeId to,
                                   const Result<Referral>& referral, NodeId leader);

  const Deps deps_;
  Tickets tickets_;  // The tickets for requests that need no replica.
  SignedTickets signed_tickets_;
  std::atomic<bool> stopping_{false};

  // Holds the contents of a node's last answer.
  struct Known {
    Referral referral;
    TicketSigner signer;
  };

  mutable Mutex mutex_;  // Guards the members below.
  std::map<NodeId, Known> known_ QUORATE_GUARDED_BY(mutex_);
  // Maps each repository to its last known leader, or else to the last node that had a replica.
  std::map<std::string, NodeId> preferred_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
