// ScriptedHttpServer: an HTTP server on a Unix socket, for tests of clients that block. It answers
// one request with each of its replies, on a thread of its own, and closes each connection.
#pragma once

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <limits>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "base/check.h"
#include "env/posix/file_descriptor.h"
#include "env/testing/temporary_folder.h"

namespace quorate::env {

struct HttpReply {
  std::string body;
  int status = 200;
  std::size_t read_max = std::numeric_limits<std::size_t>::max();  // Then it answers early.
};

class ScriptedHttpServer {
 public:
  explicit ScriptedHttpServer(std::vector<HttpReply> replies) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    socket_.copy(address.sun_path, sizeof(address.sun_path) - 1);
    QUORATE_CHECK(
        ::bind(listener_.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0);
    QUORATE_CHECK(::listen(listener_.fd(), 1) == 0);
    thread_ = std::thread([this, replies = std::move(replies)] {
      for (const HttpReply& reply : replies) {
        Serve(reply);
      }
      ::shutdown(listener_.fd(), SHUT_RDWR);
    });
  }
  ~ScriptedHttpServer() { Finish(); }

  ScriptedHttpServer(const ScriptedHttpServer&) = delete;
  ScriptedHttpServer& operator=(const ScriptedHttpServer&) = delete;

  const std::string& socket() const { return socket_; }

  // Accepts no further connection. Returns the requests, each with its head and body.
  const std::vector<std::string>& Finish() {
    ::shutdown(listener_.fd(), SHUT_RDWR);
    if (thread_.joinable()) {
      thread_.join();
    }
    return requests_;
  }

 private:
  static bool IsComplete(const std::string& request) {
    constexpr std::string_view kLength = "Content-Length: ";
    const std::size_t head_size = request.find("\r\n\r\n");
    if (head_size == std::string::npos) {
      return false;
    }
    if (request.find("Transfer-Encoding: chunked") < head_size) {
      return request.ends_with("\r\n0\r\n\r\n");
    }
    const std::size_t at = request.find(kLength);
    return at > head_size ||
           request.size() - head_size - 4 >= std::stoul(request.substr(at + kLength.size()));
  }

  void Serve(const HttpReply& reply) {
    const FileDescriptor client(::accept4(listener_.fd(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!client.is_open()) {
      return;
    }
    std::string& request = requests_.emplace_back();
    std::array<char, 4096> piece{};
    while (request.size() < reply.read_max && !IsComplete(request)) {
      const ssize_t size = ::read(client.fd(), piece.data(), piece.size());
      if (size <= 0) {
        break;
      }
      request.append(piece.data(), static_cast<std::size_t>(size));
    }
    const std::string answer =
        "HTTP/1.1 " + std::to_string(reply.status) +
        " Scripted\r\nConnection: close\r\nContent-Length: " + std::to_string(reply.body.size()) +
        "\r\n\r\n" + reply.body;
    ::send(client.fd(), answer.data(), answer.size(), MSG_NOSIGNAL);
  }

  const TemporaryFolder folder_;
  const std::string socket_ = folder_.path() + "/http.sock";
  const FileDescriptor listener_{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::vector<std::string> requests_;
  std::thread thread_;
};

}  // namespace quorate::env
