#include "gitlab/relay.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/cluster_admin.h"
#include "git/object/parsed_object.h"
#include "gitlab/errors.h"
#include "net/hop.h"
#include "net/side_tasks.h"
#include "query/common/repo.h"

namespace quorate::gitlab {
namespace {

grpc::Metadata MetadataFor(const grpc::Call& call, grpc::Metadata own, const env::Clock& clock) {
  own.emplace_back(kRelayedKey, "1");
  if (call.deadline()) {
    own.emplace_back("grpc-timeout", grpc::FormatTimeout(*call.deadline() - clock.Monotonic()));
  }
  for (const auto& field : call.headers()) {
    const std::string& name = field.first;
    if (!name.starts_with(':') && !name.starts_with("grpc-") && !name.starts_with("quorate-") &&
        !name.starts_with("content-") && name != "te" && name != "authorization") {
      own.push_back(field);
    }
  }
  return own;
}

class RelayedCall {
 public:
  RelayedCall(Exchange& exchange, std::shared_ptr<grpc::Call> other,
              const asio::any_io_executor& executor)
      : exchange_(exchange), other_(std::move(other)), tasks_(executor), timer_(executor) {}

  Awaitable<RelayOutcome> Run(std::function<void()> check_alive) {
    const std::stop_callback on_cancel(exchange_.call().cancelled(),
                                       [this] { Fail(*exchange_.call().failure()); });
    tasks_.Start([this] { return PassRequests(); });
    tasks_.Start([this, &check_alive] { return Watch(check_alive); });
    co_await PassAnswers();
    ended_ = true;
    exchange_.call().InterruptRead();
    other_->Cancel(Error(Code::kCancelled, "the call has ended"));
    timer_.cancel();
    co_await tasks_.Join();
    RelayOutcome outcome{.status = failure_ ? StatusOf(*failure_) : other_->status(),
                         .was_seen = !other_->was_refused()};
    co_return outcome;
  }

 private:
  void Fail(const Error& error) {
    if (!ended_ && !failure_) {
      failure_ = error;
      other_->Cancel(error);
    }
  }

  Awaitable<void> PassRequests() {
    for (Status sent; sent && !ended_;) {
      const Result<std::optional<std::string_view>> message = co_await exchange_.Read();
      if (!message || !*message) {
        message ? other_->EndRequests() : Fail(message.error());
        break;
      }
      other_->Queue(grpc::FrameHead((*message)->size()));
      other_->Queue(**message);
      sent = co_await other_->Drain();
    }
  }

  Awaitable<void> PassAnswers() {
    for (;;) {
      const Result<std::optional<std::string>> message = co_await other_->Read();
      if (message && !*message) {
        break;
      }
      Status passed = message ? Ok() : message.error();
      if (passed) {
        passed = co_await exchange_.WriteRelayed(**message);
      }
      if (!passed) {
        Fail(passed.error());
        break;
      }
    }
  }

  // A node that has lost its power closes no connection.
  Awaitable<void> Watch(const std::function<void()>& check_alive) {
    for (error_code cancelled; !ended_;) {
      timer_.expires_after(std::chrono::milliseconds(500));
      co_await timer_.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
      if (!ended_) {
        check_alive();
      }
    }
  }

