// Adds LFS files to a repository, for threads that may wait for its group.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "objects/pack_installer.h"
#include "txn/transaction_manager.h"

namespace quorate::txn {

// Commits the files (objects::LfsReceiver::Finish()) as one transaction. After Ok() a majority has each on disk, also if
// another transaction was first.
//   kUnavailable      nothing was done; send the files again
//   kOutcomeUnknown   as TransactionManager::Commit()
Status CommitLfsFiles(TransactionManager& transactions, RepositoryId repository,
                      std::vector<std::unique_ptr<objects::QuarantinedPack>> files,
                      std::string actor, std::int64_t now_unix_micros);

}  // namespace quorate::txn
