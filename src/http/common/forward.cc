#include "http/common/forward.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "cluster/common/no_local_replica.h"
#include "http/common/forwarded_caller.h"
#include "http/common/relay.h"
#include "net/side_tasks.h"
#include "service/forwarder.h"
#include "service/push/transaction_name.h"
#include "service/retry_policy.h"

namespace quorate::http {
namespace {

constexpr std::chrono::seconds kConnectTimeout(2);
constexpr std::string_view kIdHeader = "Quorate-Forwarded-Id";
constexpr std::string_view kAgainHeader = "Quorate-Forwarded-Again";  // After an unknown outcome.
constexpr std::string_view kLeaderHeader = "Quorate-Forwarded-To-Leader";
// After so many ticks without a sign of life, the other node is given up.
constexpr std::chrono::seconds kWatchTick(1);
constexpr int kMissedMax = 5;

void Count(const service::Services& services, const std::string& outcome) {
  services.deps.metrics
      .GetCounter("quorate_http_forwarded_total", "Requests passed on to other nodes, by outcome",
                  {{"outcome", outcome}})
      .Add();
}

bool OnlyReads(Exchange& exchange) {
  return exchange.head().method() == "GET" || exchange.notes().service == "git-upload-pack" ||
         exchange.notes().service == "lfs batch" || exchange.notes().service == "lfs verify";
}

bool HasTransactionId(Exchange& exchange, bool is_write) {
  return is_write || exchange.notes().service == "git-receive-pack";
}

service::Effect EffectOfRequest(Exchange& exchange, bool is_write) {
  return OnlyReads(exchange)                    ? service::Effect::kReads
         : HasTransactionId(exchange, is_write) ? service::Effect::kWritesOnce
                                                : service::Effect::kWrites;
}

// One request on its way to a node that answers it.
class Forwarding final : public service::Forwarder {
 public:
  Forwarding(const service::Services& services, Exchange& exchange,
             const service::RequestContext& context, const cluster::NoLocalReplica& elsewhere,
             bool is_write)
      : Forwarder(elsewhere, {.actor = context.actor, .caller = FormatCaller(context.caller)},
                  EffectOfRequest(exchange, is_write), services.deps.logger),
        services_(services),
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
  Awaitable<Status> RunWatched(Relay& relay, NodeId node, std::vector<Header> headers);
  bool CanResend() const override;

  const service::Services& services_;
  Exchange& exchange_;
  const bool is_write_;
  bool to_leader_ = false;

  std::vector<Header> added_;
  std::string id_;  // Of the push, for all attempts.
};

Awaitable<Status> Forwarding::SendTo(cluster::Referral referral) {
  Relay relay(exchange_, co_await asio::this_coro::executor);
  Status connected =
      co_await relay.Connect(std::move(referral.http_address), std::move(referral.certificate),
                             services_.deps.node.meta().pace().ExtendCall(kConnectTimeout));
  if (!connected) {
    Count(services_, "not_connected");
    co_return connected;
  }
  NoteBegun();
  exchange_.notes().by = fmt::format("node {}", referral.node.value);
  if (id_.empty()) {
    id_ = services_.deps.node.meta().NewTransactionId().ToHex();
  }
  std::vector<Header> headers = {{std::string(kForwardedHeader), std::move(referral.ticket)},
                                 {std::string(kIdHeader), id_},
                                 {std::string(kCallerHeader), client().caller}};
  headers.emplace_back(kOriginHeader, HexEncode(exchange_.client().origin().caller));
  headers.insert(headers.end(), added_.begin(), added_.end());
  if (policy().may_be_committed()) {
    headers.emplace_back(kAgainHeader, "1");
  }
  if (to_leader_) {
    headers.emplace_back(kLeaderHeader, "1");
    relay.RequireInAnswer(kTransactionHeader);  // A node of an earlier release has no such route.
  }
  Status answered = co_await RunWatched(relay, referral.node, std::move(headers));
  const bool started = exchange_.response().started();
  Count(services_, answered ? "answered" : started ? "cut" : "not_answered");
  co_return answered;
}

// A host that lost its power does not end its connections.
Awaitable<Status> Forwarding::RunWatched(Relay& relay, NodeId node, std::vector<Header> headers) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  net::SideTasks watch(executor);
  asio::steady_timer tick(executor);
  bool ended = false;
  watch.Start([this, &relay, node, &tick, &ended]() -> Awaitable<void> {
    int missed = 0;
    while (!ended && missed < kMissedMax) {
      error_code ignored;  // The end of the answer cancels the timer.
      tick.expires_after(kWatchTick);
      co_await tick.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
      const bool serves = elsewhere().IsAlive(node);
      const bool is_heard = serves || services_.deps.node.NextHop(node) == node;
      if (!serves && is_heard && CanResend()) {
        break;  // Its disk hangs. A request that cannot be repeated waits, because the disk may return.
      }
      missed = is_heard ? 0 : missed + 1;
    }
    if (!ended) {
      relay.Abandon();
    }
  });
  Status answered = co_await relay.Run(std::move(headers));
  ended = true;
  tick.cancel();
  co_await watch.Join();
  co_return answered;
}

bool Forwarding::CanResend() const {
  return !exchange_.response().started() &&
         (!begun() || ((OnlyReads(exchange_) || is_write_) && exchange_.body().is_kept_whole()));
}

}  // namespace

bool MayBeCommitted(const Exchange& exchange) {
  return !exchange.head().Find(kAgainHeader).empty();
}

bool IsPassedToLeader(const Exchange& exchange) {
  return !exchange.head().Find(kLeaderHeader).empty();
}

Awaitable<bool> ForwardToLeader(const service::Services& services, Exchange& exchange,
                                service::RequestContext& context,
                                const cluster::NoLocalReplica& leader, const std::string& body) {
  Forwarding forwarding(services, exchange, context, leader, /*is_write=*/true);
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

Awaitable<Status> Forward(const service::Services& services, Exchange& exchange,
                          const service::RequestContext& context, const Error& elsewhere,
                          SendFailure send_failure, bool is_write) {
  return ForwardWith({}, services, exchange, context, elsewhere, send_failure, is_write);
}

Awaitable<bool> ForwardIfReferred(const service::Services& services, Exchange& exchange,
                                  const service::RequestContext& context, const Status& disks,
                                  SendFailure send_failure) {
  if (disks) {
    co_return false;
  }
  const Status answered =
      co_await Forward(services, exchange, context, disks.error(), send_failure);
  co_return answered.has_value();
}

Awaitable<Status> ForwardWith(std::vector<Header> headers, const service::Services& services,
                              Exchange& exchange, const service::RequestContext& context,
                              const Error& elsewhere, SendFailure send_failure, bool is_write) {
  if (!exchange.head().Find(kForwardedHeader).empty()) {
    co_return elsewhere;
  }
  Forwarding forwarding(services, exchange, context, *cluster::NoLocalReplicaOf(elsewhere),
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
