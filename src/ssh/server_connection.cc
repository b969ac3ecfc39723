#include "ssh/server_connection.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <chrono>
#include <thread>

namespace quorate::ssh {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;

constexpr std::chrono::milliseconds kRetry(200);

Status Check(const error_code& failed) {
  return failed ? Error(Code::kUnavailable, "the server does not answer: " + failed.message())
                : Ok();
}

// Without a timeout, connect() blocks while the queue of a server that hangs is full.
error_code ConnectWithin(asio::local::stream_protocol::socket& socket, const std::string& path,
                         std::chrono::milliseconds timeout) {
  error_code failed;
  socket.open(asio::local::stream_protocol(), failed);
  if (!failed) {
    const timeval limit{.tv_sec = timeout.count() / 1000, .tv_usec = timeout.count() % 1000 * 1000};
    ::setsockopt(socket.native_handle(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
    socket.connect(asio::local::stream_protocol::endpoint(path), failed);
  }
  return failed;
}

}  // namespace

struct ServerConnection::Impl {
  asio::io_context context;
  asio::local::stream_protocol::socket socket{context};
  boost::beast::flat_buffer buffer;
  http::response_parser<http::buffer_body> answer;
  std::array<char, 64 << 10> piece{};
};

ServerConnection::ServerConnection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {
}
ServerConnection::ServerConnection(ServerConnection&&) noexcept = default;
ServerConnection& ServerConnection::operator=(ServerConnection&&) noexcept = default;
ServerConnection::~ServerConnection() = default;

Result<ServerConnection> ServerConnection::Open(const std::string& socket,
                                                std::chrono::milliseconds timeout) {
  auto impl = std::make_unique<Impl>();
  impl->buffer.reserve(impl->piece.size());  // Beast reads what fits, or else only 512 bytes.
  const auto begun = std::chrono::steady_clock::now();
  for (;;) {
    const error_code failed = ConnectWithin(impl->socket, socket, timeout);
    if (!failed) {
      return ServerConnection(std::move(impl));
    }
    if (failed == asio::error::access_denied ||
        std::chrono::steady_clock::now() - begun > timeout) {
      return Error(Code::kUnavailable, fmt::format("the Git server cannot be reached: {}: {}",
                                                   socket, failed.message()));
    }
    impl->socket.close();
    std::this_thread::sleep_for(kRetry);
  }
}

Status ServerConnection::Begin(std::string_view method, std::string_view target,
                               const Headers& headers, bool body) {
  std::string head =
      fmt::format("{} {} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n", method, target);
  for (const auto& [name, value] : headers) {
    // The client chooses GIT_PROTOCOL, and the server trusts the headers on this socket.
    if (value.find_first_of("\r\n") != std::string::npos) {
      return Error(Code::kInvalidArgument, fmt::format("{} has more than one line", name));
    }
    head += fmt::format("{}: {}\r\n", name, value);
  }
  head += body ? "Transfer-Encoding: chunked\r\n\r\n" : "\r\n";
  error_code failed;
  asio::write(impl_->socket, asio::buffer(head), failed);
  impl_->answer.body_limit(boost::none);
  return Check(failed);
}

bool ServerConnection::Write(std::string_view piece) {
  const std::string before = fmt::format("{:x}\r\n", piece.size());
  const std::array<asio::const_buffer, 3> buffers = {
      asio::buffer(before), asio::buffer(piece.data(), piece.size()), asio::buffer("\r\n", 2)};
  error_code failed;
  asio::write(impl_->socket, buffers, failed);
  return !failed;
}

Status ServerConnection::AwaitAnswer(std::chrono::milliseconds timeout) {
  pollfd readable{.fd = impl_->socket.native_handle(), .events = POLLIN, .revents = 0};
  return ::poll(&readable, 1, static_cast<int>(timeout.count())) > 0
             ? Ok()
             : Check(asio::error::timed_out);
}

Result<unsigned> ServerConnection::ReadHead() {
  error_code failed;
  http::read_header(impl_->socket, impl_->buffer, impl_->answer, failed);
  QUORATE_TRY(Check(failed));
  return impl_->answer.get().result_int();
}

std::string ServerConnection::FindHeader(std::string_view name) const {
  return std::string(impl_->answer.get()[std::string(name)]);
}

Result<std::string_view> ServerConnection::Read() {
  auto& body = impl_->answer.get().body();
  while (!impl_->answer.is_done()) {
    body.data = impl_->piece.data();
    body.size = impl_->piece.size();
    error_code failed;
    http::read_some(impl_->socket, impl_->buffer, impl_->answer, failed);
    if (failed && failed != http::error::need_buffer) {
      QUORATE_TRY(Check(failed));
    }
    if (const std::size_t size = impl_->piece.size() - body.size; size > 0) {
      return std::string_view(impl_->piece.data(), size);
    }
  }
  return std::string_view();
}

Result<std::string> ServerConnection::ReadAll() {
  std::string all;
  for (;;) {
    const std::string_view piece = QUORATE_TRY(Read());
    if (piece.empty()) {
      return all;
    }
    all += piece;
  }
}

}  // namespace quorate::ssh
