#include "objects/lfs_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/block_checksums.h"
#include "base/fault_point.h"
#include "env/device_error.h"
#include "env/posix/hard_link.h"
#include "objects/internal/common/lfs_part.h"
#include "objects/lfs_piece_check.h"

namespace quorate::objects {
namespace {

std::string FolderOfPath(const std::string& path) {
  return std::filesystem::path(path).parent_path().string();
}

Error LfsDamage(const Sha256Digest& id, std::string_view what) {
  return Error(Code::kCorruption, fmt::format("LFS file {} {}", id.ToHex(), what));
}

}  // namespace

LfsStore::LfsStore(std::string root, env::FileSystem& files, env::Random& random,
                   std::size_t inline_bytes_max)
    : root_(std::move(root)), files_(files), random_(random), inline_bytes_max_(inline_bytes_max) {
}

LfsStore::~LfsStore() = default;

std::string LfsStore::PathOf(const Sha256Digest& id) const {
  return root_ + "/" + NameOfLfsFile(id);
}

std::string NameOfLfsFile(const Sha256Digest& id) {
  const std::string hex = id.ToHex();
  return fmt::format("lfs/{}/{}", hex.substr(0, 2), hex);
}

Result<std::string> LfsStore::Read(const Sha256Digest& id, std::uint64_t offset,
                                   std::size_t size_max) const {
  return files_.ReadRange(PathOf(id), offset, size_max);
}

Status LfsStore::Check(const Sha256Digest& id,
                       const std::function<Status(std::size_t)>& on_bytes) const {
  QUORATE_TRY(Checksum(id, on_bytes));
  return Ok();
}

Result<std::string> LfsStore::Checksum(const Sha256Digest& id,
                                       const std::function<Status(std::size_t)>& on_bytes) const {
  return CheckAt(PathOf(id), id, on_bytes);
}

Result<std::string> LfsStore::CheckAt(const std::string& path, const Sha256Digest& id,
                                      const std::function<Status(std::size_t)>& on_bytes) const {
  Sha256Hasher hasher;
  BlockChecksums checksums(kLfsPieceBytes);
  for (std::uint64_t at = 0;;) {
    const Result<std::string> piece = files_.ReadRange(path, at, kLfsPieceBytes);
    if (env::IsShortage(piece)) {
      return piece.error();
    }
    if (!piece) {
      return LfsDamage(id, piece.error().code() == Code::kNotFound
                               ? "is missing"
                               : "cannot be read: " + piece.error().message());
    }
    hasher.Update(*piece);
    checksums.Update(*piece);
    at += piece->size();
    QUORATE_TRY(on_bytes(piece->size()));
    if (piece->size() < kLfsPieceBytes) {
      break;
    }
  }
  QUORATE_TRY(hasher.Finish() == id ? Ok() : Status(LfsDamage(id, "has other bytes")));
  std::string spans = ChecksumLfsSpans(id, std::move(checksums).Finish());
  WriteLfsChecksums(path, spans);
  return spans;
}

// If the mark cannot be written, the next check tries again.
void LfsStore::NoteLost(const Sha256Digest& id) {
  static_cast<void>(files_.CreateDirectories(FolderOfPath(PathOf(id))));
  static_cast<void>(files_.WriteFile(MarkOfLoss(id), ""));
}

bool LfsStore::IsLost(const Sha256Digest& id) const {
  return files_.Exists(MarkOfLoss(id));
}

Status LfsStore::ForgetLoss(const Sha256Digest& id) {
  return IsLost(id) ? files_.RemoveAll(MarkOfLoss(id)) : Ok();
}

LfsStore::Hold LfsStore::HoldOne(const Sha256Digest& id) {
  const MutexLock lock(mutex_);
  ++watched_[id].holders;
  return {this, [id](LfsStore* store) { store->Release(id); }};
}

void LfsStore::Release(const Sha256Digest& id) {
  const MutexLock lock(mutex_);
  --watched_.at(id).holders;
}

void LfsStore::KeepFor(const NamedPack& file) {
  const MutexLock lock(mutex_);
  Watch& watch = watched_[file.digest];
  watch.dropped = watch.dropped && file.entry <= watch.entry;
  watch.entry = std::max(watch.entry, file.entry);
  watch.awaited = file.entry == Lsn{} && !watch.dropped;
  watch.awaited_since.reset();
  watch.arrived = true;
}

// A crash, or another thread, may have left the name without a sync.
bool LfsStore::Keep(const NamedPack& file) {
  const Hold hold = HoldOne(file.digest);
  KeepFor(file);
  const std::string path = PathOf(file.digest);
  if (!files_.Exists(path)) {
    return false;
  }
  {
    const MutexLock lock(mutex_);
    if (watched_[file.digest].durable) {
      return true;
    }
  }
  return files_.Sync(path) && SyncName(file.digest);
}

Result<std::unique_ptr<LfsStore::Part>> LfsStore::NewPart(const Sha256Digest& id) {
  QUORATE_TRY(files_.CreateDirectories(root_ + "/incoming"));
  std::string path = fmt::format("{}/incoming/lfs-{}-{:x}", root_, id.ToHex(), random_.Next());
  std::unique_ptr<env::WritableFile> file = QUORATE_TRY(files_.NewFile(path));
  return std::make_unique<Part>(files_, std::move(path), std::move(file));
}

// REQUIRES: the part is closed, and the caller keeps Sweep() from the file.
Status LfsStore::Place(Part& part, const Sha256Digest& id) {
  const std::string path = PathOf(id);
  QUORATE_TRY(files_.Sync(part.path()));
  QUORATE_FAULT("lfs.before_place");
  QUORATE_TRY(files_.CreateDirectories(FolderOfPath(path)));
  QUORATE_TRY(files_.Rename(part.path(), path));
  QUORATE_TRY(SyncName(id));
  QUORATE_FAULT("lfs.after_place");
  return Ok();
}

// Also syncs the folders that lead to it, because the store may be new.
Status LfsStore::SyncName(const Sha256Digest& id) {
  for (const std::string& folder :
       {FolderOfPath(PathOf(id)), root_ + "/lfs", root_, FolderOfPath(root_)}) {
    QUORATE_TRY(files_.Sync(folder));
  }
  const MutexLock lock(mutex_);
  watched_[id].durable = true;
  watched_[id].arrived = true;
  return Ok();
}

// The file may get its final name between the two looks.
Result<std::string> LfsStore::ReadForCopy(const Sha256Digest& id, std::uint64_t offset,
                                          std::size_t size_max) const {
  std::string arriving;
  {
    const MutexLock lock(mutex_);
    if (const auto found = arriving_.lower_bound(id);
        found != arriving_.end() && found->first == id) {
      arriving = found->second;
    }
  }
  Result<std::string> piece = Read(id, offset, size_max);
  if (piece || piece.error().code() != Code::kNotFound || arriving.empty()) {
    return piece;
  }
  piece = files_.ReadRange(arriving, offset, size_max);
  if (!piece || piece->empty()) {
    return Error(Code::kUnavailable, "the LFS file is still arriving");
  }
  return piece;
}

std::unique_ptr<LfsStore::Part> LfsStore::TakeUnfinished(const Sha256Digest& id) {
  const MutexLock lock(mutex_);
  auto found = unfinished_.extract(id);
  return found ? std::move(found.mapped().part) : nullptr;
}

Status LfsStore::Copy(const NamedPack& file, const ReadLfsPiece& read) {
  const Sha256Digest& id = file.digest;
  std::unique_ptr<Part> part = TakeUnfinished(id);
  const bool continues = part != nullptr;
  if (!continues) {
    part = QUORATE_TRY(NewPart(id));
  }
  for (bool more = true; more;) {
    const Result<std::string> piece = read(part->size());
    if (!piece && piece.error().code() == Code::kUnavailable && part->size() > 0) {
      const MutexLock lock(mutex_);
      unfinished_[id].part = std::move(part);
      return piece.error();
    }
    QUORATE_TRY(piece ? part->Append(*piece) : Status(piece.error()));
    more = !piece->empty();
  }
  if (QUORATE_TRY(part->Close()) != id) {
    // The first bytes may be those of an upload that was refused, so only a whole copy shows damage.
    part.reset();
    return continues ? Copy(file, read)
                     : Status(LfsDamage(id, "has other bytes on the node that sent it"));
  }
  const Hold hold = HoldOne(id);
  KeepFor(file);
  QUORATE_TRY(Place(*part, id));
  if (file.entry !=
      Lsn{}) {  // A store that was opened for a repair may close before its next sweep.
    const MutexLock lock(mutex_);
    unshared_.insert(id);
  }
  return ForgetLoss(id);
}

Status LfsStore::Link(const LfsStore& other, const Sha256Digest& id) {
  const Hold hold = HoldOne(id);
  KeepFor({.digest = id, .entry = {}, .kind = PackKind::kLfsFile});
  const std::string path = PathOf(id);
  QUORATE_TRY(files_.CreateDirectories(FolderOfPath(path)));
  return files_.Exists(path) ? Ok() : env::MakeHardLink(other.PathOf(id), path);
}

Status LfsStore::LinkOrCopy(const LfsStore& other, const Sha256Digest& id) {
  const Hold hold = HoldOne(id);
  if (Link(other, id)) {
    return Ok();
  }
  return Copy({.digest = id, .entry = {}, .kind = PackKind::kLfsFile},
              [&](std::uint64_t offset) { return other.Read(id, offset, kLfsPieceBytes); });
}

Status LfsStore::Install(Lsn lsn, const PackRecord& record) {
  const Sha256Digest& id = record.digest;
  KeepFor({.digest = id, .entry = lsn, .kind = PackKind::kLfsFile});
  if (record.inline_bytes.empty()) {
    return Ok();
  }
  // Not synced: the log has the bytes until the node has synced the file system.
  const std::unique_ptr<Part> part = QUORATE_TRY(NewPart(id));
  QUORATE_TRY(part->Append(record.inline_bytes));
  if (QUORATE_TRY(part->Close()) != id) {
    return LfsDamage(id, "has other bytes in the log");
  }
  const std::string path = PathOf(id);
  QUORATE_TRY(files_.CreateDirectories(FolderOfPath(path)));
  return files_.Rename(part->path(), path);
}

}  // namespace quorate::objects
