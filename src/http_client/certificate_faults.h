// Names the remedy for a server's certificate that was refused. Pure.
//
// It reads the messages of libcurl with OpenSSL or GnuTLS, and those of git-lfs, so it also serves for child processes.
#pragma once

#include <string>
#include <string_view>

namespace quorate::http_client {

// How a node comes to trust an authority (authorities.h).
inline constexpr std::string_view kTrustOnNodes =
    "install it on every node, or name its file in the server's SSL_CERT_FILE";

// Returns `message`, and after it the remedy if it reports a refused certificate. `how_to_trust` is the
// remedy for an unknown authority.
std::string WithCertificateRemedy(std::string_view message, std::string_view how_to_trust);

}  // namespace quorate::http_client
