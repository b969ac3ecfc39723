// FileHashes provides the checksums against which downloads check an LFS file on this node's disk.
//
// Safe from any thread. A hash may take minutes, so it has threads of its own, and concurrent downloads of a file share it.
// The limit of downloads bounds the waiters.
#pragma once

#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/digest.h"
#include "base/mutex.h"
#include "base/result.h"
#include "env/strand.h"
#include "objects/lfs_store.h"
#include "objects/lru_map.h"

namespace quorate::service {

class FileHashes {
 public:
  explicit FileHashes(env::StrandPool& pool) : pool_(pool) {}

  // Returns an empty string if the file has no checksums yet. Blocks.
  std::string FindChecksums(const std::string& path);
  // Hashes the file, and passes new checksums to `done`, on any thread. `store` must live until then. Fails with
  // kCorruption if the file is missing or damaged.
  void Hash(const objects::LfsStore& store, const Sha256Digest& id, std::stop_token closing,
            Callback<Result<std::string>> done);

 private:
  void Finish(const std::string& path, const Result<std::string>& checksums);

  env::StrandPool& pool_;
  // The checksums that the file system has not stored, by the path of the file.
  objects::LruMap<std::string, std::string> unstored_{4 << 20};
  Mutex mutex_;
  std::map<std::string, std::vector<Callback<Result<std::string>>>> waiters_
      QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::service
