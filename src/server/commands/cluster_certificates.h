// `quorate cluster certificates`: certificates for the connections between nodes, for people who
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
};

// Writes ca.crt and ca.key, unless both exist, and NODE.crt and NODE.key for each node, and prints
// their names. All files can be read by their owner only.
//   kAlreadyExists    a file of a node exists; nothing was written
//   kInvalidArgument  a node is neither a host name nor an address, or the authority is not valid
Status ClusterCertificates(const CertificatesArguments& arguments);

}  // namespace quorate::server
