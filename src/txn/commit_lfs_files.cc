#include "txn/commit_lfs_files.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/injected_bug.h"
#include "env/wait.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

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

}  // namespace

Status CommitLfsFiles(TransactionManager& transactions, RepositoryId repository,
                      std::vector<std::unique_ptr<objects::QuarantinedPack>> files,
                      std::string actor, std::int64_t now_unix_micros) {
  // New files need no read barrier, because the leader verifies their records. A file with a record gets no entry, and
  // a replica that lags may still have the record of one that was removed. A replica without a leader may lag far.
  bool is_tentative = transactions.members().leader != ReplicaId{};
  if (is_tentative) {
    QUORATE_TRY(
        env::Await<Result<Snapshot>>([&](auto done) { transactions.ReadKnown(std::move(done)); }));
  }
  const Error changed(Code::kUnavailable,
                      "the repository changed while the file was stored; send it again");
  std::vector<Sha256Digest> staged;
  const auto stage = [&](Transaction& transaction) -> Status {
    if (std::exchange(is_tentative, false) &&
        !QUORATE_TRY(AreNewLfsFiles(transaction.snapshot(), repository, files)) &&
        !QUORATE_INJECTED(transactions.options().testing, trust_known_lfs_records)) {
      return changed;
    }
    // A lost race has discarded the bytes, but its winner has probably brought the same files.
    for (const Sha256Digest& id : staged) {
      if (!QUORATE_TRY(KeepsLfsBytes(transaction.snapshot(), id))) {
        return changed;
      }
    }
    QUORATE_TRY(transaction.DeclareKeyRead(kPurgeListKey));
    for (const auto& file : files) {
      QUORATE_TRY(CheckBringsNoPurged(transaction.snapshot(), file->record().digest));
    }
    for (const auto& file : files) {
      staged.push_back(file->record().digest);
    }
    for (auto& file : std::exchange(files, {})) {
      QUORATE_TRY(StageLfsFile(transaction, repository, std::move(file), now_unix_micros));
    }
    return Ok();
  };
  return StatusOf(RunTransaction(transactions,
                                 {.actor = std::move(actor),
                                  .isolation = Isolation::kSerializable,
                                  .is_tentative = is_tentative,
                                  .awaits_apply = false},
                                 stage));
}

}  // namespace quorate::txn
