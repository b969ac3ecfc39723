#include "txn/commit_lfs_files.h"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/wait.h"
#include "txn/blocking.h"
#include "txn/lfs_records.h"

namespace quorate::txn {

Status CommitLfsFiles(TransactionManager& transactions, RepositoryId repository,
                      std::vector<std::unique_ptr<objects::QuarantinedPack>> files,
                      std::string actor, std::int64_t now_unix_micros) {
  // A replica that lags may still have the record of a file that was removed.
  QUORATE_TRY(AwaitSnapshot(transactions));
  TransactionOptions options;
  options.actor = std::move(actor);
  Transaction transaction = QUORATE_TRY(transactions.Begin(std::move(options)));
  std::vector<Sha256Digest> ids;
  ids.reserve(files.size());
  for (std::unique_ptr<objects::QuarantinedPack>& file : files) {
    ids.push_back(file->record().digest);
    QUORATE_TRY(StageLfsFile(transaction, repository, std::move(file), now_unix_micros));
  }
  const Result<CommitOutcome> outcome = AwaitCommit(transactions, std::move(transaction));
  if (outcome || outcome.error().code() != Code::kConflict) {
    return outcome ? Ok() : Status(outcome.error());
  }
  // The winner may not be committed yet. A read barrier does not wait for it, so this looks several times.
  env::Retry retry({.pause = std::chrono::milliseconds(20), .attempts = 100});
  do {
    const Snapshot snapshot = QUORATE_TRY(AwaitSnapshot(transactions));
    while (!ids.empty() && QUORATE_TRY(FindLfsFile(snapshot, ids.back()))) {
      ids.pop_back();
    }
    if (ids.empty()) {
      return Ok();
    }
  } while (retry.Pause());
  return Error(Code::kUnavailable,
               "the repository changed while the file was stored; send it again");
}

}  // namespace quorate::txn
