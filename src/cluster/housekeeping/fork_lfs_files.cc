#include "cluster/housekeeping/fork_lfs_files.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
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
  QUORATE_TRY(origin.RepairLfsFile(id));
  QUORATE_TRY(lfs.Copy(
      {.digest = id, .entry = {}, .kind = objects::PackKind::kLfsFile},
      [&](std::uint64_t offset) { return origin.objects().lfs().Read(id, offset, 1 << 20); }));
  return lfs.Adopt(id, size);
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
    tasks.ShareLfsFiles(origin, ids, fork);
    const txn::Snapshot now = QUORATE_TRY(txn::AwaitSnapshot(origin.transactions()));
    std::vector<std::unique_ptr<objects::QuarantinedPack>> files;
    files.reserve(ids.size());
    for (const Sha256Digest& id : ids) {
      if (!QUORATE_TRY(txn::FindLfsFile(now, id))) {
        return Error(Code::kUnavailable, "LFS files were removed meanwhile; try again");
      }
      files.push_back(QUORATE_TRY(AdoptForFork(origin, fork, id, sizes.at(id))));
    }
    QUORATE_TRY(txn::CommitLfsFiles(fork.transactions(), fork.id(), std::move(files), actor,
                                    clock.Now().count()));
  }
  return Ok();
}

}  // namespace quorate::cluster
