// ArchiveWait lets a deletion wait until the archive has the last push. A node without a replica
// asks a node that has one.
//
// Safe from any thread. Calls block.
#pragma once

#include <chrono>
#include <string>

#include "base/result.h"
#include "cluster/common/archive_link.h"
#include "cluster/meta/catalog.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "peer/links.h"

namespace quorate::cluster {

class ArchiveWait {
 public:
  // The referenced objects must outlive the ArchiveWait.
  struct Deps {
    const ArchiveLink& archive;
    const Catalog& catalog;
    const Repositories& repositories;
    txn::TransactionManager& meta;
    peer::Links* links;  // The links are null if there are no other nodes.
  };
  explicit ArchiveWait(const Deps& deps) : deps_(deps) {}

  // Waits until the archive has the last push of the repository. Returns Ok at once if the cluster
  // has no archive, and an error if the archive may lack a push.
  Status Await(const std::string& name) const;

  // Answers the calls of other nodes from now on.
  void Register(RpcServer& rpc) const;

 private:
  Result<bool> AwaitHere(PartitionId partition) const;
  Status AskOthers(PartitionId partition, Status refusal,
                   std::chrono::steady_clock::time_point asks_until) const;

  const Deps deps_;
};

}  // namespace quorate::cluster
