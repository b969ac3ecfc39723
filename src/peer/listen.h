// Opens the TCP ports of a node: those for clients, and the one for other nodes.
#pragma once

#include <boost/asio/ip/tcp.hpp>

namespace quorate::peer {

// Opens `acceptor` and listens on `endpoint`. The address :: accepts IPv4 too, whatever the system's default is. It
// stands for 0.0.0.0 if the kernel has no IPv6.
boost::system::error_code ListenOn(boost::asio::ip::tcp::acceptor& acceptor,
                                   boost::asio::ip::tcp::endpoint endpoint);

// The address of a caller. A port on :: shows one of IPv4 as ::ffff:a.b.c.d.
boost::asio::ip::address Unmapped(const boost::asio::ip::address& address);

}  // namespace quorate::peer
