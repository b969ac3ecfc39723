// Makes certificates for clusters whose owners have no certificate authority: ECDSA on P-256, PEM.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"

namespace quorate::peer {

struct KeyPair {
  std::string certificate;
  std::string key;  // Not encrypted.
};

// Measured from now. Certificates are valid an hour earlier already, because clocks differ.
using Lifetime = std::chrono::hours;

// `name` is what people see in the certificate.
Result<KeyPair> MakeAuthority(const std::string& name, Lifetime lifetime);

// A certificate for a client and server. `host` and its `aliases` are host names or addresses.
//   kInvalidArgument  `host` is neither, or `authority` is no authority
Result<KeyPair> MakeNodeCertificate(const KeyPair& authority, const std::string& host,
                                    Lifetime lifetime,
                                    const std::vector<std::string>& aliases = {});

enum class CertificateUse : std::uint8_t { kClientAndServer, kServer };

// Returns a new certificate with the key and the names of `certificate`, which may have expired.
//   kInvalidArgument  `authority` is no authority, or has not signed `certificate`
Result<std::string> SignAgain(const KeyPair& authority, const std::string& certificate,
                              CertificateUse use, Lifetime lifetime);

}  // namespace quorate::peer