  Exchange& exchange_;
  const std::shared_ptr<grpc::Call> other_;
  net::SideTasks tasks_;
  asio::steady_timer timer_;
  bool ended_ = false;
  std::optional<Error> failure_;  // On the client's side.
};

}  // namespace

std::string Referrals::Describe(const grpc::Endpoint& endpoint) {
  return endpoint.certificate.empty() ? "tcp://" + endpoint.address
                                      : "tls://" + endpoint.address + "#" + endpoint.certificate;
}

Awaitable<Result<NodeId>> Referrals::FindReplica(const std::string& name,
                                                 const cluster::NoLocalReplica& elsewhere,
                                                 cluster::Preference preference,
                                                 const std::vector<NodeId>& failed) {
  constexpr std::size_t kKnownMax = 20'000;
  // The best replica changes when a node becomes slow or far.
  constexpr std::chrono::seconds kKnownFor(5);
  const std::pair key(name, preference);
  {
    const MutexLock lock(mutex_);
    if (const auto now = deps_.clock.Monotonic(); now >= replicas_expire_) {
      replicas_.clear();
      replicas_expire_ = now + kKnownFor;
    }
    if (const auto known = replicas_.find(key); !name.empty() && known != replicas_.end() &&
                                                elsewhere.IsAlive(known->second) &&
                                                std::ranges::count(failed, known->second) == 0) {
      co_return known->second;
    }
  }
  auto refer = [&elsewhere, preference, &failed](Callback<Result<cluster::Referral>> done) {
    elsewhere.Refer({.actor = "gitlab:"}, preference, failed, std::move(done));
  };
  const Result<cluster::Referral> referral =
      co_await net::AwaitCallback<Result<cluster::Referral>>(refer);
  if (!referral) {
    co_return referral.error();
  }
  const MutexLock lock(mutex_);
  if (replicas_.size() >= kKnownMax) {
    replicas_.clear();
  }
  co_return replicas_[key] = referral->node;
}

Awaitable<Result<grpc::Endpoint>> Referrals::FindEndpoint(NodeId node) {
  {
    const MutexLock lock(mutex_);
    if (const auto known = endpoints_.find(node); known != endpoints_.end()) {
      co_return known->second;
    }
  }
  using Described = std::optional<cluster::ProcessDescription>;
  auto ask = [this, node](Callback<Described> done) {
    deps_.node.admin().DescribeProcess(node, std::move(done));
  };
  const Described process = co_await net::AwaitCallback<Described>(ask);
  std::string_view rest = process ? std::string_view(process->gitlab_address) : "";
  if (!git::TakePrefix(rest, "tcp://") && !git::TakePrefix(rest, "tls://")) {
    co_return Error(Code::kUnavailable,
                    fmt::format("the call needs node {}, which {}", node.value,
                                process ? "has no gitlab.listen" : "does not answer"));
  }
  grpc::Endpoint endpoint{.address = std::string(TakeLine(rest, '#'))};
  endpoint.certificate = rest;
  const MutexLock lock(mutex_);
  co_return endpoints_[node] = endpoint;
}

void Referrals::Forget(const std::string& name, NodeId node) {
  const MutexLock lock(mutex_);
  replicas_.erase({name, cluster::Preference::kLeader});
  replicas_.erase({name, cluster::Preference::kAny});
  endpoints_.erase(node);
}

bool Referrals::IsAlive(NodeId node) const {
  return deps_.node.membership().NextHop(node) == node;
}

bool Referrals::IsMember(NodeId node) const {
  return std::ranges::count(deps_.node.membership().DescribeNodes(), node,
                            &cluster::NodeDescription::id) > 0;
}

Awaitable<RelayOutcome> Relay(const grpc::ServerCall& served, Exchange& exchange,
                              grpc::Endpoint endpoint, grpc::Metadata own,
                              std::function<bool()> is_alive, const service::ServiceDeps& deps) {
  constexpr std::chrono::seconds kConnectTimeout(3);
  const env::Clock& clock = deps.clock;
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  const std::shared_ptr<grpc::Call> other =
      served.others.Start(endpoint, served.method, MetadataFor(served.call, std::move(own), clock));
  RelayedCall call(exchange, other, executor);
  // A firewall may drop the packets for this port only.
  const std::chrono::nanoseconds greeted_by =
      clock.Monotonic() + deps.node.meta().pace().ExtendCall(kConnectTimeout);
  std::function<void()> check_alive = [&] {
    if (!is_alive() || (other->is_connecting() && clock.Monotonic() > greeted_by)) {
      served.others.Disconnect(endpoint);
    }
  };
  co_return co_await call.Run(std::move(check_alive));
}

}  // namespace quorate::gitlab
