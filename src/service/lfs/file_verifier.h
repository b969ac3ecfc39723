// FileVerifier provides the checksums against which downloads check an LFS file on this node's disk, and has a damaged file
// repaired.
//
// Safe from any thread. A hash may take minutes, so it has threads of its own. Concurrent downloads of a file share its hash
// and its repair. The limit of downloads bounds the waiters.
#pragma once

#include <functional>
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

class FileVerifier {
 public:
  enum class Reason { kNoChecksums, kDoubt };
  struct Request {
    const objects::LfsStore& store;  // It must live until the answer.
    Sha256Digest id;
    Reason reason;
    std::stop_token closing;
    std::function<Status(const std::stop_token& cancelled)> repair;  // Blocks.
  };

  // The references outlive this object.
  FileVerifier(env::StrandPool& hashes, env::StrandPool& repairs)
      : hashes_(hashes), repairs_(repairs) {}

  // Returns an empty string if the file has no checksums yet. Blocks.
  std::string FindChecksums(const std::string& path);
  // Hashes the file, repairs it if it is missing or damaged, and passes its checksums to `done`, on any thread. Fails like
  // the repair, or with kUnavailable after GiveUp() or if the replica closes.
  void Verify(Request request, Callback<Result<std::string>> done);
  // Ends all hashes and repairs, also later ones.
  void GiveUp() { given_up_.request_stop(); }

 private:
  struct Waiters {
    void Answer(const Result<std::string>& checksums);

    std::vector<Callback<Result<std::string>>> callbacks;
    bool has_doubt = false;
  };

  std::string FindTrustedChecksums(const std::string& path);
  bool FinishWithoutHash(const std::string& path);
  Result<std::string> Repair(const Request& request);
  Result<std::string> Hash(const Request& request);
  void Finish(const std::string& path, const Result<std::string>& checksums);

  env::StrandPool& hashes_;
  env::StrandPool& repairs_;
  std::stop_source given_up_;
  // The checksums that the file system has not stored, by the path of the file.
  objects::LruMap<std::string, std::string> unstored_{4 << 20};
  Mutex mutex_;
  std::map<std::string, Waiters> waiters_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::service
