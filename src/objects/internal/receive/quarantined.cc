#include "objects/internal/receive/quarantined.h"

#include <string>

#include "base/fault_point.h"
#include "env/posix/hard_link.h"
#include "objects/internal/receive/side_packs.h"

namespace quorate::objects::internal {

IndexedPack::~IndexedPack() {
  if (persisted_) {
    context_.staged_packs.Leave(record_.digest);
  }
}

Status IndexedPack::Persist() {
  if (!record_.inline_bytes.empty() || persisted_) {
    return Ok();
  }
  QUORATE_FAULT("git.before_persist");
  // Hold the pack first, so that no other thread removes it between the move and our mark.
  context_.staged_packs.Hold(record_.digest);
  persisted_ = true;
  Status moved = MoveToStaged();
  if (!moved) {
    // No entry will name this pack. If it cannot be removed now, the next cleaning of staged/
    // removes it.
    static_cast<void>(Discard());
    return moved;
  }
  QUORATE_FAULT("git.after_persist");
  return Ok();
}

Status IndexedPack::MoveToStaged() {
  env::FileSystem& files = context_.files;
  QUORATE_TRY(QUORATE_FAULT_STATUS("git.persist"));
  QUORATE_TRY(files.Sync(quarantine_->pack_path()));
  QUORATE_TRY(files.Sync(quarantine_->index_path()));
  return PlaceStaged(context_, record_.digest, quarantine_->pack_path(), quarantine_->index_path());
}

Status IndexedPack::LinkBack() const {
  const auto link = [this](std::string_view suffix, const std::string& to) {
    // Another push may have installed the same pack.
    return context_.files.Exists(to) ||
                   env::MakeHardLink(context_.StagedPath(record_.digest, suffix), to)
               ? Ok()
               : env::MakeHardLink(context_.InstalledPath(record_.digest, suffix), to);
  };
  if (!link(".pack", quarantine_->pack_path()) || !link(".idx", quarantine_->index_path())) {
    return Error(Code::kConflict, "a concurrent write has changed the repository; try again");
  }
  return Ok();
}

Status IndexedPack::Discard() {
  if (!persisted_) {
    return Ok();
  }
  persisted_ = false;
  return context_.staged_packs.Discard(record_.digest, [this]() -> Status {
    QUORATE_TRY(context_.files.RemoveAll(context_.StagedPath(record_.digest, ".idx")));
    return context_.files.RemoveAll(context_.StagedPath(record_.digest, ".pack"));
  });
}

void IndexedPack::OnInstalled() {
  if (persisted_) {
    persisted_ = false;
    context_.staged_packs.Release(record_.digest);
  }
}

std::unique_ptr<IndexedPack> IndexedPack::NewOwner() const {
  auto owner = std::make_unique<IndexedPack>(context_, record_, quarantine_);
  if (persisted_) {
    context_.staged_packs.Hold(record_.digest);
    owner->persisted_ = true;
  }
  return owner;
}

Result<PackRecord> RecordOf(StoreContext& context, const std::string& pack_path) {
  constexpr std::size_t kPieceBytes = 1 << 20;
  PackRecord record;
  record.size = QUORATE_TRY(context.files.FileSize(pack_path));
  const bool is_inline = record.size <= context.options.inline_bytes_max;
  Sha256Hasher hasher;
  for (std::uint64_t at = 0; at < record.size;) {
    const std::string piece = QUORATE_TRY(context.files.ReadRange(pack_path, at, kPieceBytes));
    if (piece.empty()) {
      return Error(Code::kInternal, pack_path + " became shorter");
    }
    if (at == 0) {
      record.objects = QUORATE_TRY(git::ParsePackHeader(piece)).objects;
    }
    hasher.Update(piece);
    at += piece.size();
    if (is_inline) {
      record.inline_bytes += piece;
    }
  }
  record.digest = hasher.Finish();
  return record;
}

}  // namespace quorate::objects::internal
