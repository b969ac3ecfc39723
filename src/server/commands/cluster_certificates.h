// `quorate cluster certificates`: certificates for HTTPS and for the connections between nodes, for people who
// have no certificate authority.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace quorate::server {

struct CertificatesArguments {
  std::string directory;
  std::vector<std::string> nodes;      // Host names or addresses.
  std::vector<std::string> aliases{};  // Further names in each certificate.
  bool renew = false;
};

// Writes ca.crt and ca.key, unless both exist, and NODE.crt, NODE.https.pem and NODE.key for each node, and prints
// their names. All files can be read by their owner only. With `renew` it replaces only the two certificates of each
// node, each in one step, and they keep the key and the names of NODE.crt. Nothing was written after these errors:
//   kAlreadyExists    a file of a node exists
//   kNotFound         a renewal lacks the authority or NODE.crt
//   kInvalidArgument  a node is neither a host name nor an address, the authority is not valid, or NODE.crt has another one
Status ClusterCertificates(const CertificatesArguments& arguments);

}  // namespace quorate::server
