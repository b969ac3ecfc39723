#include "cluster/partition/lfs_prune.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <stop_token>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/injected_bug.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/history_age.h"
#include "cluster/partition/partition.h"
#include "cluster/partition/reached_lfs_files.h"
#include "txn/blocking.h"
#include "txn/lfs_records.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kLfsRemovalsPerEntry = 10'000;

// Calls `prepare` for each transaction, until `ids` is empty.
Status RemoveLfsFiles(txn::TransactionManager& transactions, const OldLfsFiles& old,
                      std::set<Sha256Digest>& ids,
                      const std::function<Status(txn::Transaction&)>& prepare,
                      PruneReport& report) {
  std::uint64_t files = 0;
  std::uint64_t bytes = 0;
  auto end = ids.begin();
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(prepare(transaction));
    files = bytes = 0;
    for (end = ids.begin(); end != ids.end() && files < kLfsRemovalsPerEntry; ++end) {
      const auto file = QUORATE_TRY(txn::FindLfsFile(transaction.snapshot(), *end));
      if (file && old.Contains(*file)) {
        QUORATE_TRY(txn::StageLfsRemoval(transaction, *end));
        ++files;
        bytes += file->size;
      }
    }
    return Ok();
  };
  while (!ids.empty()) {
    const Result<txn::CommitOutcome> outcome =
        txn::RunTransaction(transactions, {.isolation = txn::Isolation::kSerializable}, stage);
    if (!outcome && outcome.error().code() == Code::kConflict) {
      return Error(Code::kUnavailable,
                   "pruning of LFS files found no moment between two pushes; try again");
    }
    const Lsn entry = QUORATE_TRY(outcome).lsn;
    report.entry = std::max(report.entry, entry);
    report.lfs_files += files;
    report.lfs_bytes += bytes;
    ids.erase(ids.begin(), end);
  }
  return Ok();
}

// Each refusal takes a file from `ids`, or is an error.
Status NarrowUntilConfirmed(objects::UnusedLfsFiles& unused, const ConfirmLfsRemoval& confirm,
                            std::set<Sha256Digest>& ids) {
  for (;;) {
    const std::size_t asked = ids.size();
    const auto still_holds = [&]() -> Result<bool> {
      QUORATE_TRY(unused.Narrow(ids));
      return ids.size() == asked;
    };
    if (QUORATE_TRY(confirm(ids, still_holds))) {
      return Ok();
    }
    QUORATE_CHECK(ids.size() < asked);
  }
}

}  // namespace

Status PruneLfsFiles(txn::TransactionManager& transactions, objects::ObjectStore& objects,
                     const std::set<Sha256Digest>* candidates, const Retention& retention,
                     const ConfirmLfsRemoval& confirm, const std::stop_token& cancelled,
                     PruneReport& report) {
  std::set<Sha256Digest> ids;
  OldLfsFiles old;
  {
    const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(transactions));
    old = QUORATE_TRY(OldLfsFiles::Find(snapshot, retention.last_old));
    QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&](const txn::LfsFile& file) {
      if (old.Contains(file)) {
        ids.insert(file.id);
      }
      return Ok();
    }));
  }
  if (candidates != nullptr) {
    std::erase_if(ids, [candidates](const Sha256Digest& id) { return !candidates->contains(id); });
  }
  if (ids.empty()) {
    return Ok();
  }
  const std::unique_ptr<objects::UnusedLfsFiles> unused = objects.NewUnusedLfsFiles(cancelled);
  if (!QUORATE_INJECTED(injected_bugs, prune_needed_lfs_files)) {
    QUORATE_TRY(unused->Narrow(ids));
  }
  const std::size_t before = ids.size();
  QUORATE_TRY(
      SpareLfsFilesAfter(QUORATE_TRY(transactions.LocalSnapshot()), retention.archived, ids));
  report.waits_for_archive = report.waits_for_archive || ids.size() < before;
  if (!QUORATE_INJECTED(injected_bugs, prune_needed_lfs_files)) {
    QUORATE_TRY(NarrowUntilConfirmed(*unused, confirm, ids));
  }
  const auto prepare = [&](txn::Transaction& transaction) -> Status {
    if (QUORATE_TRY(transaction.FindKey(kRestoreKey))) {
      return Error(Code::kUnavailable, "the repository is being restored");
    }
    // Every push moves a reference, so one after the snapshot is a conflict. The scan reads the packs of earlier ones.
    QUORATE_TRY(transaction.DeclareRefPrefixRead(kFirstRepository, ""));
    QUORATE_TRY(transaction.FindHead(kFirstRepository));
    return QUORATE_INJECTED(injected_bugs, prune_needed_lfs_files) ? Ok() : unused->Narrow(ids);
  };
  return RemoveLfsFiles(transactions, old, ids, prepare, report);
}

Status FindReachedLfsFiles(txn::TransactionManager& transactions, objects::ObjectStore& objects,
                           const std::vector<Sha256Digest>& ids, const std::stop_token& cancelled,
                           PruneReport& report) {
  txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(transactions));
  std::set<Sha256Digest> stored;
  for (const Sha256Digest& id : ids) {
    if (QUORATE_TRY(txn::FindLfsFile(snapshot, id))) {
      stored.insert(id);
    }
  }
  const auto visit = [&](const git::LfsPointer& pointer, const git::ObjectId& blob,
                         std::string_view) {
    if (stored.contains(pointer.id)) {
      report.still_reached.push_back(blob);
      report.reached_pointers.emplace(blob, pointer.id);
    }
    return Ok();
  };
  return stored.empty() ? Ok()
                        : ForEachReachedLfsPointer(std::move(snapshot), objects, visit, cancelled);
}

Status PurgeLfsFiles(txn::TransactionManager& transactions, const std::vector<Sha256Digest>& ids,
                     PruneReport& report) {
  std::set<Sha256Digest> left(ids.begin(), ids.end());
  return RemoveLfsFiles(
      transactions, OldLfsFiles::All(), left, [](const txn::Transaction&) { return Ok(); }, report);
}

}  // namespace quorate::cluster
