// LoopbackServer: an HTTP server on a free TCP port of loopback, for tests. It answers one request at a time, on a
// thread of its own, and closes each connection.
#pragma once

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "base/host_port.h"

namespace quorate::http_client {

class LoopbackServer {
 public:
  struct Reply {
    int status = 200;
    std::string body{};
    std::string headers{};  // Each with its CRLF.
  };
  // Gets the head and the body of a request.
  using Handler = std::function<Reply(const std::string& request)>;

  explicit LoopbackServer(Handler handler, HostPort address = {.host = "127.0.0.1", .port = 0})
      : handler_(std::move(handler)), address_(std::move(address)) {
    if (Listen()) {
      thread_ = std::thread([this] { AcceptAll(); });
    }
  }
  ~LoopbackServer() {
    ::shutdown(listener_, SHUT_RDWR);
    if (listens()) {
      thread_.join();
    }
    ::close(listener_);
  }
  LoopbackServer(const LoopbackServer&) = delete;
  LoopbackServer& operator=(const LoopbackServer&) = delete;

  bool listens() const { return thread_.joinable(); }
  std::uint16_t port() const { return address_.port; }
  std::string url() const { return "http://" + JoinHostPort(address_.host, address_.port); }

 private:
  bool Listen() {
    addrinfo hints{};
    hints.ai_flags = AI_NUMERICHOST;
    addrinfo* found = nullptr;
    if (::getaddrinfo(address_.host.c_str(), std::to_string(port()).c_str(), &hints, &found) != 0) {
      return false;
    }
    listener_ = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const bool bound = ::bind(listener_, found->ai_addr, found->ai_addrlen) == 0;
    ::freeaddrinfo(found);
    sockaddr_in6 chosen{};  // IPv4 has its port at the same offset.
    socklen_t size = sizeof(chosen);
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&chosen), &size);
    address_.port = ntohs(chosen.sin6_port);
    return bound && ::listen(listener_, SOMAXCONN) == 0;
  }

  void AcceptAll() {
    for (int client = 0; (client = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
      const Reply reply = handler_(ReadRequest(client));
      const std::string answer = "HTTP/1.1 " + std::to_string(reply.status) + " Test\r\n" +
                                 reply.headers + "Connection: close\r\n\r\n" + reply.body;
      ::send(client, answer.data(), answer.size(), MSG_NOSIGNAL);
      ::close(client);
    }
  }

  static std::string ReadRequest(int client) {
    constexpr std::string_view kLength = "Content-Length: ";
    std::string request;
    std::array<char, 4096> piece{};
    for (std::size_t whole = std::string::npos; request.size() < whole;) {
      const ssize_t size = ::read(client, piece.data(), piece.size());
      if (size <= 0) {
        break;
      }
      request.append(piece.data(), static_cast<std::size_t>(size));
      if (const std::size_t head = request.find("\r\n\r\n"); head != std::string::npos) {
        const std::size_t at = request.find(kLength);
        whole = head + 4 + (at < head ? std::stoul(request.substr(at + kLength.size(), 20)) : 0);
      }
    }
    return request;
  }

  const Handler handler_;
  HostPort address_;
  int listener_ = -1;
  std::thread thread_;
};

}  // namespace quorate::http_client
