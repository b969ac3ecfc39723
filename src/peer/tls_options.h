// The files with which servers and nodes prove who they are.
#pragma once

#include <chrono>
#include <functional>
#include <string>

namespace quorate::peer {

// PEM files.
struct CertificateFiles {
  // Whoever connects, or is connected to, must show a certificate that this authority signed. Empty: a
  // server for everybody.
  std::string ca;
  std::string cert;  // With the intermediate certificates, if there are any.
  std::string key;   // Not encrypted.
  // Gets the moment at which the files that come into use stop being valid. Any thread; must not block.
  std::function<void(std::chrono::sys_seconds expiry)> on_use{};
};

// For the connections between nodes. Every certificate that the authority signed counts as a node of the
// cluster, whatever name it has: use an authority for nothing but this cluster. The certificate must be
// valid for clients and servers, because each node is both.
struct TlsOptions {
  CertificateFiles files;
  // How often the files are read again. New contents apply to new connections.
  std::chrono::milliseconds check_period{5000};
};

}  // namespace quorate::peer
