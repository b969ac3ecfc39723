#include "peer/internal/socket.h"

#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <utility>

#include "base/host_port.h"
#include "peer/listen.h"
#include "peer/resolver.h"

namespace quorate::peer::internal {
namespace {

// The kernel gives up a connection whose data is not acknowledged for so long.
constexpr int kUserTimeoutMs = 5000;

auto Into(error_code& failed) {
  return asio::redirect_error(asio::use_awaitable, failed);
}

// Only the deadline cancels operations whose result is still of interest.
std::string Words(const error_code& failed) {
  return failed == asio::error::operation_aborted ? "no answer in time" : failed.message();
}

Error Failure(const std::string& doing, const error_code& failed) {
  const Code code =
      failed == asio::error::connection_refused ? Code::kNotFound : Code::kUnavailable;
  return {code, doing + ": " + Words(failed)};
}

}  // namespace

void Socket::SetDeadline(std::chrono::milliseconds time) {
  deadline_.expires_after(time);
  deadline_.async_wait([weak = weak_from_this()](const error_code& cancelled) {
    const auto self = weak.lock();
    if (!cancelled && self != nullptr) {
      self->Close();
    }
  });
}

void Socket::ClearDeadline() {
  deadline_.cancel();
}

Awaitable<Status> Socket::Connect(std::string address, TlsContext tls) {
  remote_ = address;
  const Result<HostPort> target = ParseHostPort(address);
  if (!target) {
    co_return target.error();
  }
  // Connecting would open the socket again, so it must not begin after the deadline.
  const std::function<bool()> expired = [this] { return closed_; };
  const Result<Endpoints> endpoints = co_await Resolver::OfProcess().Resolve(*target, expired);
  if (!endpoints) {
    co_return endpoints.error();
  }
  error_code failed;
  const Tcp::endpoint reached = co_await asio::async_connect(tcp_, *endpoints, Into(failed));
  Status done = failed ? Status(Failure("connect to " + address, failed)) : Ok();
  if (done) {
    SetOptions();
    done = co_await StartTls(std::move(tls), asio::ssl::stream_base::client);
  }
  // After a failure, the next attempt begins with the next address.
  const auto tried = static_cast<std::size_t>(
      failed ? 0 : std::ranges::find(*endpoints, reached) - endpoints->begin());
  const Tcp::endpoint& next = endpoints->at((tried + (done ? 0 : 1)) % endpoints->size());
  Resolver::OfProcess().Prefer(target->host, next.address());
  co_return done;
}

Awaitable<Status> Socket::Accept(TlsContext tls) {
  error_code failed;
  const Tcp::endpoint remote = tcp_.remote_endpoint(failed);
  if (failed) {
    co_return Failure("accept", failed);
  }
  remote_ = JoinHostPort(Unmapped(remote.address()).to_string(), remote.port());
  SetOptions();
  co_return co_await StartTls(std::move(tls), asio::ssl::stream_base::server);
}

void Socket::SetOptions() {
  error_code ignored;  // They only make it faster.
  tcp_.set_option(Tcp::no_delay(true), ignored);
  using UserTimeout = asio::detail::socket_option::integer<IPPROTO_TCP, TCP_USER_TIMEOUT>;
  tcp_.set_option(UserTimeout(kUserTimeoutMs), ignored);
}

Awaitable<Status> Socket::StartTls(TlsContext tls, asio::ssl::stream_base::handshake_type side) {
  if (tls == nullptr) {
    co_return Ok();
  }
  context_ = std::move(tls);
  tls_.emplace(tcp_, *context_);
  error_code failed;
  co_await tls_->async_handshake(side, Into(failed));
  if (!failed) {
    co_return Ok();
  }
  const long verified = SSL_get_verify_result(tls_->native_handle());
  const std::string reason =
      verified == X509_V_OK ? Words(failed) : X509_verify_cert_error_string(verified);
  co_return Error(Code::kUnavailable, "TLS handshake with " + remote_ + ": " + reason);
}

Awaitable<std::size_t> Socket::ReadSome(asio::mutable_buffer into, error_code& failed) {
  if (tls_) {
    co_return co_await tls_->async_read_some(into, Into(failed));
  }
  co_return co_await tcp_.async_read_some(into, Into(failed));
}

Awaitable<void> Socket::ReadAll(asio::mutable_buffer into, error_code& failed) {
  while (!failed && into.size() > 0) {
    into += co_await ReadSome(into, failed);
  }
}

Awaitable<void> Socket::WriteAll(asio::const_buffer bytes, error_code& failed) {
  if (tls_) {
    co_await asio::async_write(*tls_, bytes, Into(failed));
  } else {
    co_await asio::async_write(tcp_, bytes, Into(failed));
  }
}

void Socket::Write(const Buffers& bytes, Callback<error_code> done) {
  auto finish = [done = std::move(done)](const error_code& failed, std::size_t) mutable {
    std::move(done)(failed);
  };
  if (tls_) {
    asio::async_write(*tls_, bytes, std::move(finish));
  } else {
    asio::async_write(tcp_, bytes, std::move(finish));
  }
}

void Socket::Close() {
  error_code ignored;  // It is closed in any case.
  closed_ = true;
  deadline_.cancel();
  tcp_.close(ignored);
}

}  // namespace quorate::peer::internal
