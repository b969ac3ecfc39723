#include "cluster/housekeeping/fork_lfs_files.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/fault_point.h"
#include "cluster/partition/reached_lfs_files.h"
#include "objects/lfs_store.h"
#include "txn/blocking.h"
#include "txn/commit_lfs_files.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

constexpr std::size_t kForkedFilesPerEntry = 2000;

Result<std::map<Sha256Digest, std::uint64_t>> FindFilesForFork(const txn::Snapshot& forked,
                                                               Repository& fork,
                                                               const std::stop_token& cancelled) {
  std::map<Sha256Digest, std::uint64_t> sizes;
  const auto visit = [&](const git::LfsPointer& pointer, const git::ObjectId&,
                         std::string_view) -> Status {
    if (const auto file = QUORATE_TRY(txn::FindLfsFile(forked, pointer.id))) {
      sizes.emplace(file->id, file->size);
    }
    return Ok();
  };
  QUORATE_TRY(ForEachReachedLfsPointer(QUORATE_TRY(txn::AwaitSnapshot(fork.transactions())),
                                       fork.objects(), visit, cancelled));
  return sizes;
}

Result<std::unique_ptr<objects::QuarantinedPack>> AdoptForFork(Repository& origin, Repository& fork,
                                                               const Sha256Digest& id,
                                                               std::uint64_t size) {
  objects::LfsStore& lfs = fork.objects().lfs();
  if (auto linked = lfs.Adopt(id, size)) {
    return linked;
  }
  QUORATE_TRY(origin.RepairLfsFile(id, fork.closing()));
  QUORATE_TRY(lfs.Copy(
      {.digest = id, .entry = {}, .kind = objects::PackKind::kLfsFile},
      [&](std::uint64_t offset) { return origin.objects().lfs().Read(id, offset, 1 << 20); }));
  return lfs.Adopt(id, size);
}

Error FilesChangedDuringFork() {
  return {Code::kUnavailable, "LFS files were removed meanwhile; try again"};
}

// The bucket keeps a copy while any repository names it. If the origin still does after the fork's commit, then no search
// can have missed both.
Status NameCopiesInFork(Repository& origin, const std::vector<txn::LfsFile>& files,
                        Repository& fork, const std::string& actor) {
  const auto stage = [&files](txn::Transaction& transaction) -> Status {
    QUORATE_TRY(transaction.DeclareKeyRead(txn::kPurgeListKey));
    for (const txn::LfsFile& file : files) {
      QUORATE_TRY(txn::CheckBringsNoPurged(transaction.snapshot(), file.id));
      QUORATE_TRY(txn::StageLfsCopy(transaction, file));
    }
    return Ok();
  };
  QUORATE_TRY(txn::RunTransaction(
      fork.transactions(), {.actor = actor, .isolation = txn::Isolation::kSerializable}, stage));
  const txn::Snapshot now = QUORATE_TRY(txn::AwaitSnapshot(origin.transactions()));
  for (const txn::LfsFile& file : files) {
    if (QUORATE_TRY(txn::FindLfsFile(now, file.id)).value_or(txn::LfsFile()).copy != file.copy) {
      return FilesChangedDuringFork();
    }
  }
  return Ok();
}

// Returns those of the files that are on the origin's disks.
Result<std::vector<Sha256Digest>> KeepFilesOnDisk(Repository& origin,
                                                  std::vector<Sha256Digest> ids) {
  const txn::Snapshot now = QUORATE_TRY(txn::AwaitSnapshot(origin.transactions()));
  std::erase_if(ids, [&now](const Sha256Digest& id) {
    const Result<bool> keeps = txn::KeepsLfsBytes(now, id);
    return keeps && !*keeps;
  });
  return ids;
}

}  // namespace

Status ForkLfsFiles(ObjectTasks& tasks, Repository& origin, const txn::Snapshot& forked,
                    Repository& fork, const ForkOptions& options, const env::WallClock& clock) {
  if (!QUORATE_TRY(forked.HasHadLfsFiles())) {
    return Ok();
  }
  QUORATE_FAULT("cluster.fork_before_lfs");
  const auto sizes = QUORATE_TRY(FindFilesForFork(forked, fork, options.cancelled));
  return LinkLfsFiles(tasks, origin, sizes, fork, options.actor, clock);
}

Status LinkLfsFiles(ObjectTasks& tasks, Repository& origin,
                    const std::map<Sha256Digest, std::uint64_t>& sizes, Repository& fork,
                    const std::string& actor, const env::WallClock& clock) {
  for (auto next = sizes.begin(); next != sizes.end();) {
    std::vector<Sha256Digest> ids;
    for (; next != sizes.end() && ids.size() < kForkedFilesPerEntry; ++next) {
      ids.push_back(next->first);
    }
    const objects::LfsStore::Hold hold =
        origin.objects().lfs().HoldAll();  // Files may move to a bucket.
    if (const auto on_disk = QUORATE_TRY(KeepFilesOnDisk(origin, ids)); !on_disk.empty()) {
      tasks.ShareLfsFiles(origin, on_disk, fork);
    }
    const txn::Snapshot now = QUORATE_TRY(txn::AwaitSnapshot(origin.transactions()));
    const std::int64_t added = clock.Now().count();
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    std::vector<txn::LfsFile> in_bucket;
    for (const Sha256Digest& id : ids) {
      const std::optional<txn::LfsFile> file = QUORATE_TRY(txn::FindLfsFile(now, id));
      if (!file) {
        return FilesChangedDuringFork();
      }
      if (file->is_in_bucket()) {
        in_bucket.emplace_back(*file).added_unix_micros = added;
      } else {
        files.push_back(QUORATE_TRY(AdoptForFork(origin, fork, id, sizes.at(id))));
      }
    }
    QUORATE_TRY(files.empty() ? Ok()
                              : txn::CommitLfsFiles(fork.transactions(), fork.id(),
                                                    std::move(files), actor, added));
    QUORATE_TRY(in_bucket.empty() ? Ok() : NameCopiesInFork(origin, in_bucket, fork, actor));
  }
  return Ok();
}

}  // namespace quorate::cluster
