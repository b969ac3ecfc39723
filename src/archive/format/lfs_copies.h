// The folder lfs/ of an archive has the bytes of LFS files. All repositories share it. Calls block, and fail like
// ArchiveFiles. docs/formats/archive.md.
//
// A file normally has one copy. A writer adds another one if that is damaged, or if expiry is about to delete it. Writers
// and expiry take no lock. Each announces its intent before it reads that of the other, so at least one of them gives way:
//
//   a writer   writes a claim ─► reads the marks  ─► uses the copies without a mark, and writes the others again
//   expiry     writes a mark  ─► reads the claims ─► deletes the copies without a claim, and then the mark
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "archive/format/archive_files.h"
#include "archive/format/segment.h"
#include "base/digest.h"
#include "base/result.h"

namespace quorate::archive {

struct LfsCopy {
  // ArchiveFiles::StemOf() of the LFS file's id.
  std::string stem{};
  std::uint32_t number = 1;
  // The size of the copy, if the listing had sizes. It is not part of the path.
  std::uint64_t bytes = 0;

  std::string path() const;
  // `name` is the last part of a path.
  static std::optional<LfsCopy> Parse(std::string_view name);
};

// The subfolder with the copies of a file, and all such subfolders. With a final slash.
std::string LfsFolderOf(std::string_view stem);
Result<std::vector<std::string>> ListLfsFolders(const ArchiveFiles& files);
Result<std::vector<LfsCopy>> ListLfsCopies(const ArchiveFiles& files, const std::string& folder,
                                           Storage::Sizes sizes = Storage::Sizes::kOmitted);

// FindLfsCopies() passes each id to `visit` with its copies, which may be none. It lists each
// subfolder once.
using OnLfsCopies =
    std::function<Status(const Sha256Digest& id, const std::vector<LfsCopy>& copies)>;
Status FindLfsCopies(const ArchiveFiles& files, const std::set<Sha256Digest>& ids,
                     const OnLfsCopies& visit);

// Reads a copy and hashes it. Fails with kCorruption if the copy is missing or has other bytes.
Status CheckLfsCopy(const ArchiveFiles& files, const LfsCopy& copy);

// The files that the changes of a segment add, except those that it lacks.
std::set<Sha256Digest> LfsFilesOf(const Segment& segment);

// A claim lies beside its segment, and lists the files that the segment may need.
std::string EncodeClaim(const std::set<Sha256Digest>& ids);
Result<std::set<Sha256Digest>> ReadClaim(const ArchiveFiles& files, const std::string& path);

// A mark lists the copies that one run of expiry may delete. Returns its path, which no other run uses.
Result<std::string> WriteMark(ArchiveFiles& files, const std::vector<ListedFile>& copies,
                              std::int64_t running_seconds);
// The paths of the copies that any mark lists.
Result<std::set<std::string>> ReadMarks(const ArchiveFiles& files);
// Removes the marks that are older than `age` in running time. A mark that is more than `age`
// ahead, as after a restore, gets the present running time and ages from there.
Status RemoveOldMarks(ArchiveFiles& files, std::int64_t running_seconds, std::chrono::seconds age);

// Removes the partial copies that this writer left below lfs/ when it died. REQUIRES: this writer
// is not writing there now.
Status RemoveUnfinishedLfsCopies(ArchiveFiles& files);

}  // namespace quorate::archive
