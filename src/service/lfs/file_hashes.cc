#include "service/lfs/file_hashes.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "objects/lfs_doubt.h"
#include "objects/lfs_range_check.h"

namespace quorate::service {

std::string FileHashes::FindChecksums(const std::string& path) {
  std::optional<std::string> unstored = unstored_.Find(path);
  return unstored ? *std::move(unstored) : objects::ReadLfsChecksums(path);
}

void FileHashes::Hash(const objects::LfsStore& store, const Sha256Digest& id,
                      std::stop_token closing, Callback<Result<std::string>> done) {
  const std::string path = store.PathOf(id);
  MutexLock lock(mutex_);
  const auto [waiters, is_first] = waiters_.try_emplace(path);
  waiters->second.push_back(std::move(done));
  lock.Unlock();
  if (!is_first) {
    return;
  }
  pool_.Post([this, &store, id, path, closing = std::move(closing)] {
    Finish(path, store.Checksum(id, [&closing](std::size_t) {
      return closing.stop_requested() ? Status(Error(Code::kCancelled, "the replica closes"))
                                      : Ok();
    }));
  });
}

void FileHashes::Finish(const std::string& path, const Result<std::string>& checksums) {
  if (checksums && objects::IsLfsFileDoubted(path)) {
    objects::TrustLfsFile(path);
  }
  if (checksums && objects::ReadLfsChecksums(path) != *checksums) {
    unstored_.Insert(path, *checksums, path.size() + checksums->size());
  }
  MutexLock lock(mutex_);
  auto waiters = waiters_.extract(path);
  lock.Unlock();
  for (Callback<Result<std::string>>& done : waiters.mapped()) {
    std::move(done)(checksums);
  }
}

}  // namespace quorate::service
