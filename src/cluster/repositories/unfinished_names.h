// UnfinishedNames finishes creations and deletions that were interrupted by a crash of their node
// or by an error.
//
// An interrupted fork is deleted instead, because only its node knew which references it should
// get.
//
// Poll() is for one thread at a time, and blocks on the store. The rest is safe from any thread.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/mutex.h"
#include "cluster/meta/catalog.h"
#include "cluster/repositories/repositories.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class UnfinishedNames {
 public:
  // The referenced objects must outlive the UnfinishedNames.
  struct Deps {
    Catalog& catalog;
    Repositories& repositories;
    const txn::TransactionManager& meta;
    NodeId self;
    std::function<bool(NodeId)> is_alive;
  };

  explicit UnfinishedNames(Deps deps) : deps_(std::move(deps)) {}

  void Poll();

  // Between BeginFork() and EndFork(), this node is creating a fork with that name.
  void BeginFork(const std::string& name);
  void EndFork(const std::string& name);
  // Deletes the fork, unless it is finished. Its name is free when `done` gets Ok.
  void GiveUpFork(PartitionId partition, Callback<Status> done);

 private:
  void ResumeCreation(const std::string& name, const CatalogRecord& record);
  bool IsAbandoned(const std::string& name, const CatalogRecord& fork, bool stalled) const;

  const Deps deps_;
  std::set<PartitionId> seen_;  // The repositories that were unfinished at the last Poll().

  mutable Mutex mutex_;
  std::multiset<std::string> forking_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
