// Stream: a connection to a client or to another node, over TCP or a Unix socket, with TLS or without.
//
// What Asio and Beast need for all these kinds is compiled in stream.cc alone: it takes seconds for each file.
#pragma once

#include <array>
#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "net/asio.h"
#include "peer/tls_context.h"

namespace quorate::net {

// Belongs to the strand of its executor.
class Stream {
 public:
  using executor_type = asio::any_io_executor;
  using Socket = asio::basic_stream_socket<asio::generic::stream_protocol, executor_type>;

  // Not connected.
  explicit Stream(const executor_type& executor);
  explicit Stream(Socket socket);
  Stream(Stream&& other) noexcept;
  Stream& operator=(Stream&& other) noexcept;
  ~Stream();

  // Begins TLS with a client that has connected. Fails if the client sends something else.
  Awaitable<error_code> Accept(peer::TlsContext context);
  // Begins TLS with a server that has a certificate with this fingerprint (peer/tls_context.h).
  Awaitable<Status> Secure(const std::string& fingerprint);
  // The same with a certificate for `host` from an authority that the system trusts.
  Awaitable<Status> SecureByName(const std::string& host);
  bool encrypted() const;

  executor_type get_executor();
  Socket& socket();
  // The operations that follow fail after this time, with an error for which IsTimeout() holds.
  void expires_after(std::chrono::nanoseconds time);
  void expires_never();
  static bool IsTimeout(const error_code& failed);
  // Ends the operations that wait.
  void cancel();
  void close();

  // Waits for bytes, and returns how many there are now in `space`.
  Awaitable<std::size_t> ReadSome(asio::mutable_buffer space, error_code& failed);
  // Sends everything, one piece after the other. Returns how many bytes were sent, also after a failure.
  using Pieces = std::array<std::string_view, 3>;
  Awaitable<std::size_t> Write(Pieces pieces, error_code& failed);

  // Tells the other side that nothing more follows. It may still send.
  Awaitable<void> End();
  // Whether the other side has closed the connection. REQUIRES: nothing reads.
  bool IsClosed();

 private:
  struct Layers;

  std::unique_ptr<Layers> layers_;
};

}  // namespace quorate::net
