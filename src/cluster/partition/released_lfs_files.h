// An LFS file is released when a pruning removes a pointer to it. Only released files may be pruned without a request,
// because the pointers of any other file may be in another repository. Two kinds of keys outlast the removed objects:
//
//   prune/lfs/HEX     this file is released. The value is the time in its record, so the key does not apply to a later upload
//   prune/lfs-store   a removed commit had a .lfsconfig with a URL
//
// All functions block.
#pragma once

#include <set>
#include <stop_token>

#include "base/digest.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "objects/drop_plan.h"
#include "objects/object_store.h"
#include "txn/lfs_records.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// Returns the object id of the pointer that git-lfs writes for a file.
Result<git::ObjectId> IdOfUsualPointer(git::ObjectFormat format, const txn::LfsFile& file);

struct LfsRelease {
  std::set<Sha256Digest> files;  // The stored files that the objects of the plan point to.
  bool names_store = false;      // True if a commit of the plan has a .lfsconfig with a URL.
};

// Records the LFS files that `plan` releases. Must be called before `plan` is committed. A full
// disk may refuse the keys, which is not an error.
Result<LfsRelease> RecordLfsRelease(txn::TransactionManager& transactions,
                                    objects::ObjectStore& objects, const objects::DropPlan& plan,
                                    const std::stop_token& cancelled);

// Returns `released` together with the files that earlier prunings have released. Returns no files
// if HEAD, a branch or a removed commit has a .lfsconfig with a URL, because all copies of that
// history use the same LFS store.
Result<std::set<Sha256Digest>> FindPrunableLfsFiles(txn::TransactionManager& transactions,
                                                    objects::ObjectStore& objects,
                                                    std::set<Sha256Digest> released,
                                                    const std::stop_token& cancelled);

// Deletes the keys of the files that are gone.
Status ForgetRemovedLfsFiles(txn::TransactionManager& transactions);

}  // namespace quorate::cluster
