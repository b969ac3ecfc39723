// The files with which servers and nodes prove who they are.
#pragma once

#include <chrono>
#include <functional>
#include <string>

namespace quorate::peer {

// When the files of a certificate are valid.
struct CertificateTimes {
  std::chrono::sys_seconds begin{};
  std::chrono::sys_seconds expiry{};
};

// Each may be null, runs on any thread, and must not block.
struct CertificateEvents {
  // New files come into use.
  std::function<void(const CertificateTimes&)> on_use{};
  // The files on disk differ from those in use, for this reason. Empty: they do not any more.
  std::function<void(const std::string& reason)> on_refusal{};
};

// PEM files.
struct CertificateFiles {
  // Whoever connects, or is connected to, must show a certificate that this authority signed. Empty: a
  // server for everybody.
  std::string ca;
  std::string cert;  // With the intermediate certificates, if there are any.
  std::string key;   // Not encrypted.
  CertificateEvents events{};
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
