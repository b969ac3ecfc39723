#include "http/common/forward.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "cluster/common/no_local_replica.h"
#include "http/common/forwarded_caller.h"
#include "http/common/kept_connections.h"
#include "http/common/relay.h"
#include "net/side_tasks.h"
#include "service/forwarder.h"
#include "service/push/transaction_name.h"
#include "service/retry_policy.h"
#include "service/route.h"

namespace quorate::http {
namespace {

constexpr std::chrono::seconds kConnectTimeout(2);
constexpr std::string_view kIdHeader = "Quorate-Forwarded-Id";
constexpr std::string_view kAgainHeader = "Quorate-Forwarded-Again";  // After an unknown outcome.
constexpr std::string_view kLeaderHeader = "Quorate-Forwarded-To-Leader";
// After so many ticks without a sign of life, the other node is given up.
constexpr std::chrono::seconds kWatchTick(1);
constexpr int kMissedMax = 5;
// The other node may have to open its replica before it accepts a signed ticket.
constexpr std::chrono::seconds kAcceptanceTimeout(5);
constexpr std::chrono::milliseconds kAcceptanceTick(100);

void Count(const service::Services& services, const std::string& outcome) {
  services.deps.metrics
      .GetCounter("quorate_http_forwarded_total", "Requests passed on to other nodes, by outcome",
                  {{"outcome", outcome}})
      .Add();
}

bool OnlyReads(Exchange& exchange) {
  const std::string_view service = exchange.notes().service;
  return exchange.head().method() == "GET" || service == "git-upload-pack" ||
         service == "git-upload-archive" || service == "lfs batch" || service == "lfs verify" ||
         (service == "api" && exchange.head().target().ends_with(".git/purge/check"));
}

bool HasTransactionId(Exchange& exchange, bool is_write) {
  return is_write || exchange.notes().service == "git-receive-pack";
}

std::string ServerOf(const cluster::Referral& referral) {
  return referral.http_address + "#" + referral.certificate;
}

// One request on its way to a node that answers it.
class Forwarding final : public service::Forwarder {
 public:
  Forwarding(const Frontend& frontend, Exchange& exchange, const service::RequestContext& context,
             const cluster::NoLocalReplica& elsewhere, bool is_write)
      : Forwarder(elsewhere, {.actor = context.actor, .caller = FormatCaller(context.caller)},
                  EffectOfRequest(exchange, is_write), frontend.services.deps.logger),
        services_(frontend.services),
        connections_(frontend.kept_connections),
        exchange_(exchange),
        is_write_(HasTransactionId(exchange, is_write)) {}

  // This node has read the body, and could do the work itself.
  void FromReplica(const service::RequestContext& context, const std::string& body) {
    exchange_.body().Restore(body);
    id_ = HexEncode(*context.forwarded_transaction);
    if (context.may_be_committed) {
      policy().NoteFailure(Code::kOutcomeUnknown);
    }
    to_leader_ = true;
  }
  void AddHeaders(std::vector<Header> headers) { added_ = std::move(headers); }

  // Of the write, as the client can ask for it. Empty for other requests.
  std::string transaction() const {
    const std::string_view own = exchange_.head().Find(kTransactionHeader);
    return !is_write_ ? std::string() : own.empty() ? id_ : std::string(own);
  }

 private:
  Awaitable<Status> SendTo(cluster::Referral referral) override;
  Awaitable<Status> Connect(Relay& relay, const cluster::Referral& referral);
  std::vector<Header> HeadersFor(const cluster::Referral& referral);
  void EndUnaccepted(const cluster::Referral& referral, Code failure);
  Awaitable<Status> RunWatched(Relay& relay, NodeId node, std::vector<Header> headers);
  struct Watch {
    asio::steady_timer tick;
    bool ended = false;
  };
  Awaitable<void> WatchAcceptance(const Relay& relay, NodeId node, Watch& watch);
  Awaitable<void> WatchLife(NodeId node, Watch& watch);
  bool IsRepeatable() const;
  bool CanResend() const override;

  const service::Services& services_;
  KeptConnections& connections_;
  Exchange& exchange_;
  const bool is_write_;
  bool to_leader_ = false;

