#include "cluster/scrubbing/lfs_checks.h"

#include <fmt/format.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/partition/reached_lfs_files.h"
#include "env/device_error.h"
#include "objects/lfs_store.h"
#include "txn/lfs_records.h"

namespace quorate::cluster {
namespace {

Result<std::vector<Sha256Digest>> ListLfsIdsOf(Repository& repository) {
  std::vector<Sha256Digest> ids;
  const txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  QUORATE_TRY(txn::ForEachLfsFile(snapshot, [&ids](const txn::LfsFile& file) {
    ids.push_back(file.id);
    return Ok();
  }));
  return ids;
}

// With a new snapshot each time: the check may take hours, and purged bytes stay on the disk while one is held.
Result<bool> HasLfsFileNow(Repository& repository, const Sha256Digest& id) {
  const txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  return QUORATE_TRY(txn::FindLfsFile(snapshot, id)).has_value();
}

objects::Damage DescribeLfsDamage(const Sha256Digest& id, const Error& found,
                                  const Status& repaired) {
  using Kind = objects::Damage::Kind;
  if (!repaired && repaired.error().code() == Code::kInternal) {
    // The folders of the replica are damaged. As with a pack, only a copy of the replica helps.
    return {.kind = Kind::kPack,
            .name = objects::NameOfLfsFile(id),
            .reason = repaired.error().message()};
  }
  std::string reason = found.message();
  if (!repaired && repaired.error().code() != Code::kCorruption) {
    reason += "; it may be intact elsewhere, but the repair failed: " + repaired.error().message();
  }
  return {.kind = repaired ? Kind::kRepairedLfsFile : Kind::kLfsFile,
          .name = id.ToHex(),
          .reason = std::move(reason)};
}

}  // namespace

Status CheckLfsFiles(Repository& repository, const CheckOptions& options,
                     objects::FsckReport& report) {
  constexpr std::size_t kFilesPerStep = 100;
  const std::vector<Sha256Digest> ids = QUORATE_TRY(ListLfsIdsOf(repository));
  const auto proceed = [&options](std::size_t) {
    return options.cancelled.stop_requested()
               ? Status(Error(Code::kCancelled, "the check was stopped"))
               : Ok();
  };
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (i % kFilesPerStep == 0) {
      options.on_step(fmt::format("hashing LFS files: {} of {}\r", i, ids.size()));
    }
    const Status checked = repository.objects().lfs().Check(ids[i], proceed);
    QUORATE_TRY(proceed(0));
    if (env::IsShortage(checked)) {
      return checked.error();
    }
    if (checked || !QUORATE_TRY(txn::KeepsLfsBytes(
                       QUORATE_TRY(repository.transactions().LocalSnapshot()), ids[i]))) {
      continue;
    }
    const Status repaired = repository.RepairLfsFile(ids[i], options.cancelled);
    QUORATE_TRY(proceed(0));
    if (env::IsShortage(repaired)) {
      return repaired.error();
    }
    report.found += repaired ? 0 : 1;
    if (report.damages.size() < objects::FsckReport::kDamagesMax) {
      report.damages.push_back(DescribeLfsDamage(ids[i], checked.error(), repaired));
    }
  }
  return Ok();
}

Status FindLostLfsFiles(Repository& repository, const CheckOptions& options, CheckReport& report) {
  if (!options.lists_lost_lfs_files) {
    return Ok();
  }
  txn::Snapshot snapshot = QUORATE_TRY(repository.transactions().LocalSnapshot());
  report.lfs_files = QUORATE_TRY(ListLfsIdsOf(repository)).size();
  options.on_step("looking for LFS pointers without a file");
  const auto visit = [&](const git::LfsPointer& pointer, const git::ObjectId&,
                         std::string_view path) -> Status {
    if (pointer.size > 0 && !QUORATE_TRY(HasLfsFileNow(repository, pointer.id)) &&
        ++report.lfs_files_lost <= objects::FsckReport::kDamagesMax) {
      report.first_lost.push_back({.id = pointer.id, .path = std::string(path)});
    }
    return Ok();
  };
  return ForEachReachedLfsPointer(std::move(snapshot), repository.objects(), visit,
                                  options.cancelled);
}

}  // namespace quorate::cluster
