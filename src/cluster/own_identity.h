// OwnIdentity holds what this node reports about itself to the other nodes, such as its addresses,
// certificate and versions. Safe from any thread.
#pragma once

#include <cstdint>
#include <string>

#include "base/mutex.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/cluster_version.h"
#include "cluster/meta/node_table.h"
#include "peer/links.h"

namespace quorate::cluster {

class OwnIdentity {
 public:
  // All dependencies outlive the OwnIdentity.
  struct Deps {
    const NodeOptions& options;
    const LocalRecords& records;
    ClusterVersion& version;
    NodeTable& nodes;
  };

  explicit OwnIdentity(const Deps& deps) : deps_(deps) {}

  OwnIdentity(const OwnIdentity&) = delete;
  OwnIdentity& operator=(const OwnIdentity&) = delete;

  void SetPeerAddress(std::string address);
  void SetHttpAddress(std::string address);
  // Sets the fingerprint of the server's certificate.
  void SetCertificate(std::string fingerprint);
  // Sets the oldest cluster version that this node works at. Older nodes are refused from now on.
  void SetOldestVersion(std::uint32_t version);

  std::string peer_address() const;
  peer::Versions versions() const;

  // The next two functions require that the node has joined a cluster.
  peer::Identity ForPeers() const;
  Referral ForRequests() const;
  // Writes this node's identity to the meta partition, unless the record there is current. Blocks.
  Status Announce();

 private:
  const Deps deps_;
  mutable Mutex mutex_;  // The mutex guards the members below.
  std::string peer_address_ QUORATE_GUARDED_BY(mutex_);
  std::string http_address_ QUORATE_GUARDED_BY(mutex_);
  std::string certificate_ QUORATE_GUARDED_BY(mutex_);  // The fingerprint is empty without TLS.
  std::uint32_t oldest_version_ QUORATE_GUARDED_BY(mutex_) = peer::Versions().min;
};

}  // namespace quorate::cluster
