#include "service/lfs/file_verifier.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "objects/lfs_doubt.h"
#include "objects/lfs_piece_check.h"

namespace quorate::service {

std::string FileVerifier::FindChecksums(const std::string& path) {
  std::optional<std::string> unstored = unstored_.Find(path);
  return unstored ? *std::move(unstored) : objects::ReadLfsChecksums(path);
}

void FileVerifier::Verify(Request request, Callback<Result<std::string>> done) {
  std::string path = request.store.PathOf(request.id);
  MutexLock lock(mutex_);
  const auto [waiters, is_first] = waiters_.try_emplace(path);
  waiters->second.callbacks.push_back(std::move(done));
  waiters->second.has_doubt |= request.reason == Reason::kDoubt;
  lock.Unlock();
  if (!is_first) {
    return;
  }
  hashes_.Post([this, path = std::move(path), request = std::move(request)] {
    if (FinishWithoutHash(path)) {
      return;
    }
    const Result<std::string> checksums = Hash(request);
    if (checksums || checksums.error().code() != Code::kCorruption) {
      Finish(path, checksums);
      return;
    }
    repairs_.Post([this, path, request] { Finish(path, Repair(request)); });
  });
}

std::string FileVerifier::FindTrustedChecksums(const std::string& path) {
  return objects::IsLfsFileDoubted(path) ? std::string() : FindChecksums(path);
}

// The hash of a fork that links the same file may have written the checksums meanwhile.
bool FileVerifier::FinishWithoutHash(const std::string& path) {
  const std::string found = FindTrustedChecksums(path);
  MutexLock lock(mutex_);
  if (found.empty() || waiters_.at(path).has_doubt) {
    return false;
  }
  auto waiters = waiters_.extract(path);
  lock.Unlock();
  waiters.mapped().Answer(found);
  return true;
}

Result<std::string> FileVerifier::Repair(const Request& request) {
  QUORATE_TRY(request.repair(given_up_.get_token()));
  std::string written = FindTrustedChecksums(request.store.PathOf(request.id));
  return written.empty() ? Hash(request) : std::move(written);
}

Result<std::string> FileVerifier::Hash(const Request& request) {
  const std::string path = request.store.PathOf(request.id);
  const auto proceed = [&](std::size_t) -> Status {
    if (given_up_.stop_requested() || request.closing.stop_requested()) {
      return Error(Code::kUnavailable, "the check of an LFS file was stopped; try again");
    }
    return Ok();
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

void FileVerifier::Finish(const std::string& path, const Result<std::string>& checksums) {
  MutexLock lock(mutex_);
  auto waiters = waiters_.extract(path);
  lock.Unlock();
  waiters.mapped().Answer(checksums);
}

void FileVerifier::Waiters::Answer(const Result<std::string>& checksums) {
  for (Callback<Result<std::string>>& done : callbacks) {
    std::move(done)(checksums);
  }
}

}  // namespace quorate::service
