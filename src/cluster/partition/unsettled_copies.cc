#include "cluster/partition/unsettled_copies.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/wait.h"
#include "git/object/lfs_pointer.h"
#include "objects/lfs_store.h"
#include "objects/unsettled_files.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"

namespace quorate::cluster {
namespace {

// Has the next sweep remove purged LFS files that have bytes but no record. Adds their paths to `paths`.
Status DropLateLfsFiles(Partition& partition, env::FileSystem& files,
                        const std::vector<git::ObjectId>& purged, std::set<std::string>& paths) {
  objects::LfsStore& lfs = partition.objects().lfs();
  const txn::Snapshot snapshot = QUORATE_TRY(partition.transactions().LocalSnapshot());
  for (const git::ObjectId& id : purged) {
    const std::optional<Sha256Digest> file = git::ParseLfsId(id.ToHex());
    if (file && files.Exists(lfs.PathOf(*file)) &&
        !QUORATE_TRY(txn::FindLfsFile(snapshot, *file))) {
      lfs.Drop(snapshot.lsn(), *file);
      paths.insert(objects::NameOfLfsFile(*file));
    }
  }
  return Ok();
}

}  // namespace

Status EraseUnsettledCopies(Partition& partition, env::FileSystem& files,
                            const std::stop_token& cancelled) {
  objects::ObjectStore& store = partition.objects();
  txn::TransactionManager& transactions = partition.transactions();
  const std::vector<git::ObjectId> purged =
      QUORATE_TRY(txn::ReadPurgeList(QUORATE_TRY(transactions.LocalSnapshot())));
  env::Retry retry({.pause = std::chrono::milliseconds(200),
                    .timeout = transactions.pace().Extend(std::chrono::seconds(15)),
                    .cancelled = env::OnStop(cancelled)});
  // A transfer that begins later is none of this purge's business, unless its index shows a purged object.
  std::set<std::string> earlier = QUORATE_TRY(FindUnsettledFiles(store, files, purged)).unknown;
  for (;;) {
    QUORATE_TRY(store.DropRefusedPacks(transactions.status().applied));
    store.lfs().DiscardUnfinished();
    objects::UnsettledFiles found = QUORATE_TRY(FindUnsettledFiles(store, files, purged));
    QUORATE_TRY(DropLateLfsFiles(partition, files, purged, found.with_purged));
    std::erase_if(earlier, [&found](const auto& path) { return !found.unknown.contains(path); });
    if (found.with_purged.empty() && earlier.empty()) {
      return Ok();
    }
    if (!retry.Pause()) {
      return Error(Code::kDeadlineExceeded,
                   fmt::format("a push, a copy or the repair of an LFS file has not ended, and {} "
                               "may have the bytes",
                               *(found.with_purged.empty() ? earlier : found.with_purged).begin()));
    }
    QUORATE_TRY(transactions.SyncObjects());
    QUORATE_TRY(partition.SweepLfsFiles());
  }
}

}  // namespace quorate::cluster
