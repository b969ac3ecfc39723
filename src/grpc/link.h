// Link moves the bytes between a socket and its Protocol.
#pragma once

#include <string>
#include <utility>

#include "grpc/protocol.h"
#include "net/asio.h"
#include "net/signal.h"
#include "net/stream.h"

namespace quorate::grpc {

// Belongs to the strand of its stream. It always reads, whatever its calls do.
class Link {
 public:
  Link(net::Stream stream, Http2::OnRequest on_request)
      : stream_(std::move(stream)), protocol_(std::move(on_request)) {}

  net::Stream& stream() { return stream_; }
  Http2& http2() { return protocol_.http2(); }
  Yamux* yamux() { return protocol_.yamux(); }
  // For a client, before Run().
  void Multiplex() { protocol_.Multiplex(); }

  // Returns when the connection has ended, with the reason if the other side broke the protocol.
  Awaitable<Status> Run();
  // Sends soon what the protocol has to send.
  void Flush() { has_output_.Notify(); }
  void Close();
  bool is_closed() const { return closed_; }
  // Why a client could not connect. Empty: no reason is known.
  const std::string& failure() const { return failure_; }
  void set_failure(std::string why) { failure_ = std::move(why); }

 private:
  Awaitable<void> KeepWriting();

  net::Stream stream_;
  Protocol protocol_;
  net::Signal has_output_;
  std::string failure_;
  bool closed_ = false;
};

}  // namespace quorate::grpc
