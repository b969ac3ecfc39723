// What a TLS connection needs of certificates that have been read.
#pragma once

#include <boost/asio/ssl/context.hpp>
#include <memory>
#include <string>

namespace quorate::peer {

using TlsContext = std::shared_ptr<boost::asio::ssl::context>;

// The SHA-256 of a certificate, in hexadecimal. REQUIRES: it is not null.
std::string FingerprintOf(const X509* certificate);

}  // namespace quorate::peer
