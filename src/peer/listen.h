// Opens the TCP ports of a node: those for clients, and the one for other nodes.
#pragma once

#include <boost/asio/ip/tcp.hpp>

namespace quorate::peer {

// Opens `acceptor` and listens on `endpoint`. The address :: accepts IPv4 too, whatever the system's default is. It
// stands for 0.0.0.0 if the kernel has no IPv6.
boost::system::error_code ListenOn(boost::asio::ip::tcp::acceptor& acceptor,
                                   boost::asio::ip::tcp::endpoint endpoint);

}  // namespace quorate::peer
