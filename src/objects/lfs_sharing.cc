// How the file of an LfsStore becomes a hard link to the equal file of a related repository.
#include <absl/cleanup/cleanup.h>
#include <fmt/core.h>

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "env/posix/hard_link.h"
#include "objects/lfs_store.h"

namespace quorate::objects {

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
    for (const std::string& relative : relatives) {
      const std::string other = relative + "/" + NameOfLfsFile(id);
      if (files_.Exists(other) && QUORATE_TRY(ReplaceByLink(id, other, cancelled))) {
        break;
      }
    }
  }
  return Ok();
}

// The relative may replace its file at any time, so the link is verified, and not the original.
Result<bool> LfsStore::ReplaceByLink(const Sha256Digest& id, const std::string& other,
                                     const std::stop_token& cancelled) {
  const Hold hold = HoldOne(id);  // A purge waits, so the link cannot bring its file back.
  if (!files_.Exists(PathOf(id))) {
    return false;
  }
  QUORATE_TRY(files_.CreateDirectories(root_ + "/incoming"));
  const std::string link =
      fmt::format("{}/incoming/lfs-{}-{:x}", root_, id.ToHex(), random_.Next());
  const absl::Cleanup remove = [&] { static_cast<void>(files_.RemoveAll(link)); };
  const auto proceed = [&cancelled](std::size_t) {
    return cancelled.stop_requested() ? Status(Error(Code::kCancelled, "sharing was stopped"))
                                      : Ok();
  };
  if (!env::MakeHardLink(other, link) || !CheckAt(link, id, proceed)) {
    return false;
  }
  QUORATE_TRY(files_.Sync(link));  // The relative may still rely on its log for these bytes.
  QUORATE_TRY(files_.Rename(link, PathOf(id)));
  return true;
}

}  // namespace quorate::objects
