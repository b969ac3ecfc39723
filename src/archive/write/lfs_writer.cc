#include "archive/write/lfs_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "archive/format/repository_files.h"
#include "base/fault_point.h"
#include "env/device_error.h"
#include "objects/lfs_store.h"
#include "txn/lfs_records.h"
#include "txn/snapshot.h"

namespace quorate::archive {
namespace {

constexpr std::size_t kArchivedPieceBytes = 1 << 20;

}  // namespace

Status LfsWriter::Write(Segment& segment, const SegmentName& claim_name) const {
  const std::set<Sha256Digest> ids = LfsFilesOf(segment);
  if (ids.empty()) {
    return Ok();
  }
  const std::string claim = EncodeClaim(ids);
  segment.claim_file = claim_name.ToString();
  segment.claim_digest = Sha256(claim).ToHex();
  const std::string path = FolderOf(deps_.repository.partition()) + segment.claim_file;
  QUORATE_TRY(deps_.files.Write(path, claim));
  QUORATE_FAULT("archive.after_claim");
  Status written = WriteMissing(ids, segment);
  if (!written) {
    // The next attempt has a claim of its own. One that cannot be removed expires like a pack without a segment.
    static_cast<void>(deps_.files.Remove(path));
  }
  return written;
}

// The marks are read first: a run of expiry whose mark is gone has deleted all that it will.
Status LfsWriter::WriteMissing(const std::set<Sha256Digest>& ids, Segment& segment) const {
  const std::set<std::string> marked = QUORATE_TRY(ReadMarks(deps_.files));
  const auto write = [&](const Sha256Digest& id, const std::vector<LfsCopy>& copies) -> Status {
    if (QUORATE_TRY(HasUsable(copies, marked))) {
      return Ok();
    }
    LfsCopy next{.stem = deps_.files.StemOf(id)};
    while (marked.contains(next.path()) ||
           std::ranges::count(copies, next.number, &LfsCopy::number) > 0) {
      ++next.number;
    }
    if (!QUORATE_TRY(Store(id, next))) {
      segment.lacking_lfs.insert(txn::LfsFileKey(id));
    }
    QUORATE_FAULT("archive.after_lfs_file");
    return Ok();
  };
  return FindLfsCopies(deps_.files, ids, write);
}

Result<bool> LfsWriter::HasUsable(const std::vector<LfsCopy>& copies,
                                  const std::set<std::string>& marked) const {
  for (const LfsCopy& copy : copies) {
    if (marked.contains(copy.path())) {
      continue;
    }
    const Status checked = deps_.hashes_copies ? CheckLfsCopy(deps_.files, copy) : Ok();
    if (checked || checked.error().code() != Code::kCorruption) {
      return checked ? Result<bool>(true) : checked.error();
    }
  }
  return false;
}

// Returns false if the repository no longer has the file. A purge does not wait, so that can happen
// at any step.
Result<bool> LfsWriter::Store(const Sha256Digest& id, const LfsCopy& copy) const {
  if (!QUORATE_TRY(IsRecorded(id))) {
    return false;
  }
  Status sent = Send(id, copy);
  // The file may have moved to a bucket during the first attempt.
  if (!sent && sent.error().code() == Code::kCorruption && QUORATE_TRY(IsRecorded(id)) &&
      (QUORATE_TRY(FindRecord(id)).is_in_bucket() ||
       deps_.repository.RepairLfsFile(id, deps_.cancelled))) {
    sent = Send(id, copy);
  }
  if (!sent && QUORATE_TRY(IsRecorded(id))) {
    return sent.error();
  }
  return sent.has_value();
}

// The copy appears only if its bytes have the id.
Status LfsWriter::Send(const Sha256Digest& id, const LfsCopy& copy) const {
  const auto damaged = [&id](std::string_view why) {
    return Error(
        Code::kCorruption,
        fmt::format(
            "LFS file {} is damaged on this node ({}). `quorate repo fsck` repairs it from another "
            "replica, and `quorate repo purge` gives it up",
            id.ToHex(), why));
  };
  const txn::LfsFile file = QUORATE_TRY(FindRecord(id));
  const auto estimate = [&file]() -> Result<std::uint64_t> { return file.size; };
  if (file.is_in_bucket()) {
    if (!deps_.read_from_bucket) {
      return Error(Code::kUnavailable, "an LFS file is in a bucket that this node does not know");
    }
    return deps_.files.WriteLarge(copy.path(), estimate, [&](const ArchiveFiles::Append& append) {
      return deps_.read_from_bucket(file, append);
    });
  }
  return deps_.files.WriteLarge(
      copy.path(), estimate, [&](const ArchiveFiles::Append& append) -> Status {
        Sha256Hasher hasher;
        for (std::uint64_t at = 0; !deps_.cancelled.stop_requested();) {
          const Result<std::string> piece =
              deps_.repository.objects().lfs().Read(id, at, kArchivedPieceBytes);
          if (!piece) {
            return env::IsShortage(piece) ? piece.error() : damaged(piece.error().message());
          }
          if (piece->empty()) {
            return hasher.Finish() == id ? Ok() : Status(damaged("it has other bytes"));
          }
          hasher.Update(*piece);
          at += piece->size();
          QUORATE_TRY(append(*piece));
        }
        return Error(Code::kCancelled, "archiving was cancelled");
      });
}

// Returns an empty record if there is none.
Result<txn::LfsFile> LfsWriter::FindRecord(const Sha256Digest& id) const {
  const txn::Snapshot now = QUORATE_TRY(deps_.repository.transactions().LocalSnapshot());
  return QUORATE_TRY(txn::FindLfsFile(now, id)).value_or(txn::LfsFile());
}

Result<bool> LfsWriter::IsRecorded(const Sha256Digest& id) const {
  const txn::Snapshot now = QUORATE_TRY(deps_.repository.transactions().LocalSnapshot());
  return QUORATE_TRY(txn::FindLfsFile(now, id)).has_value();
}

}  // namespace quorate::archive
