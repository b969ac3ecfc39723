#include "server/serve/listen_check.h"

#include <fmt/format.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <string>
#include <system_error>

namespace quorate::server {

Status CheckCanListen(const HostPort& address) {
  addrinfo hints{};
  hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV | AI_NUMERICHOST;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) !=
      0) {
    return Error(Code::kInvalidArgument, "not a numeric address: " + address.host);
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> first(found, &::freeaddrinfo);
  const int socket =
      ::socket(first->ai_family, first->ai_socktype | SOCK_CLOEXEC, first->ai_protocol);
  if (socket < 0) {
    return Ok();
  }
  const int reuse = 1;  // As the server does: connections that have ended do not count.
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse));
  const int failed =
      ::bind(socket, first->ai_addr, first->ai_addrlen) == 0 && ::listen(socket, 1) == 0 ? 0
                                                                                         : errno;
  ::close(socket);
  return failed == 0 ? Ok()
                     : Status(Error(
                           Code::kUnavailable,
                           fmt::format("listen on {}: {}", JoinHostPort(address.host, address.port),
                                       std::generic_category().message(failed))));
}

}  // namespace quorate::server
