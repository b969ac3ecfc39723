#include "txn/commit_lfs_files.h"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/injected_bug.h"
#include "env/wait.h"
#include "txn/blocking.h"
#include "txn/conflict.h"
#include "txn/lfs_records.h"

namespace quorate::txn {
namespace {

using UploadedFiles = std::vector<std::unique_ptr<objects::QuarantinedPack>>;

Result<bool> AreNewLfsFiles(const Snapshot& snapshot, RepositoryId repository,
                            const UploadedFiles& files) {
  for (const auto& file : files) {
    if (QUORATE_TRY(FindLfsFile(snapshot, file->record().digest))) {
      return false;
    }
  }
  return QUORATE_TRY(snapshot.FindRepository(repository)).has_value();
}

// New files need no read barrier, because the leader verifies their records. A file with a record gets no entry, and
// a replica that lags may still have the record of one that was removed. A replica without a leader may lag far.
Result<Transaction> BeginLfsUpload(TransactionManager& transactions, RepositoryId repository,
                                   const UploadedFiles& files, const TransactionOptions& options) {
  if (transactions.members().leader != ReplicaId{}) {
    QUORATE_TRY(
        env::Await<Result<Snapshot>>([&](auto done) { transactions.ReadKnown(std::move(done)); }));
    Transaction known = QUORATE_TRY(transactions.Begin(options));
    if (QUORATE_TRY(AreNewLfsFiles(known.snapshot(), repository, files)) ||
        QUORATE_INJECTED(transactions.options().testing, trust_known_lfs_records)) {
      return known;
    }
  }
  QUORATE_TRY(AwaitSnapshot(transactions));
  return transactions.Begin(options);
}

}  // namespace

Status CommitLfsFiles(TransactionManager& transactions, RepositoryId repository,
                      std::vector<std::unique_ptr<objects::QuarantinedPack>> files,
                      std::string actor, std::int64_t now_unix_micros) {
  TransactionOptions options;
  options.actor = std::move(actor);
  Transaction transaction = QUORATE_TRY(BeginLfsUpload(transactions, repository, files, options));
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
  } while (SnapshotTooOldOf(outcome.error()) == nullptr && retry.Pause());
  return Error(Code::kUnavailable,
               "the repository changed while the file was stored; send it again");
}

}  // namespace quorate::txn
