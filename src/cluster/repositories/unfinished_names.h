// UnfinishedNames finishes creations and deletions that were cut off: their node has crashed, or an error has ended them.
//
// Poll() is for one thread at a time, and blocks on the store.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "cluster/meta/catalog.h"
#include "cluster/repositories/repositories.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class UnfinishedNames {
 public:
  // All references outlive it.
  struct Deps {
    Catalog& catalog;
    Repositories& repositories;
    const txn::TransactionManager& meta;
  };

  explicit UnfinishedNames(Deps deps) : deps_(std::move(deps)) {}

  void Poll();

 private:
  void ResumeCreation(const std::string& name, const CatalogRecord& record);

  const Deps deps_;
  std::set<PartitionId> seen_;  // Unfinished at the last Poll().
};

}  // namespace quorate::cluster
