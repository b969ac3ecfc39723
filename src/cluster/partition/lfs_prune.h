// These functions remove the records of LFS files through log entries. Each replica removes the
// bytes later (objects::LfsStore::Sweep()).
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

// Asks the second witness to confirm a removal. If the witness refuses, the function calls
// `still_holds`, and returns false if a later push was the reason.
using ConfirmLfsRemoval = std::function<Result<bool>(
    const std::set<Sha256Digest>& ids, const std::function<Result<bool>()>& still_holds)>;

// The functions below block, add their results to `report`, and work on every replica.

// Removes the files in `candidates` that no blob of `objects` points to, unless `retention` keeps
// them because of their age or for the archive. If `candidates` is null, all files are candidates.
// Returns kUnavailable if the caller should try again later.
// REQUIRES: `objects` is not repacked during the call.
Status PruneLfsFiles(txn::TransactionManager& transactions, objects::ObjectStore& objects,
                     const std::set<Sha256Digest>* candidates, const Retention& retention,
                     const ConfirmLfsRemoval& confirm, const std::stop_token& cancelled,
                     PruneReport& report);

// Adds to `report` the pointers to these files that are reachable from a reference.
Status FindReachedLfsFiles(txn::TransactionManager& transactions, objects::ObjectStore& objects,
                           const std::vector<Sha256Digest>& ids, const std::stop_token& cancelled,
                           PruneReport& report);

// Removes these files, even if pointers to them exist. Skips files that do not exist.
Status PurgeLfsFiles(txn::TransactionManager& transactions, const std::vector<Sha256Digest>& ids,
                     PruneReport& report);

}  // namespace quorate::cluster
