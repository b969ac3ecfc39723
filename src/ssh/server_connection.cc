#include "ssh/server_connection.h"

#include <fmt/format.h>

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

constexpr std::chrono::seconds kStartMax(30);  // A restart of the server takes some seconds.
constexpr std::chrono::milliseconds kRetry(200);

Status Check(const error_code& failed) {
  return failed ? Error(Code::kUnavailable, "the server does not answer: " + failed.message())
                : Ok();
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

Result<ServerConnection> ServerConnection::Open(const std::string& socket) {
  auto impl = std::make_unique<Impl>();
  impl->buffer.reserve(impl->piece.size());  // Beast reads what fits, or else only 512 bytes.
  const auto begun = std::chrono::steady_clock::now();
  for (;;) {
    error_code failed;
    impl->socket.connect(asio::local::stream_protocol::endpoint(socket), failed);
    if (!failed) {
      return ServerConnection(std::move(impl));
    }
    if (failed == asio::error::access_denied ||
        std::chrono::steady_clock::now() - begun > kStartMax) {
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
