#include "archive/restore/lfs_restore.h"

#include <fmt/format.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "objects/lfs_store.h"
#include "txn/snapshot.h"

namespace quorate::archive {
namespace {

// The value of a lost key is the damage, or one of these reasons.
constexpr std::string_view kNeverArchived = "removed before they were archived";
constexpr std::string_view kWerePurged = "purged";

std::string LostKeyOf(const Sha256Digest& id) {
  return std::string(kLostKeys) + id.ToHex();
}

std::string WithOthers(const std::vector<std::string>& some) {
  return some.size() == 1 ? some.front()
                          : fmt::format("{}, and {} more", some.front(), some.size() - 1);
}

}  // namespace

bool IsPurgedLfsFile(const ArchivedRepository& archived, const txn::LfsFile& file) {
  const auto purge = archived.purged_lfs_files.find(file.id);
  if (purge == archived.purged_lfs_files.end()) {
    return false;
  }
  const std::shared_ptr<const Dating>& dating = archived.dating;
  const std::int64_t added = file.added_unix_micros;
  const bool is_wrong = dating != nullptr && dating->IsAfterManifests(added);
  return (is_wrong ? dating->Correct(added).earliest : added) <= purge->second;
}

Status LfsRestore::Add(const Segment& segment, bool is_base, const txn::CommittedChange& change) {
  constexpr std::size_t kHoldsMax = 1000;
  if (holds_.size() >= kHoldsMax) {
    QUORATE_TRY(deps_.replay.Flush());
    holds_.clear();
  }
  QUORATE_TRY(is_base ? RemoveOthers(change) : Ok());
  for (const txn::CommittedChange::LfsMove& move : change.lfs) {
    QUORATE_TRY(Move(segment, change, move));
  }
  return Ok();
}

Status LfsRestore::RemoveOthers(const txn::CommittedChange& base) {
  std::map<std::string, std::string> gone = deps_.replay.keys();
  for (const txn::CommittedChange::LfsMove& move : base.lfs) {
    gone.erase(move.key);
  }
  for (const auto& [key, value] : gone) {
    QUORATE_TRY(key.starts_with(txn::kLfsCopyPrefix) ? Ok() : Remove(base, key));
  }
  return Ok();
}

// The two keys of a file may be in different entries. The record goes first and comes last, so it never lacks its bytes.
Status LfsRestore::Remove(const txn::CommittedChange& change, const std::string& key) {
  QUORATE_TRY(deps_.replay.SetKey(change, key, std::nullopt));
  const std::optional<Sha256Digest> id = txn::IdOfLfsFileKey(key);
  return id ? deps_.replay.SetKey(change, txn::LfsCopyKey(*id), std::nullopt) : Ok();
}

Status LfsRestore::Move(const Segment& segment, const txn::CommittedChange& change,
                        const txn::CommittedChange::LfsMove& move) {
  Replay& replay = deps_.replay;
  const std::optional<Sha256Digest> id = txn::IdOfLfsFileKey(move.key);
  if (!id) {
    return replay.SetKey(change, move.key, move.after);
  }
  QUORATE_TRY(replay.SetKey(change, LostKeyOf(*id), std::nullopt));
  const std::optional<txn::LfsFile> file =
      move.after ? std::optional(QUORATE_TRY(txn::ParseLfsFile(move.key, *move.after)))
                 : std::nullopt;
  if (!file || IsPurgedLfsFile(deps_.archived, *file)) {
    QUORATE_TRY(Remove(change, move.key));
    return file ? replay.SetKey(change, LostKeyOf(*id), std::string(kWerePurged)) : Ok();
  }
  if (replay.keys().contains(move.key)) {
    return replay.SetKey(change, move.key, move.after);
  }
  // Another segment may have brought a file to the archive that this one lacks.
  Result<Fetched> bytes = Fetch(*file);
  if (bytes) {
    if (bytes->copy.hold != nullptr) {
      holds_.push_back(bytes->copy.hold);
    }
    QUORATE_TRY(replay.SetKey(change, txn::LfsCopyKey(*id),
                              txn::EncodeLfsCopy(bytes->copy.number, bytes->copy.checksums)));
    return replay.SetKey(change, move.key, move.after, std::move(bytes->bytes));
  }
  if (bytes.error().code() != Code::kCorruption) {
    return bytes.error();
  }
  if (segment.lacking_lfs.contains(move.key)) {
    return replay.SetKey(change, LostKeyOf(*id), std::string(kNeverArchived));
  }
  QUORATE_TRY(deps_.files.CheckIsThere());
  return replay.SetKey(change, LostKeyOf(*id), bytes.error().message());
}

// Nearly every file has its first copy, so the folder is listed only if that fails.
Result<LfsRestore::Fetched> LfsRestore::Fetch(const txn::LfsFile& file) {
  if (Result<Bytes> linked = LinkFromOrigin(file)) {
    return Fetched{.bytes = *std::move(linked)};
  }
  const LfsCopy first{.stem = deps_.files.StemOf(file.id)};
  Result<Fetched> bytes = Receive(file, first);
  if (bytes || bytes.error().code() != Code::kCorruption) {
    return bytes;
  }
  for (const LfsCopy& copy : QUORATE_TRY(ListLfsCopies(deps_.files, LfsFolderOf(first.stem)))) {
    if (copy.stem != first.stem || copy.number == first.number) {
      continue;
    }
    if (Result<Fetched> other = Receive(file, copy);
        other || other.error().code() != Code::kCorruption) {
      return other;
    }
  }
  return bytes;
}

Result<LfsRestore::Bytes> LfsRestore::LinkFromOrigin(const txn::LfsFile& file) const {
  if (deps_.options.origin == nullptr ||
      !QUORATE_TRY(txn::KeepsLfsBytes(
          QUORATE_TRY(deps_.options.origin->transactions().LocalSnapshot()), file.id))) {
    return Error(Code::kNotFound, "no origin has the file");
  }
  objects::LfsStore& store = deps_.repository.objects().lfs();
  const objects::LfsStore::Hold hold = store.HoldOne(file.id);
  QUORATE_TRY(store.LinkOrCopy(deps_.options.origin->objects().lfs(), file.id));
  return store.Adopt(file.id, file.size);
}

Result<LfsRestore::Fetched> LfsRestore::Receive(const txn::LfsFile& file, const LfsCopy& copy) {
  const auto produce = [&](const ArchiveFiles::Append& append) {
    return deps_.files.Read(copy.path(), [&](std::string_view piece) -> Status {
      QUORATE_TRY(deps_.options.pace(piece.size()));
      return append(piece);
    });
  };
  if (deps_.options.write_to_bucket) {
    if (BucketCopy stored = QUORATE_TRY(deps_.options.write_to_bucket(file, produce));
        stored.number != 0) {
      return Fetched{.copy = std::move(stored)};
    }
  }
  return Fetched{.bytes = QUORATE_TRY(ReceiveOnDisk(file, copy))};
}

Result<LfsRestore::Bytes> LfsRestore::ReceiveOnDisk(const txn::LfsFile& file, const LfsCopy& copy) {
  // A refusal of the bytes is damage of the copy. A full disk is not.
  const auto validated = [&copy](const Error& error) {
    return error.code() == Code::kInvalidArgument ? Damaged(copy.path(), "its bytes have changed")
                                                  : error;
  };
  const std::unique_ptr<objects::LfsReceiver> receiver =
      deps_.repository.objects().lfs().NewReceiver(file.id, file.size);
  QUORATE_TRY(deps_.files.Read(copy.path(), [&](std::string_view piece) -> Status {
    QUORATE_TRY(deps_.options.pace(piece.size()));
    const Status written = receiver->Write(piece);
    return written ? written : Status(validated(written.error()));
  }));
  Result<Bytes> bytes = receiver->Finish();
  if (!bytes) {
    return validated(bytes.error());
  }
  deps_.restored.packs_read.insert(copy.path());
  return bytes;
}

Status LfsRestore::Report() const {
  std::map<std::string, std::vector<std::string>> left_out;  // By the reason.
  std::vector<std::string> damaged;
  const std::map<std::string, std::string>& keys = deps_.replay.keys();
  for (auto key = keys.lower_bound(std::string(kLostKeys));
       key != keys.end() && key->first.starts_with(kLostKeys); ++key) {
    const std::string id = key->first.substr(kLostKeys.size());
    if (key->second == kNeverArchived || key->second == kWerePurged) {
      left_out[key->second].push_back(id);
    } else {
      damaged.push_back(fmt::format("{}; only LFS files are lost: {}", key->second, id));
    }
  }
  for (const auto& [reason, ids] : left_out) {
    deps_.restored.warnings.push_back(
        fmt::format("it lacks LFS files that were {}: {}", reason, WithOthers(ids)));
  }
  return damaged.empty() ? Ok() : Status(Error(Code::kCorruption, WithOthers(damaged)));
}

}  // namespace quorate::archive
