// Socket: a TCP connection, with or without TLS.
//
// Everything runs on the strand with which it was made. Only socket.cc instantiates Asio's
// operations on streams.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "base/callback.h"
#include "base/result.h"
#include "peer/certificates.h"
#include "peer/internal/asio.h"

namespace quorate::peer::internal {

class Socket : public std::enable_shared_from_this<Socket> {
 public:
  explicit Socket(const Strand& strand) : tcp_(strand), deadline_(strand) {}
  explicit Socket(Tcp::socket accepted)
      : tcp_(std::move(accepted)), deadline_(tcp_.get_executor()) {}

  // Closes the socket unless Connect(), Accept() and what follows end within this time.
  void SetDeadline(std::chrono::milliseconds time);
  void ClearDeadline();

  // Connects to HOST:PORT. `tls` is null for plain TCP.
  //   kNotFound     the port refuses connections
  //   kUnavailable  any other failure
  Awaitable<Status> Connect(std::string address, TlsContext tls);
  // The same for the side that accepted the connection.
  Awaitable<Status> Accept(TlsContext tls);

  // Returns how many bytes arrived, or 0 and sets `failed`.
  Awaitable<std::size_t> ReadSome(asio::mutable_buffer into, error_code& failed);
  Awaitable<void> ReadAll(asio::mutable_buffer into, error_code& failed);
  Awaitable<void> WriteAll(asio::const_buffer bytes, error_code& failed);

  // One write at a time. The bytes stay in place until `done` runs.
  using Buffers = std::array<asio::const_buffer, 2>;
  void Write(const Buffers& bytes, Callback<error_code> done);

  // Ends all operations with an error.
  void Close();

  const std::string& remote() const { return remote_; }

 private:
  Awaitable<Status> StartTls(TlsContext tls, asio::ssl::stream_base::handshake_type side);
  void SetOptions();

  Tcp::socket tcp_;
  TlsContext context_;
  std::optional<asio::ssl::stream<Tcp::socket&>> tls_;
  asio::steady_timer deadline_;
  std::string remote_ = "unknown";
  bool closed_ = false;
};

}  // namespace quorate::peer::internal