  std::vector<Header> added_;
  const bool is_unconfirmed_ =
      !services_.deps.node.access().CheckCurrent() &&
      services_.deps.node.membership().FindStaleAge(services_.deps.node.meta());
  std::string id_;  // Of the push, for all attempts.
};

Awaitable<Status> Forwarding::SendTo(cluster::Referral referral) {
  Relay relay(exchange_, co_await asio::this_coro::executor);
  Status connected = co_await Connect(relay, referral);
  if (!connected) {
    Count(services_, "not_connected");
    co_return connected;
  }
  if (referral.is_signed) {
    relay.ExpectAcceptance();
  }
  if (to_leader_) {
    // An answer without it is a refusal from before the write began, so this node does the work.
    relay.RequireInAnswer(kTransactionHeader);
  }
  std::vector<Header> headers = HeadersFor(referral);
  Status answered = co_await RunWatched(relay, referral.node, std::move(headers));
  if (!answered && relay.awaits_acceptance()) {
    EndUnaccepted(referral, answered.error().code());
    co_return answered;
  }
  NoteBegun();
  NoteAccepted(relay.leader());
  exchange_.notes().by = fmt::format("node {}", referral.node.value);
  if (std::optional<net::Stream> connection = relay.TakeConnection()) {
    connections_.Put(ServerOf(referral), *std::move(connection));
  }
  const bool started = exchange_.response().started();
  Count(services_, answered ? "answered" : started ? "cut" : "not_answered");
  co_return answered;
}

// Only an attempt with a signed ticket can always be repeated, so only it may risk a kept connection.
Awaitable<Status> Forwarding::Connect(Relay& relay, const cluster::Referral& referral) {
  if (auto kept = referral.is_signed ? connections_.Take(ServerOf(referral)) : std::nullopt) {
    relay.Reuse(*std::move(kept));
    co_return Ok();
  }
  services_.deps.metrics
      .GetCounter("quorate_http_forwarding_connections_total",
                  "Attempts to open a connection for forwarded requests", {})
      .Add();
  co_return co_await relay.Connect(referral.http_address, referral.certificate,
                                   services_.deps.node.meta().pace().ExtendCall(kConnectTimeout));
}

std::vector<Header> Forwarding::HeadersFor(const cluster::Referral& referral) {
  if (id_.empty()) {
    id_ = services_.deps.node.meta().NewTransactionId().ToHex();
  }
  std::vector<Header> headers = added_;
  headers.emplace_back(kForwardedHeader, referral.ticket);
  headers.emplace_back(kIdHeader, id_);
  headers.emplace_back(kOriginHeader, HexEncode(exchange_.client().origin().caller));
  if (policy().effect() == service::Effect::kWrites) {
    headers.emplace_back("Connection", "close");  // The next such request would not use it.
  }
  if (policy().may_be_committed()) {
    headers.emplace_back(kAgainHeader, "1");
  }
  if (is_unconfirmed_) {
    headers.emplace_back(kUnconfirmedHeader, "1");
  }
  if (to_leader_) {
    headers.emplace_back(kLeaderHeader, "1");
  }
  return headers;
}

// If nothing was done, the request continues as if there had been no attempt.
void Forwarding::EndUnaccepted(const cluster::Referral& referral, Code failure) {
  Count(services_, failure == Code::kCancelled ? "cut" : "not_accepted");
  if (failure != Code::kCancelled) {
    connections_.Drop(ServerOf(referral));  // The others may be broken, too.
  }
  if (policy().Outcome(failure) == Code::kUnavailable) {
    exchange_.body().Rewind();
  } else {
    NoteBegun();
  }
}

Awaitable<Status> Forwarding::RunWatched(Relay& relay, NodeId node, std::vector<Header> headers) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  net::SideTasks watching(executor);
  Watch watch{.tick = asio::steady_timer(executor)};
  watching.Start([this, &relay, node, &watch]() -> Awaitable<void> {
    co_await WatchAcceptance(relay, node, watch);
    if (!relay.awaits_acceptance()) {
      co_await WatchLife(node, watch);
    }
    if (!watch.ended) {
      relay.Abandon();
    }
  });
  Status answered = co_await relay.Run(std::move(headers));
  watch.ended = true;
  watch.tick.cancel();
  co_await watching.Join();
  co_return answered;
}

// A firewall may drop the packets of a kept connection, although the node is alive.
Awaitable<void> Forwarding::WatchAcceptance(const Relay& relay, NodeId node, Watch& watch) {
  auto ticks = services_.deps.node.meta().pace().ExtendCall(kAcceptanceTimeout) / kAcceptanceTick;
  for (; ticks > 0 && !watch.ended && relay.awaits_acceptance() && elsewhere().IsAlive(node);
       --ticks) {
    error_code ignored;  // The end of the answer cancels the timer.
    watch.tick.expires_after(kAcceptanceTick);
    co_await watch.tick.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

// A host that lost its power does not end its connections.
Awaitable<void> Forwarding::WatchLife(NodeId node, Watch& watch) {
  int missed = 0;
  int missed_max = kMissedMax;
  while (!watch.ended && missed < missed_max) {
    error_code ignored;  // The end of the answer cancels the timer.
    watch.tick.expires_after(kWatchTick);
    co_await watch.tick.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    const bool serves = elsewhere().IsAlive(node);
    const bool is_heard = serves || services_.deps.node.membership().NextHop(node) == node;
    if (!serves && is_heard && IsRepeatable()) {
      break;  // Its disk hangs. A request that cannot be repeated waits, because the disk may return.
    }
    missed = is_heard ? 0 : missed + 1;
    if (services_.deps.node.membership().FindState() == cluster::Membership::State::kRemoved) {
      missed_max = service::kRelayAfterRemovalMax / kWatchTick;
    }
  }
}

// After a node has got it.
bool Forwarding::IsRepeatable() const {
  return !exchange_.response().started() && exchange_.body().is_kept_whole() &&
         EffectOfRequest(exchange_, is_write_) != service::Effect::kWrites;
}

bool Forwarding::CanResend() const {
  return !begun() || (!exchange_.response().started() && exchange_.body().is_kept_whole());
}

}  // namespace

service::Effect EffectOfRequest(Exchange& exchange, bool is_write) {
  if (OnlyReads(exchange)) {
    return service::Effect::kReads;
  }
  return HasTransactionId(exchange, is_write) || exchange.notes().service == "lfs upload"
             ? service::Effect::kWritesOnce
             : service::Effect::kWrites;
}

bool MayBeCommitted(const Exchange& exchange) {
  return !exchange.head().Find(kAgainHeader).empty();
}

bool IsPassedToLeader(const Exchange& exchange) {
  return !exchange.head().Find(kLeaderHeader).empty();
}

Awaitable<bool> ForwardToLeader(const Frontend& frontend, Exchange& exchange,
                                service::RequestContext& context,
                                const cluster::NoLocalReplica& leader, const std::string& body) {
  Forwarding forwarding(frontend, exchange, context, leader, /*is_write=*/true);
  forwarding.FromReplica(context, body);
  const Status answered = co_await forwarding.Run();
  if (answered || exchange.response().started() || answered.error().code() == Code::kCancelled) {
    co_return true;
  }
  context.may_be_committed =
      context.may_be_committed || answered.error().code() == Code::kOutcomeUnknown;
  exchange.notes().by.clear();
  co_return false;
}

std::optional<std::string> ForwardedId(const Exchange& exchange) {
  Result<std::string> id = service::ParseTransactionId(exchange.head().Find(kIdHeader));
  return id ? std::optional(*std::move(id)) : std::nullopt;
}

Awaitable<Status> Forward(std::vector<Header> headers, const Frontend& frontend, Exchange& exchange,
                          const service::RequestContext& context, const Error& elsewhere,
                          SendFailure send_failure, bool is_write) {
  Forwarding forwarding(frontend, exchange, context, *cluster::NoLocalReplicaOf(elsewhere),
                        is_write);
  forwarding.AddHeaders(std::move(headers));
  Status answered = co_await forwarding.Run();
  if (answered || !forwarding.begun()) {
    co_return answered;
  }
  if (!exchange.response().started()) {
    exchange.response().CloseAfterwards();  // The rest of the request may not have been read.
    Error why = answered.error();
    if (const std::string id = forwarding.transaction(); !id.empty()) {
      exchange.response().AddHeader(kTransactionHeader, id);
      why = Error(why.code(), fmt::format("{}; the transaction is {}", why.message(), id));
    }
    co_await send_failure(exchange, why);
  }
  co_return Ok();
}

}  // namespace quorate::http
