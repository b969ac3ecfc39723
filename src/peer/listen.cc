#include "peer/listen.h"

#include <boost/asio/ip/v6_only.hpp>

namespace quorate::peer {

boost::system::error_code ListenOn(boost::asio::ip::tcp::acceptor& acceptor,
                                   boost::asio::ip::tcp::endpoint endpoint) {
  namespace asio = boost::asio;
  const bool is_dual = endpoint.address().is_v6() && endpoint.address().is_unspecified();
  boost::system::error_code failed;
  acceptor.open(endpoint.protocol(), failed);
  if (is_dual && failed == asio::error::address_family_not_supported) {
    endpoint.address(asio::ip::address_v4::any());
    acceptor.open(endpoint.protocol(), failed);
  } else if (is_dual && !failed) {
    acceptor.set_option(asio::ip::v6_only(false), failed);
  }
  if (!failed) {
    acceptor.set_option(asio::socket_base::reuse_address(true), failed);
  }
  if (!failed) {
    acceptor.bind(endpoint, failed);
  }
  if (!failed) {
    acceptor.listen(asio::socket_base::max_listen_connections, failed);
  }
  return failed;
}

boost::asio::ip::address Unmapped(const boost::asio::ip::address& address) {
  return address.is_v6() && address.to_v6().is_v4_mapped()
             ? boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, address.to_v6())
             : address;
}

}  // namespace quorate::peer
