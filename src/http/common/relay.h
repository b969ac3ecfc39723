// Relay passes one request on to another server, and its answer back to the client.
//
//   client ── head, body ──► Relay ── head, body ──► server
//          ◄─── answer ─────       ◄─── answer ─────
//
// Both directions are streamed, and each reads only what the other side has taken. Bodies keep their
// coding. If the server ends its answer too early, the connection of the client is closed.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "http/transport/body_framing.h"
#include "http/transport/exchange.h"
#include "net/signal.h"

namespace quorate::http {

// Belongs to the connection's strand.
class Relay {
 public:
  // `exchange` outlives it. REQUIRES: nothing was answered, and RequestBody::is_kept(). A short body stays kept, so that
  // the request can be sent again.
  Relay(Exchange& exchange, const asio::any_io_executor& executor)
      : exchange_(exchange), server_(executor) {}

  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  // `address` is HOST:PORT. The server has a certificate with this fingerprint; empty: it has no TLS.
  // kUnavailable: no connection within `timeout`.
  Awaitable<Status> Connect(std::string address, std::string fingerprint,
                            std::chrono::milliseconds timeout);
  // Instead of Connect(), with a result of TakeConnection().
  void Reuse(net::Stream connection) { server_ = std::move(connection); }

  // Sends the request with more headers, and the answer. REQUIRES: connected; once.
  //   kUnavailable     the server got an incomplete request, and did not answer
  //   kOutcomeUnknown  the server got the whole request, and did not answer
  //   kCancelled       the client left, or the server broke off its answer
  //   other errors     those of RequestBody::Read()
  // If the answer has not started, the client was sent nothing.
  Awaitable<Status> Run(std::vector<Header> added);
  // Before Run(): an answer without this header counts as none, and means that nothing was done. `name` is a constant.
  void RequireInAnswer(std::string_view name) { required_ = name; }
  // Before Run(): the server accepts the request with an interim answer. Until then at most 1 MiB of the body is sent,
  // and all of it stays kept. So a request of any size can be sent again if it was not accepted.
  void ExpectAcceptance() { awaits_acceptance_ = true; }
  bool awaits_acceptance() const { return awaits_acceptance_; }
  NodeId leader() const { return leader_; }  // As the acceptance names it.
  // After Run(): the connection, if it can carry another request.
  std::optional<net::Stream> TakeConnection();
  // Closes the connection to the server. Run() fails.
  void Abandon() { server_.close(); }

 private:
  std::string RenderHead(const std::vector<Header>& added) const;
  Awaitable<void> SendBody();
  Awaitable<bool> SendPiece(std::string_view piece);
  Awaitable<void> WaitForWindow();
  void NoteAccepted();
  Awaitable<Status> ReadAnswerHeads();
  Awaitable<Status> ReadAnswerHead();
  Awaitable<Result<std::string_view>> ReadAnswer();
  void StartAnswer();
  Awaitable<Status> PassAnswer();
  Awaitable<Status> PassWhole();
  Awaitable<Status> PassStream();
  void StopBody();

  Exchange& exchange_;
  net::Stream server_;
  beast::flat_buffer buffer_;  // Of the answer.
  std::size_t lent_ = 0;       // Bytes at the front of buffer_ that the last view refers to.

  std::string_view required_;
  bool chunked_ = false;  // The body of the request.
  bool body_ended_ = false;
  bool body_sent_ = false;
  bool awaits_acceptance_ = false;
  net::Signal window_opened_;
  NodeId leader_;
  bool keeps_alive_ = false;  // As the answer has announced.
  bool answer_ended_ = false;
  std::optional<Error> body_failed_;  // Why the client's body could not be read to its end.
  bool answered_ = false;             // The whole answer has arrived, or none will.
  bool moved_ = false;                // The other node has no replica, and did nothing.
  bool gone_ = false;                 // The client left.
  std::unique_ptr<net::GoneWatch> watch_;

  ResponseHead head_;
  std::optional<std::uint64_t> length_;
  std::optional<BodyFraming> framing_;
};

}  // namespace quorate::http
