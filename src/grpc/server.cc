#include "grpc/server.h"

#include <absl/container/flat_hash_set.h>
#include <openssl/ssl.h>

#include <boost/asio/ssl/context.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "base/mutex.h"
#include "net/side_tasks.h"

namespace quorate::grpc {
namespace {

// Go's clients offer no protocol, and those of gRPC's C core insist on "h2".
int SelectHttp2(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* size,
                const unsigned char* offered, unsigned offered_size, void* /*argument*/) {
  for (unsigned at = 0; at + 2 < offered_size; at += offered[at] + 1U) {
    if (offered[at] == 2 && offered[at + 1] == 'h' && offered[at + 2] == '2') {
      *chosen = offered + at + 1;
      *size = 2;
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_NOACK;
}

// What all connections share.
class Shared {
 public:
  Shared(ServerOptions options, const net::ListenerDeps& deps, Handler handler)
      : options(std::move(options)), deps(deps), handler(std::move(handler)) {}

  // A context is changed once, before any connection uses it.
  peer::TlsContext Tls() {
    const MutexLock lock(mutex_);
    if (peer::TlsContext context = options.tls(); context != prepared_) {
      SSL_CTX_set_alpn_select_cb(context->native_handle(), SelectHttp2, nullptr);
      prepared_ = std::move(context);
    }
    return prepared_;
  }

  const ServerOptions options;
  const net::ListenerDeps deps;
  const Handler handler;

 private:
  Mutex mutex_;
  peer::TlsContext prepared_ QUORATE_GUARDED_BY(mutex_);
};

class ServerConnection final : public net::Connection,
                               public std::enable_shared_from_this<ServerConnection> {
 public:
  ServerConnection(std::shared_ptr<Shared> shared, net::Stream stream, net::Peer peer)
      : shared_(std::move(shared)),
        peer_(std::move(peer)),
        executor_(stream.get_executor()),
        link_(std::make_shared<Link>(
            std::move(stream),
            [this](const std::shared_ptr<Http2Stream>& request) { Begin(request); })) {}

  asio::any_io_executor executor() override { return executor_; }
  net::Client& client() override { return client_; }
  Awaitable<void> Run() override;
  // A client of gRPC tries another address when its connection closes.
  Awaitable<void> Refuse() override {
    link_->Close();
    co_return;
  }
  void Drain() override {
    asio::post(executor_, [self = shared_from_this()] {
      if (!std::exchange(self->draining_, true)) {
        self->link_->http2().AnnounceGoAway();
        self->link_->Flush();
        self->has_calls_.Notify();
      }
    });
  }
  void Abort() override {
    asio::post(executor_, [self = shared_from_this()] { self->link_->Close(); });
  }

 private:
  Awaitable<bool> Handshake();
  void Begin(const std::shared_ptr<Http2Stream>& request);
  Awaitable<void> Answer(std::shared_ptr<Call> call);
  Awaitable<void> WatchTime();

  const std::shared_ptr<Shared> shared_;
  const net::Peer peer_;
  const asio::any_io_executor executor_;
  const env::Clock& clock_ = shared_->deps.clock;
  const std::shared_ptr<Link> link_;
  net::Client client_{[this] { Abort(); }};
  ClientPool others_{executor_, clock_};
  net::SideTasks tasks_{executor_};
  absl::flat_hash_set<Call*> calls_;
  net::Signal has_calls_;
  asio::steady_timer tick_{executor_};
  bool draining_ = false;
};

Awaitable<bool> ServerConnection::Handshake() {
  if (!shared_->options.tls || !peer_.account.empty()) {
    co_return true;
  }
  link_->stream().expires_after(shared_->options.handshake_max);
  const error_code failed = co_await link_->stream().Accept(shared_->Tls());
  co_return !failed;
}

Awaitable<void> ServerConnection::Run() {
  if (!shared_->options.admits()) {
    co_return co_await Refuse();
  }
  tasks_.Start([this] { return WatchTime(); });
  const bool accepted = co_await Handshake();
  if (accepted) {
    const Status ended = co_await link_->Run();
    if (!ended) {
      shared_->deps.logger.Info("gRPC connection refused",
                                {{"peer", peer_.name}, {"reason", ended.error().message()}});
    }
  }
  link_->Close();
  has_calls_.Notify();
  tick_.cancel();
  co_await tasks_.Join();
  co_await others_.Close();
}

// Runs within nghttp2, which must not be entered again.
void ServerConnection::Begin(const std::shared_ptr<Http2Stream>& request) {
  auto call = std::make_shared<Call>(link_, request, shared_->options.limits, clock_);
  calls_.insert(call.get());
  has_calls_.Notify();
  tasks_.Start([this, call = std::move(call)]() mutable { return Answer(std::move(call)); });
}

Awaitable<void> ServerConnection::Answer(std::shared_ptr<Call> call) {
  co_await asio::post(executor_, asio::use_awaitable);
  const Metadata& headers = call->headers();
  CallStatus status{StatusCode::kInternal, "this port serves gRPC only"};
  if (FindValue(headers, ":method") == "POST" &&
      FindValue(headers, "content-type").starts_with("application/grpc") && !call->failure()) {
    const ServerCall served{
        .call = *call, .method = FindValue(headers, ":path"), .peer = peer_, .others = others_};
    status = co_await shared_->handler(served);
  }
  call->Finish(status);
  calls_.erase(call.get());
}

// One timer for all calls, because most end long before their deadline.
Awaitable<void> ServerConnection::WatchTime() {
  constexpr std::chrono::milliseconds kTick(100);
  constexpr int kIdleTicksMax = 10;   // For the last answers of a connection that drains.
  constexpr int kNoticeTicksMax = 8;  // For a client that answers no ping.
  int notice_ticks = 0;
  for (int idle_ticks = 0; !link_->is_closed();) {
    if (calls_.empty() && !draining_) {
      const net::Client::Wait idle(client_, net::Client::Side::kSends,
                                   clock_.Monotonic() + shared_->options.limits.timeout);
      co_await has_calls_.Wait();
      if (link_->is_closed()) {
        break;
      }
    }
    error_code ignored;  // The end of the connection cancels the timer.
    tick_.expires_after(kTick);
    co_await tick_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    for (Call* const call : calls_) {
      call->CheckTime();
    }
    if (draining_ && ++notice_ticks == kNoticeTicksMax) {
      link_->http2().GoAway();
      link_->Flush();
    }
    idle_ticks = calls_.empty() && draining_ ? idle_ticks + 1 : 0;
    if (idle_ticks > kIdleTicksMax) {
      link_->Close();
    }
  }
}

}  // namespace

Result<std::unique_ptr<net::Listener>> Listen(ServerOptions options, const net::ListenerDeps& deps,
                                              Handler handler) {
  net::ListenerOptions listener = options.listener;
  auto shared = std::make_shared<Shared>(std::move(options), deps, std::move(handler));
  return net::Listener::Start(
      std::move(listener), deps, [shared](net::Stream stream, net::Peer peer) {
        return std::make_shared<ServerConnection>(shared, std::move(stream), std::move(peer));
      });
}

}  // namespace quorate::grpc
