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

void FileHashes::Verify(Request request, Callback<Result<std::string>> done) {
  MutexLock lock(mutex_);
  const auto [waiters, is_first] = waiters_.try_emplace(request.store.PathOf(request.id));
  waiters->second.push_back(std::move(done));
  lock.Unlock();
  if (!is_first) {
    return;
  }
  hashes_.Post([this, request = std::move(request)] {
    const Result<std::string> checksums = Hash(request, request.reason);
    if (checksums || checksums.error().code() != Code::kCorruption) {
      Finish(request, checksums);
      return;
    }
    repairs_.Post([this, request] {
      const Status repaired = request.repair();
      Finish(request, repaired ? Hash(request, Reason::kNoChecksums) : repaired.error());
    });
  });
}

Result<std::string> FileHashes::Hash(const Request& request, Reason reason) {
  const std::string path = request.store.PathOf(request.id);
  // A repair writes checksums, and so does the hash of a fork that links the same file.
  if (reason == Reason::kNoChecksums && !objects::IsLfsFileDoubted(path)) {
    if (std::string found = FindChecksums(path); !found.empty()) {
      return found;
    }
  }
  const auto proceed = [&](std::size_t) {
    return stopping_ || request.closing.stop_requested()
               ? Status(Error(Code::kUnavailable, "the repository is being closed; try again"))
               : Ok();
  };
  std::string checksums = QUORATE_TRY(request.store.Checksum(request.id, proceed));
  if (objects::IsLfsFileDoubted(path)) {
    objects::TrustLfsFile(path);
  }
  if (objects::ReadLfsChecksums(path) != checksums) {
    unstored_.Insert(path, checksums, path.size() + checksums.size());
  }
  return checksums;
}

void FileHashes::Finish(const Request& request, const Result<std::string>& checksums) {
  MutexLock lock(mutex_);
  auto waiters = waiters_.extract(request.store.PathOf(request.id));
  lock.Unlock();
  for (Callback<Result<std::string>>& done : waiters.mapped()) {
    std::move(done)(checksums);
  }
}

}  // namespace quorate::service
