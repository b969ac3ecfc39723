#include "server/serve/listen_check.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>

#include "peer/listen.h"

namespace quorate::server {

Status CheckCanListen(const HostPort& address) {
  boost::system::error_code failed;
  const boost::asio::ip::address host = boost::asio::ip::make_address(address.host, failed);
  if (failed) {
    return Error(Code::kInvalidArgument, "not a numeric address: " + address.host);
  }
  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor acceptor(context);
  failed = peer::ListenOn(acceptor, {host, address.port});
  if (failed) {
    return Error(Code::kUnavailable,
                 fmt::format("listen on {}: {}", JoinHostPort(address.host, address.port),
                             failed.message()));
  }
  return Ok();
}

}  // namespace quorate::server
