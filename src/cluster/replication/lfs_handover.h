// LfsHandover prevents the deletion of a former replica from destroying the last intact copy of an
// LFS file.
//
// A copy of a replica may lack files (lfs_copy.h), and others may have rotted unnoticed. So the node offers each file of the
// former replica to a voter of the group. The voter hashes its own copy, and takes the offered one if it needs it.
//
// Safe from any thread; calls block on disks and other nodes.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/digest.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/disk/data_directory.h"
#include "cluster/disk/local_records.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class LfsHandover {
 public:
  // The referenced objects must outlive the LfsHandover.
  struct Deps {
    const NodeEnv& env;
    const DataDirectory& data;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    peer::Links& links;
  };

  explicit LfsHandover(const Deps& deps) : deps_(deps) {}

  void Register(RpcServer& rpc);

  // Offers the files, and returns Ok if each file in the folder of `storage_id` is intact on one of
  // `voters`, has no record any more, or is damaged here. The replicas of the voters must be open.
  Status HandOver(StorageId storage_id, const std::vector<NodeId>& voters);

 private:
  using Ids = std::vector<std::string>;  // The ids of LFS files, in hexadecimal.

  Status OfferToAny(const std::vector<NodeId>& voters, StorageId storage_id, const Ids& ids);
  Result<std::string> Offer(NodeId voter, StorageId storage_id, const Ids& ids);
  Result<std::string> Take(NodeId from, StorageId storage_id, const Ids& ids);
  Status TakeOne(Partition& partition, NodeId from, StorageId storage_id, const Sha256Digest& id);
  Result<std::string> ReadOffered(StorageId storage_id, const Sha256Digest& id,
                                  std::uint64_t offset, std::uint64_t length) const;
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;
};

}  // namespace quorate::cluster
