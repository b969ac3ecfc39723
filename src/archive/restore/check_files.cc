#include "archive/restore/check_files.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "archive/format/lfs_copies.h"
#include "archive/format/repository_files.h"
#include "archive/format/segment_chain.h"
#include "base/digest.h"

namespace quorate::archive {
namespace {

class FileCheck {
 public:
  FileCheck(const ArchiveFiles& files, std::set<std::string> verified,
            const std::function<void(const FileDamage&)>& on_damage)
      : files_(files), verified_(std::move(verified)), on_damage_(on_damage) {}

  // The files that the state needs were read for it.
  Status CheckServer() {
    const std::vector<ManifestFileName> names = QUORATE_TRY(ListManifestFiles(files_));
    std::set<std::string> present;
    for (const ManifestFileName& name : names) {
      present.insert(name.ToString());
    }
    for (const ManifestFileName& name : names) {
      const Result<ManifestFile> file = ReadManifestFile(files_, name);
      if (!file) {
        QUORATE_TRY(Report(file.error(), false));
        continue;
      }
      // Expiry deletes only the oldest files. After a repeated write or a change of leader, two may follow one of those.
      const std::optional<ManifestFileName> before = ManifestFileName::Parse(file->follows.name);
      if (before && !present.contains(file->follows.name) && &name != &names.front() &&
          IsOrderedBefore(names.front(), *before)) {
        QUORATE_TRY(Report(Damaged(before->path(), "it is missing"), false));
      }
    }
    return Ok();
  }

  // `needed` is the timeline of the state; 0: none is.
  Status CheckPartition(PartitionId partition, std::uint32_t needed) {
    for (const auto& [timeline, names] : QUORATE_TRY(ListTimelines(files_, partition))) {
      const SegmentChain chain(names);
      const bool has_base = chain.size() > 0 && chain.segments().front().is_base();
      const Lsn based = has_base ? chain.segments().front().range.last : Lsn{};
      std::map<std::string, std::string> digests;
      std::vector<std::pair<SegmentName, Predecessor>> links;
      for (const SegmentName& name : names) {
        const bool is_needed =
            timeline == needed &&
            (name.range.last > based ||
             (has_base && name.ToString() == chain.segments().front().ToString()));
        const Result<StoredSegment> read = ReadSegment(files_, partition, name);
        digests[name.ToString()] = read ? read->link.digest : "";
        QUORATE_TRY(read ? CheckPacks(partition, read->segment, is_needed)
                         : Report(read.error(), is_needed));
        for (const Sha256Digest& id : read ? LfsFilesOf(read->segment) : std::set<Sha256Digest>()) {
          lfs_files_[files_.StemOf(id)] |= is_needed;
        }
        if (read && !read->segment.follows.name.empty()) {
          links.emplace_back(name, read->segment.follows);
        }
      }
      const Lsn oldest = std::ranges::min(names, {}, [](const SegmentName& name) {
                           return name.range.last;
                         }).range.last;
      for (const auto& [name, before] : links) {
        const Lsn ends = name.is_base() ? name.range.last : name.range.after;
        const auto found = digests.find(before.name);
        const bool has_expired = found == digests.end() && ends <= based && ends <= oldest;
        if (!has_expired && (found == digests.end() ||
                             (!found->second.empty() && found->second != before.digest))) {
          QUORATE_TRY(Report(Damaged(FolderOf(partition) + before.name,
                                     found == digests.end() ? "it is missing" : "it was replaced"),
                             timeline == needed && ends > based));
        }
      }
    }
    return Ok();
  }

  // After the partitions, because a file is written before its segment. Also reads the copies that no segment needs.
  Status CheckLfsFiles() {
    for (const std::string& folder : QUORATE_TRY(ListLfsFolders(files_))) {
      std::map<std::string, std::vector<LfsCopy>> by_stem;
      for (const LfsCopy& copy : QUORATE_TRY(ListLfsCopies(files_, folder))) {
        by_stem[copy.stem].push_back(copy);
      }
      for (const auto& [stem, copies] : by_stem) {
        const auto named = lfs_files_.extract(stem);
        QUORATE_TRY(CheckCopies(copies, named && named.mapped()));
      }
    }
    for (const auto& [stem, is_needed] : lfs_files_) {
      QUORATE_TRY(Report(Damaged(LfsCopy{.stem = stem}.path(), "it is missing"), is_needed));
    }
    return Ok();
  }

 private:
  // Checks the copies of one LFS file. An intact copy makes up for the others.
  Status CheckCopies(const std::vector<LfsCopy>& copies, bool is_needed) {
    std::vector<Error> failures;
    for (const LfsCopy& copy : copies) {
      if (const Status read = verified_.contains(copy.path()) ? Ok() : CheckLfsCopy(files_, copy);
          !read) {
        failures.push_back(read.error());
      }
    }
    for (const Error& failure : failures) {
      QUORATE_TRY(Report(failure, is_needed && failures.size() == copies.size()));
    }
    return Ok();
  }

  Status CheckPacks(PartitionId partition, const Segment& segment, bool is_needed) {
    std::vector<SharedPack> packs = segment.needs;
    if (!segment.pack_file.empty()) {
      packs.push_back(PackOf(partition, segment));
    }
    if (!segment.claim_file.empty()) {
      packs.push_back(
          {.path = FolderOf(partition) + segment.claim_file, .digest = segment.claim_digest});
    }
    for (const SharedPack& pack : packs) {
      if (verified_.contains(pack.path)) {
        continue;
      }
      const Status read = ReadPack(files_, pack, [](std::string_view) { return Ok(); });
      if (read) {
        verified_.insert(pack.path);
      }
      QUORATE_TRY(read ? read : Report(read.error(), is_needed));
    }
    return Ok();
  }

  Status Report(const Error& error, bool is_needed) {
    if (error.code() != Code::kCorruption) {
      return error;
    }
    on_damage_({.message = error.message(), .is_needed = is_needed});
    return Ok();
  }

  const ArchiveFiles& files_;
  std::set<std::string> verified_;
  std::map<std::string, bool>
      lfs_files_;  // The stems that segments name, and whether a needed one does.
  const std::function<void(const FileDamage&)>& on_damage_;
};

}  // namespace

Status CheckFiles(const ArchiveFiles& files, const Contents& contents, const Until& until,
                  std::set<std::string> verified,
                  const std::function<void(const FileDamage&)>& on_damage) {
  FileCheck check(files, std::move(verified), on_damage);
  QUORATE_TRY(check.CheckServer());
  std::map<PartitionId, std::uint32_t> needed;
  for (const ArchivedRepository& archived : contents.repositories) {
    const std::vector<SegmentName> names = QUORATE_TRY(FindTimeline(files, archived, until));
    needed[archived.partition] = names.empty() ? 0 : names.front().timeline;
  }
  for (const PartitionId partition : QUORATE_TRY(ListPartitions(files))) {
    QUORATE_TRY(check.CheckPartition(partition, needed[partition]));
  }
  return check.CheckLfsFiles();
}

}  // namespace quorate::archive
