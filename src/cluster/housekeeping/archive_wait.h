// ArchiveWait lets a deletion wait until the archive has the last push. A node without a replica asks one that has.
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
  // All outlive it.
  struct Deps {
    const ArchiveLink& archive;
    const Catalog& catalog;
    const Repositories& repositories;
    txn::TransactionManager& meta;
    peer::Links* links;  // Null: there are no other nodes.
  };
  explicit ArchiveWait(const Deps& deps) : deps_(deps) {}

  // As ArchiveWait::Await().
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
