// `quorate cluster bootstrap`: founds a cluster from another machine, for a program that sets it up
// (docs/decisions/0019-a-cluster-is-founded-once.md). It calls the peer port, so a node's certificate is its proof.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "peer/tls_options.h"

namespace quorate::server {

struct BootstrapArguments {
  std::string join;  // HOST:PORT[,...]
  std::uint32_t nodes = 0;
  std::uint32_t wait_seconds = 300;
  peer::CertificateFiles certificate{};  // Empty: the nodes have none.
};

// Returns when a cluster with that many nodes exists, also one that existed before. Prints what it waits for.
//   kAlreadyExists   all nodes are empty, and their archive has a cluster
//   kUnavailable     the time is over
Status ClusterBootstrap(const BootstrapArguments& arguments);

}  // namespace quorate::server
