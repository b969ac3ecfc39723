// The certificate authorities that all outgoing connections trust, unless a setting names others for one of them.
//
// The source is OpenSSL's pair of variables. libcurl and Git do not read them, and child processes inherit no variable.
#pragma once

#include <string>
#include <vector>

namespace quorate::http_client {

// The paths are absolute. Empty: the default of the system.
struct Authorities {
  std::string file;       // SSL_CERT_FILE
  std::string directory;  // The first one in SSL_CERT_DIR.

  static Authorities OfProcess();
  // "NAME=VALUE", for a child process.
  std::vector<std::string> AsVariables() const;
};

}  // namespace quorate::http_client
