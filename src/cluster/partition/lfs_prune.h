// Removes the records of LFS files by entries of the log. Each replica removes the bytes later (objects::LfsStore::Sweep()).
#pragma once

#include <functional>
#include <set>
#include <stop_token>
#include <vector>

#include "base/result.h"
#include "cluster/common/storage.h"
#include "cluster/partition/kept_tips.h"
#include "objects/object_store.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// Asks the second witness. If that refuses, it calls `still_holds`, and returns false if a later push was the reason.
using ConfirmLfsRemoval = std::function<Result<bool>(
    const std::set<Sha256Digest>& ids, const std::function<Result<bool>()>& still_holds)>;

// These block, add their results to `report`, and work on every replica.

// Removes those of `candidates` that no blob of `objects` points to, unless `retention` keeps them for their age or for
// the archive. Null stands for all files. REQUIRES: the packs of `objects` are not joined meanwhile.
//   kUnavailable   try again later
Status PruneLfsFiles(txn::TransactionManager& transactions, objects::ObjectStore& objects,
                     const std::set<Sha256Digest>* candidates, const Retention& retention,
                     const ConfirmLfsRemoval& confirm, const std::stop_token& cancelled,
                     PruneReport& report);

// Notes in `report` the pointers to these files that a reference reaches.
Status FindReachedLfsFiles(txn::TransactionManager& transactions, objects::ObjectStore& objects,
                           const std::vector<Sha256Digest>& ids, const std::stop_token& cancelled,
                           PruneReport& report);

// Removes these files, whatever points to them. Those that do not exist are left out.
Status PurgeLfsFiles(txn::TransactionManager& transactions, const std::vector<Sha256Digest>& ids,
                     PruneReport& report);

}  // namespace quorate::cluster
