#include "net/stream.h"

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/basic_stream.hpp>
#include <boost/beast/core/error.hpp>
#include <boost/beast/ssl/ssl_stream.hpp>
#include <optional>
#include <span>
#include <utility>

namespace quorate::net {
namespace {

namespace beast = boost::beast;

using Plain = beast::basic_stream<asio::generic::stream_protocol, Stream::executor_type>;
using Tls = beast::ssl_stream<Plain&>;

constexpr std::chrono::milliseconds kGoodbye{1000};
constexpr std::size_t kSendBytesMax = 1 << 20;

// For asio::async_write(), which otherwise passes at most 64 KiB to each system call. A clone would
// need several times as many calls, each with a wait for the socket.
std::size_t SendBytesAtOnce(const error_code& failed, std::size_t /*sent*/) {
  return failed ? 0 : kSendBytesMax;
}

// In TLS a client says goodbye with an alert. TLS 1.3 disguises it as data, but no request is as short.
bool IsAlert(std::span<const unsigned char> record) {
  constexpr std::size_t kHeaderBytes = 5;
  constexpr unsigned char kAlert = 21;
  constexpr unsigned char kData = 23;
  constexpr int kAlertBytes = 19;  // Two bytes, their type and the tag of the cipher.
  return record.size() == kHeaderBytes &&
         (record[0] == kAlert ||
          (record[0] == kData && record[3] * 256 + record[4] == kAlertBytes));
}

}  // namespace

struct Stream::Layers {
  explicit Layers(Socket socket) : plain(std::move(socket)) {}

  // Runs `work` with the layer that takes and gives the bytes.
  template <class Work>
  auto OnTop(Work work) {
    return tls ? work(*tls) : work(plain);
  }

  Plain plain;
  peer::TlsContext context;
  std::optional<Tls> tls;
};

Stream::Stream(const executor_type& executor) : Stream(Socket(executor)) {
}

Stream::Stream(Socket socket) : layers_(std::make_unique<Layers>(std::move(socket))) {
}

Stream::Stream(Stream&& other) noexcept = default;
Stream& Stream::operator=(Stream&& other) noexcept = default;
Stream::~Stream() = default;

bool Stream::encrypted() const {
  return layers_->tls.has_value();
}

Stream::executor_type Stream::get_executor() {
  return layers_->plain.get_executor();
}

Stream::Socket& Stream::socket() {
  return layers_->plain.socket();
}

void Stream::expires_after(std::chrono::nanoseconds time) {
  layers_->plain.expires_after(time);
}

void Stream::expires_never() {
  layers_->plain.expires_never();
}

bool Stream::IsTimeout(const error_code& failed) {
  return failed == beast::error::timeout;
}

void Stream::cancel() {
  layers_->plain.cancel();
}

void Stream::close() {
  layers_->plain.close();
}

Awaitable<std::size_t> Stream::ReadSome(asio::mutable_buffer space, error_code& failed) {
  return layers_->OnTop([&](auto& layer) {
    return layer.async_read_some(space, asio::redirect_error(asio::use_awaitable, failed));
  });
}

Awaitable<std::size_t> Stream::Write(Pieces pieces, error_code& failed) {
  const std::array<asio::const_buffer, 3> buffers = {
      asio::buffer(pieces[0].data(), pieces[0].size()),
      asio::buffer(pieces[1].data(), pieces[1].size()),
      asio::buffer(pieces[2].data(), pieces[2].size())};
  // Under TLS, Asio ends an empty write with a read, which may meet another one.
  if (asio::buffer_size(buffers) == 0) {
    co_return 0;
  }
  co_return co_await layers_->OnTop([&](auto& layer) {
    return asio::async_write(layer, buffers, SendBytesAtOnce,
                             asio::redirect_error(asio::use_awaitable, failed));
  });
}

Awaitable<error_code> Stream::Accept(peer::TlsContext context) {
  layers_->context = std::move(context);
  layers_->tls.emplace(layers_->plain, *layers_->context);
  error_code failed;
  co_await layers_->tls->async_handshake(asio::ssl::stream_base::server,
                                         asio::redirect_error(asio::use_awaitable, failed));
  co_return failed;
}

Awaitable<Status> Stream::Secure(const std::string& fingerprint) {
  layers_->context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_client);
  layers_->tls.emplace(layers_->plain, *layers_->context);
  error_code failed;
  co_await layers_->tls->async_handshake(asio::ssl::stream_base::client,
                                         asio::redirect_error(asio::use_awaitable, failed));
  if (failed) {
    co_return Error(Code::kUnavailable, "TLS handshake: " + failed.message());
  }
  const X509* const certificate = SSL_get0_peer_certificate(layers_->tls->native_handle());
  if (certificate == nullptr || peer::FingerprintOf(certificate) != fingerprint) {
    co_return Error(Code::kUnavailable,
                    "the other node's certificate is not the one that it announced");
  }
  co_return Ok();
}

Awaitable<Status> Stream::SecureByName(const std::string& host) {
  layers_->context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_client);
  SSL_CTX_set_default_verify_paths(layers_->context->native_handle());
  layers_->tls.emplace(layers_->plain, *layers_->context);
  SSL* const session = layers_->tls->native_handle();
  SSL_set_verify(session, SSL_VERIFY_PEER, nullptr);
  constexpr std::array<unsigned char, 3> kHttp2 = {2, 'h', '2'};  // Go's gRPC requires it.
  SSL_set_alpn_protos(session, kHttp2.data(), kHttp2.size());
  std::string name = host;
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), name.c_str()) != 1 &&
      (name.empty() || SSL_set1_host(session, name.c_str()) != 1 ||
       SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data()) !=
           1)) {
    co_return Error(Code::kInvalidArgument, "TLS cannot use the name of the host");
  }
  error_code failed;
  co_await layers_->tls->async_handshake(asio::ssl::stream_base::client,
                                         asio::redirect_error(asio::use_awaitable, failed));
  co_return failed ? Error(Code::kUnavailable, "TLS handshake: " + failed.message()) : Ok();
}

Awaitable<void> Stream::End() {
  error_code ignored;  // The connection is closed soon.
  if (layers_->tls) {
    expires_after(kGoodbye);
    co_await layers_->tls->async_shutdown(asio::redirect_error(asio::use_awaitable, ignored));
  }
  socket().shutdown(asio::socket_base::shutdown_send, ignored);
}

// A closed socket is readable and has no byte to read. A byte would be the next request.
bool Stream::IsClosed() {
  std::array<unsigned char, 5> bytes{};
  error_code failed;
  socket().non_blocking(true, failed);
  const std::size_t size =
      socket().receive(asio::buffer(bytes), asio::socket_base::message_peek, failed);
  if (failed == asio::error::would_block) {
    return false;
  }
  return failed || size == 0 || (encrypted() && IsAlert(std::span(bytes).first(size)));
}

}  // namespace quorate::net
