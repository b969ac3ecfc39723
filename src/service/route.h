// Decides which node serves a request, whatever its protocol (docs/decisions/0061).
#pragma once

#include <chrono>
#include <stop_token>
#include <string>

#include "base/result.h"
#include "cluster/membership.h"
#include "cluster/node.h"
#include "cluster/repository_manager.h"
#include "net/asio.h"
#include "service/request_context.h"
#include "service/retry_policy.h"
#include "service/services.h"

namespace quorate::service {

// A protocol's side of ServeAtReplica(). Belongs to the strand of its request.
class ReplicaRequest {
 public:
  virtual ~ReplicaRequest() = default;

  // FindRepository(), with the protocol's rules for names. Null: the request needs no replica here.
  virtual Awaitable<Result<RepositoryHandle>> Find() = 0;
  // These two answer the request, or return an error that they have not sent.
  virtual Awaitable<Status> ServeHere(RepositoryHandle repository) = 0;
  // `elsewhere` has a cluster::NoLocalReplica. A request that another node has passed on returns to that node.
  virtual Awaitable<Status> PassOn(Error elsewhere) = 0;
  // Prepares another attempt. False: the request is not kept, or its answer has begun.
  virtual bool Rewind() = 0;
  // A long poll mostly waits, and can be rewound at any time. So it need not hold its replica.
  virtual bool IsLongPoll() const { return false; }
};

// Serves the request at this node's replica of `name`, or passes it on. It looks again if the replica leaves, closes or
// begins to lag meanwhile. A read also goes to another node if this one cannot apply its log.
// The handle that ServeHere() gets holds the replica (cluster::HoldReplica()), because Rewind() may become impossible.
// Returns the error that the client must hear. The references outlive the call.
Awaitable<Status> ServeAtReplica(cluster::Node& node, const RequestContext& context,
                                 const std::string& name, Effect effect, ReplicaRequest& request);

// Adds a cluster::NoLocalReplica to the failure of a read, if another replica of `partition` may serve it.
// ServeAtReplica() does that for repositories. For the catalog, `name` is empty.
Error ReferFailedRead(cluster::Node& node, txn::TransactionManager& partition,
                      const std::string& name, Error failure);

// Whether a write has done nothing, and ServeAtReplica() would try it elsewhere. `closing` is that of its repository.
bool HasLostReplica(cluster::RepositoryManager& repositories, const std::string& name,
                    const std::stop_token& closing, const Error& failure);

// A removed node hears no other one. For so long, the requests that it has passed on can still end well.
inline constexpr std::chrono::minutes kRelayAfterRemovalMax(10);

struct RequestNeeds {
  std::string replica_of{};  // A repository. Empty: the request needs no replica.
  bool may_create = false;   // A repository.
  bool may_prune = false;
  bool node_stops = false;  // The request must not delay that stop.
};

// For a client that keeps its connection, and cannot choose another node.
// Fails if a disk hangs or lacks the space, or if the node stops or is cut off. The error has a cluster::NoLocalReplica if
// other nodes can be asked. FindRepository() may still refer a request that has passed. Any thread; cheap.
Status CheckServesHere(const cluster::Membership& membership, const RequestNeeds& needs);

}  // namespace quorate::service
