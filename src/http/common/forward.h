// Passes requests that this node cannot serve on to a node that can.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/common/no_local_replica.h"
#include "http/common/frontend.h"
#include "http/transport/exchange.h"
#include "http/transport/response_writer.h"
#include "service/request_context.h"
#include "service/retry_policy.h"

namespace quorate::http {

// SendError() or SendJsonError().
using SendFailure = Awaitable<void> (*)(Exchange& exchange, const Error& error);

// Answers the request through another node. `elsewhere` is the error of FindRepository().
//
// If a node is lost before it answers, short requests are sent to the next one: those that only read,
// LFS uploads, and pushes and JSON writes (`is_write`), whose transaction id keeps them from being committed twice.
//
// After an error nothing was done, the body is unread and nothing was answered. `send_failure` answers
// if something fails later.
//
// The other node may trust `headers`, because no client can send a request with a ticket.
//
// REQUIRES: cluster::NoLocalReplicaOf() finds something, and RequestBody::is_kept().
Awaitable<Status> Forward(std::vector<Header> headers, const Frontend& frontend, Exchange& exchange,
                          const service::RequestContext& context, const Error& elsewhere,
                          SendFailure send_failure, bool is_write);
service::Effect EffectOfRequest(Exchange& exchange, bool is_write);

// Passes a JSON write from this replica to the leader. `body` is all of its body. Returns false if the client still waits
// for an answer, and then updates `context.may_be_committed`. REQUIRES: `context` has a forwarded transaction.
Awaitable<bool> ForwardToLeader(const Frontend& frontend, Exchange& exchange,
                                service::RequestContext& context,
                                const cluster::NoLocalReplica& leader, const std::string& body);
// Whether another node has sent the request that way.
bool IsPassedToLeader(const Exchange& exchange);

// Names the transaction of a push, in its request and its answer.
inline constexpr std::string_view kTransactionHeader = "Quorate-Transaction";

// Marks a request that was passed on. Its value is a ticket (cluster/common/tickets.h), for Identify().
inline constexpr std::string_view kForwardedHeader = "Quorate-Forwarded";

// Every answer to a forwarded request has this header, because a node of 0.4.0 rejects some answers without it.
inline constexpr std::string_view kUnderstoodHeader = "Quorate-Understood";

// In the interim answer that accepts a signed ticket. Its value is the node that leads the group, or 0.
inline constexpr std::string_view kAcceptedHeader = "Quorate-Leader";

// Returns the transaction id that another node gave to a push, unless the client names one.
std::optional<std::string> ForwardedId(const Exchange& exchange);

// In the refusal of a node whose replica does not serve: nothing was done, and another node may take the request. Its
// value is 1, or the reason with percent escapes.
inline constexpr std::string_view kMovedHeader = "Quorate-Moved";

// Whether another node may have committed the push before it was lost. Then no failure here means that
// nothing was done.
bool MayBeCommitted(const Exchange& exchange);

}  // namespace quorate::http
