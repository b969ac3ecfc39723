#include "archive/write/lfs_expiry.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "archive/format/repository_files.h"
#include "archive/format/segment.h"
#include "base/check.h"
#include "base/fault_point.h"
#include "base/ids.h"

namespace quorate::archive {
namespace {

// An interrupted run leaves its mark, and cannot be told from a slow run. So a run deletes only for some time, and its mark
// stays much longer. Both count running time.
constexpr std::chrono::seconds kDeletesFor = std::chrono::days(1);
constexpr std::chrono::seconds kMarkStays = std::chrono::days(7);

// Visits the names of the segments, packs and claims of all repositories.
Status ForEachSegmentName(const ArchiveFiles& files,
                          const std::function<Status(PartitionId, const SegmentName&)>& visit) {
  for (const PartitionId partition : QUORATE_TRY(ListPartitions(files))) {
    for (const ListedFile& file : QUORATE_TRY(files.List(FolderOf(partition)))) {
      const std::optional<SegmentName> name = SegmentName::Parse(file.name);
      QUORATE_TRY(name ? visit(partition, *name) : Ok());
    }
  }
  return Ok();
}

}  // namespace

Result<LfsExpiry> LfsExpiry::Plan(const ArchiveFiles& files,
                                  const std::set<std::string>& expiring) {
  LfsExpiry expiry;
  for (const std::string& folder : QUORATE_TRY(ListLfsFolders(files))) {
    for (const LfsCopy& copy : QUORATE_TRY(ListLfsCopies(files, folder, Storage::Sizes::kWanted))) {
      expiry.unneeded_.emplace(copy.stem, copy);
    }
  }
  // Claims are few. The segments are read only before a deletion, in case a claim is lost.
  QUORATE_TRY(expiry.unneeded_.empty() ? Ok() : expiry.SpareClaimed(files, expiring, true));
  QUORATE_TRY(expiry.unneeded_.empty() ? Ok() : expiry.SpareNamed(files, expiring));
  if (!expiry.unneeded_.empty() && !expiry.damaged_claims_.empty()) {
    return expiry.damaged_claims_.begin()->second;
  }
  return expiry;
}

std::vector<ListedFile> LfsExpiry::unneeded() const {
  std::vector<ListedFile> listed;
  listed.reserve(unneeded_.size());
  for (const auto& [stem, copy] : unneeded_) {
    listed.push_back({.name = copy.path(), .bytes = copy.bytes});
  }
  return listed;
}

Status LfsExpiry::Run(ArchiveFiles& files, const std::function<std::int64_t()>& running_seconds,
                      const std::function<void(const ListedFile&)>& on_deleted) {
  const std::int64_t begun = running_seconds();
  QUORATE_TRY(RemoveOldMarks(files, begun, kMarkStays));
  if (unneeded_.empty()) {
    return Ok();
  }
  const std::string mark = QUORATE_TRY(WriteMark(files, unneeded(), begun));
  QUORATE_FAULT("archive.after_mark");
  QUORATE_TRY(SpareClaimed(files, {}, false));
  for (const auto& [stem, copy] : unneeded_) {
    if (running_seconds() > begun + kDeletesFor.count()) {
      break;
    }
    QUORATE_CHECK(damaged_claims_.empty() && !spared_.contains(stem));
    QUORATE_TRY(files.Remove(copy.path()));
    on_deleted({.name = copy.path(), .bytes = copy.bytes});
  }
  return files.Remove(mark);
}

void LfsExpiry::Spare(const ArchiveFiles& files, const std::set<Sha256Digest>& ids) {
  for (const Sha256Digest& id : ids) {
    if (std::string stem = files.StemOf(id); unneeded_.erase(stem) > 0) {
      spared_.insert(std::move(stem));
    }
  }
}

// Reads each claim once. With `trusts_segments`, its segment stands in for one that is damaged.
Status LfsExpiry::SpareClaimed(const ArchiveFiles& files, const std::set<std::string>& expiring,
                               bool trusts_segments) {
  return ForEachSegmentName(files, [&](PartitionId partition, const SegmentName& name) -> Status {
    const std::string path = FolderOf(partition) + name.ToString();
    if (name.kind != SegmentName::Kind::kClaim || expiring.contains(path) ||
        !claims_read_.insert(path).second) {
      return Ok();
    }
    const Result<std::set<Sha256Digest>> ids = ReadClaim(files, path);
    if (!ids) {
      damaged_claims_.emplace(path, ids.error());
      return trusts_segments && ids.error().code() == Code::kCorruption ? Ok()
                                                                        : Status(ids.error());
    }
    Spare(files, *ids);
    return Ok();
  });
}

// Its claim stands in for a segment that is damaged.
Status LfsExpiry::SpareNamed(const ArchiveFiles& files, const std::set<std::string>& expiring) {
  return ForEachSegmentName(files, [&](PartitionId partition, const SegmentName& name) -> Status {
    if (!name.is_segment() || expiring.contains(FolderOf(partition) + name.ToString())) {
      return Ok();
    }
    const Result<StoredSegment> read = ReadSegment(files, partition, name);
    if (!read) {
      return read.error().code() == Code::kCorruption ? Ok() : Status(read.error());
    }
    damaged_claims_.erase(FolderOf(partition) + read->segment.claim_file);
    Spare(files, LfsFilesOf(read->segment));
    return Ok();
  });
}

}  // namespace quorate::archive
