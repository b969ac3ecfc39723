// Connection: one TCP connection. It serves the client's requests one after another.
//
//   idle ── first byte ──► header ──► checks ──► handler ──► rest of the body dropped ──► idle ...
//
// Framing is strict, to prevent request smuggling: a proxy in front of the server must see the same
// boundaries between requests. If the length of a request can be read in two ways, the request is
// refused and the connection closed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "http/transport/exchange.h"
#include "http/transport/message_head.h"
#include "http/transport/transport.h"
#include "net/client.h"
#include "net/connection.h"
#include "net/listener.h"
#include "net/stream.h"

namespace quorate::http {

// All functions run on the strand of the stream's executor, except those marked "any thread".
class Connection final : public net::Connection, public std::enable_shared_from_this<Connection> {
 public:
  // What the connections of one listener share.
  struct Shared {
    TransportOptions options;
    TransportDeps deps;
    Handler handler;
  };

  Connection(net::Stream stream, net::Peer peer, std::shared_ptr<const Shared> shared);

  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  asio::any_io_executor executor() override { return stream_.get_executor(); }
  net::Client& client() override { return client_; }
  Awaitable<void> Run() override;
  Awaitable<void> Refuse() override;  // With 503. Only the liveness probe reaches the handler.
  void Drain() override;
  void Abort() override;

 private:
  struct Refusal {
    unsigned status;
    std::string_view message;
  };

  Awaitable<bool> Open(std::chrono::milliseconds timeout);
  Awaitable<std::optional<char>> PeekFirstByte(std::chrono::milliseconds timeout);
  Awaitable<bool> ReadProxyHeader(std::chrono::milliseconds timeout);
  Awaitable<bool> StartTls(std::chrono::milliseconds timeout);
  Awaitable<bool> WaitForRequest();
  Awaitable<bool> WaitForBytes();
  Awaitable<bool> ServeOne();
  Awaitable<void> RefuseOne();
  Awaitable<bool> ReadHead(RequestParser& parser, std::chrono::milliseconds timeout);
  Awaitable<void> Handle(Exchange& exchange);
  Awaitable<bool> EndOfRequest(RequestBody& body, ResponseWriter& response);
  Awaitable<void> RefuseRequest(Refusal refusal, bool http_1_0);
  Awaitable<void> CloseLingering();
  static std::optional<Refusal> CheckFraming(const RequestParser& parser);
  void CutOff();
  net::Client::Time IdleDue() const;
  void LogFailure(std::string_view error);
  void LogRefusal(const Refusal& refusal);
  void LogAccess(Exchange& exchange);

  net::Stream stream_;
  const std::shared_ptr<const Shared> shared_;
  const TransportOptions& options_ = shared_->options;
  const TransportDeps& deps_ = shared_->deps;
  const Handler& handler_ = shared_->handler;
  net::Peer peer_;  // A header of the PROXY protocol replaces it before the first request.

  net::Client client_{[this] { CutOff(); }};
  beast::flat_buffer buffer_;
  std::function<void()> on_abort_;  // Set while the current exchange has a GoneWatch.
  bool idle_ = false;
  bool draining_ = false;
};

// Starts a listener whose connections speak HTTP. `handler` runs on its threads and must not block.
Result<std::unique_ptr<net::Listener>> Listen(const TransportOptions& options,
                                              const TransportDeps& deps, Handler handler);

}  // namespace quorate::http
