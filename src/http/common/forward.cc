#include "http/common/forward.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "cluster/common/no_local_replica.h"
#include "http/common/forwarded_caller.h"
#include "http/common/relay.h"
#include "net/hop.h"
#include "net/side_tasks.h"
#include "service/push/transaction_name.h"

namespace quorate::http {
namespace {

constexpr std::chrono::seconds kConnectPatience(2);
constexpr std::string_view kIdHeader = "Quorate-Forwarded-Id";
constexpr std::string_view kAgainHeader = "Quorate-Forwarded-Again";  // After an unknown outcome.
// After so many ticks without a sign of life, the other node is given up.
constexpr std::chrono::seconds kWatchTick(1);
constexpr int kMissedMax = 5;

void Count(const service::Services& services, const std::string& outcome) {
  services.deps.metrics
      .GetCounter("quorate_http_forwarded_total", "Requests passed on to other nodes, by outcome",
                  {{"outcome", outcome}})
      .Add();
}

// One request on its way to a node that answers it.
class Forwarding {
 public:
  Forwarding(const service::Services& services, Exchange& exchange,
             const service::RequestContext& context, const cluster::NoLocalReplica& elsewhere)
      : services_(services),
        exchange_(exchange),
        elsewhere_(elsewhere),
        client_{.actor = context.actor, .caller = FormatCaller(context.caller)} {}

  // Tries one node after the other.
  Awaitable<Status> Run();
  // A node has got the request, or a part of it.
  bool begun() const { return begun_; }
  // Of the push, as the client can ask for it. Empty for other requests.
  std::string transaction() const {
    const std::string_view own = exchange_.head().Find(kTransactionHeader);
    return exchange_.notes().service != "git-receive-pack" ? std::string()
           : own.empty()                                   ? id_
                                                           : std::string(own);
  }

 private:
  Awaitable<Result<cluster::Referral>> Refer();
  Awaitable<Status> SendTo(cluster::Referral referral);
  Awaitable<Status> RunWatched(Relay& relay, NodeId node, std::vector<Header> headers);
  bool MayRepeat(const Error& error) const;
  bool OnlyReads() const;

  const service::Services& services_;
  Exchange& exchange_;
  const cluster::NoLocalReplica& elsewhere_;
  const cluster::ReferredClient client_;

  KeptBody kept_;
  std::vector<NodeId> failed_;
  std::string id_;  // Of the push, for all attempts.
  bool begun_ = false;
  bool unknown_ = false;  // A node that was lost may have committed it.
};

Awaitable<Status> Forwarding::Run() {
  Status last = Ok();
  for (;;) {
    Result<cluster::Referral> referral = co_await Refer();
    if (!referral) {
      co_return begun_ ? last : Status(std::move(referral).error());
    }
    const NodeId node = referral->node;
    Status answered = co_await SendTo(std::move(*referral));
    if (answered) {
      co_return answered;
    }
    // A later attempt that did nothing says nothing about an earlier one.
    if (last || last.error().code() != Code::kOutcomeUnknown) {
      last = answered;
      unknown_ = answered.error().code() == Code::kOutcomeUnknown;
    }
    if (!MayRepeat(answered.error())) {
      co_return last;
    }
    services_.deps.logger.Warn("request not answered by another node",
                               {{"node", node.value}, {"reason", answered.error().message()}});
    failed_.push_back(node);
  }
}

Awaitable<Result<cluster::Referral>> Forwarding::Refer() {
  auto start = [this](Callback<Result<cluster::Referral>> done) {
    elsewhere_.Refer(client_, failed_, std::move(done));
  };
  co_return co_await net::AwaitCallback<Result<cluster::Referral>>(std::move(start));
}

Awaitable<Status> Forwarding::SendTo(cluster::Referral referral) {
  Relay relay(exchange_, kept_, co_await asio::this_coro::executor);
  Status connected = co_await relay.Connect(std::move(referral.http_address),
                                            std::move(referral.certificate), kConnectPatience);
  if (!connected) {
    Count(services_, "not_connected");
    co_return connected;
  }
  begun_ = true;
  exchange_.notes().by = fmt::format("node {}", referral.node.value);
  if (id_.empty()) {
    id_ = services_.deps.node.meta().NewTransactionId().ToHex();
  }
  std::vector<Header> headers = {{std::string(kForwardedHeader), std::move(referral.ticket)},
                                 {std::string(kIdHeader), id_},
                                 {std::string(kCallerHeader), client_.caller}};
  if (unknown_) {
    headers.emplace_back(kAgainHeader, "1");
  }
  Status answered = co_await RunWatched(relay, referral.node, std::move(headers));
  const bool started = exchange_.response().started();
  Count(services_, answered ? "answered" : started ? "cut" : "not_answered");
  if (!answered && answered.error().code() == Code::kOutcomeUnknown && OnlyReads()) {
    answered = Error(Code::kUnavailable, answered.error().message());
  }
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
      missed = elsewhere_.IsAlive(node) ? 0 : missed + 1;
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

bool Forwarding::MayRepeat(const Error& error) const {
  if (exchange_.response().started() ||
      (error.code() != Code::kUnavailable && error.code() != Code::kOutcomeUnknown)) {
    return false;
  }
  const bool once = OnlyReads() || exchange_.notes().service == "git-receive-pack";
  return !begun_ || (once && kept_.whole());
}

bool Forwarding::OnlyReads() const {
  return exchange_.head().method() == "GET" || exchange_.notes().service == "git-upload-pack";
}

}  // namespace

bool MayBeCommitted(const Exchange& exchange) {
  return !exchange.head().Find(kAgainHeader).empty();
}

std::optional<std::string> ForwardedId(const Exchange& exchange) {
  Result<std::string> id = service::ParseTransactionId(exchange.head().Find(kIdHeader));
  return id ? std::optional(*std::move(id)) : std::nullopt;
}

Awaitable<Status> Forward(const service::Services& services, Exchange& exchange,
                          const service::RequestContext& context, const Error& elsewhere,
                          SendFailure send_failure) {
  if (!exchange.head().Find(kForwardedHeader).empty()) {
    co_return elsewhere;
  }
  Forwarding forwarding(services, exchange, context, *cluster::NoLocalReplicaOf(elsewhere));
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
