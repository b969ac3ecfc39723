// How the file of an LfsStore becomes a hard link to the equal file of a related repository.
#include <absl/cleanup/cleanup.h>
#include <fmt/core.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "env/device_error.h"
#include "env/posix/hard_link.h"
#include "objects/internal/common/lfs_part.h"
#include "objects/lfs_store.h"

namespace quorate::objects {
namespace {

Status UnlessCancelled(const std::stop_token& cancelled) {
  return cancelled.stop_requested() ? Status(Error(Code::kCancelled, "sharing was stopped")) : Ok();
}

}  // namespace

bool LfsStore::needs_sharing() const {
  const MutexLock lock(mutex_);
  return !unshared_.empty();
}

Status LfsStore::ShareWith(const std::vector<std::string>& relatives,
                           const std::stop_token& cancelled) {
  MutexLock lock(mutex_);
  const std::set<Sha256Digest> ids = unshared_;
  lock.Unlock();
  // Only at the end, because the owner keeps the store open while it needs sharing.
  const absl::Cleanup forget = [&] {
    const MutexLock again(mutex_);
    for (const Sha256Digest& id : ids) {
      unshared_.erase(id);
    }
  };
  for (const Sha256Digest& id : ids) {
    if (relatives.empty() || cancelled.stop_requested()) {
      break;
    }
    if (env::HasOtherNames(PathOf(id))) {
      continue;  // Replacing it would free nothing.
    }
    const Hold hold = HoldOne(id);  // A purge waits, so the link cannot bring its file back.
    if (files_.Exists(PathOf(id))) {
      std::vector<std::string> unlinkable;
      (void)QUORATE_TRY(ReplaceByLink(id, relatives, cancelled, unlinkable));
    }
  }
  return Ok();
}

Result<bool> LfsStore::RepairFrom(const std::vector<std::string>& relatives, const Sha256Digest& id,
                                  const std::stop_token& cancelled,
                                  const std::function<Status()>& check_space) {
  std::vector<std::string> unlinkable;
  if (QUORATE_TRY(ReplaceByLink(id, relatives, cancelled, unlinkable))) {
    QUORATE_TRY(SyncName(id));
    QUORATE_TRY(ForgetLoss(id));
    return true;
  }
  for (const std::string& other : unlinkable) {
    if (!QUORATE_TRY(IsIntactAt(other, id, cancelled))) {
      continue;
    }
    bool is_unreadable = false;  // The relative may lose its file at any time.
    const auto read = [&](std::uint64_t offset) -> Result<std::string> {
      QUORATE_TRY(UnlessCancelled(cancelled));
      QUORATE_TRY(check_space());
      Result<std::string> piece = files_.ReadRange(other, offset, kLfsPieceBytes);
      is_unreadable = !piece && !env::IsShortage(piece);
      return piece;
    };
    const Status copied = Copy({.digest = id, .entry = {}, .kind = PackKind::kLfsFile}, read);
    if (copied) {
      return true;
    }
    if (!is_unreadable && copied.error().code() != Code::kCorruption) {
      return copied.error();
    }
  }
  return false;
}

// A shortage is an error, because it says nothing about the file.
Result<bool> LfsStore::IsIntactAt(const std::string& path, const Sha256Digest& id,
                                  const std::stop_token& cancelled) const {
  const auto checked = CheckAt(path, id, [&](std::size_t) { return UnlessCancelled(cancelled); });
  if (env::IsShortage(checked)) {
    return checked.error();
  }
  return checked.has_value();
}

// A relative may replace its file at any time, so the link is verified, and not the original.
// Adds to `unlinkable` the files that can have no name here, such as those of another file system.
Result<bool> LfsStore::ReplaceByLink(const Sha256Digest& id,
                                     const std::vector<std::string>& relatives,
                                     const std::stop_token& cancelled,
                                     std::vector<std::string>& unlinkable) {
  std::string rejected;  // Most relatives have further names of one file, which may be large.
  for (const std::string& relative : relatives) {
    const std::string other = relative + "/" + NameOfLfsFile(id);
    if (std::error_code missing;
        !files_.Exists(other) || std::filesystem::equivalent(other, rejected, missing)) {
      continue;
    }
    QUORATE_TRY(files_.CreateDirectories(root_ + "/incoming"));
    const std::string link =
        fmt::format("{}/incoming/lfs-{}-{:x}", root_, id.ToHex(), random_.Next());
    const absl::Cleanup remove = [&] { static_cast<void>(files_.RemoveAll(link)); };
    if (!env::MakeHardLink(other, link)) {
      unlinkable.push_back(other);
    } else if (QUORATE_TRY(IsIntactAt(link, id, cancelled))) {
      QUORATE_TRY(files_.Sync(link));  // The relative may still rely on its log for these bytes.
      QUORATE_TRY(
          files_.CreateDirectories(std::filesystem::path(PathOf(id)).parent_path().string()));
      QUORATE_TRY(files_.Rename(link, PathOf(id)));
      return true;
    }
    rejected = other;
  }
  return false;
}

}  // namespace quorate::objects
