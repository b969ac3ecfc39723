// IndexGuard keeps damaged derived indexes (objects/derived_indexes.h) from Git: it verifies them, and removes all of
// them if one is damaged. The next repack rebuilds them.
//
// A crash during a removal leaves some of the files, which the next opening verifies again. Safe from any thread; calls
// block.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"

namespace quorate::objects::internal {

struct StoreContext;

// Adds the options with which a git command reads only the packs. A bitmap is found through the multi-pack index.
std::vector<std::string> WithoutDerivedIndexes(std::vector<std::string> arguments);

// Before 2.43, Git writes an incomplete bitmap instead of failing if the former bitmap has objects that the new index lacks.
// Releases up to 0.4.0 did not prevent that. Their bitmaps have a table of name hashes, and those written with this setting
// have none. Nothing is lost, because the table of a multi-pack index has only zeros here.
inline constexpr const char* kTrustedBitmapSetting = "pack.writeBitmapHashCache=false";
// Returns false for a file that cannot be read.
bool IsUntrustedBitmap(env::FileSystem& files, const std::string& path);

class IndexGuard {
 public:
  explicit IndexGuard(StoreContext& context) : context_(context) {}

  // Removes the multi-pack index if its bitmap is untrusted, so that a repack is due. Call it before any reader starts.
  Status RemoveUntrusted();
  // Verifies the indexes, and removes all if one is damaged. After success they are intact or gone.
  Status Verify();
  // Calls Verify(), unless the indexes were verified since the store was opened.
  Status VerifyOnce();
  Status Discard(const Error& why);
  // Returns whether Discard() was called. The indexes of relatives may then be wrong too, despite their checksums.
  bool distrusts_checksums() const { return distrusts_checksums_; }
  // Runs `write` after Verify(), because Git copies from the old files into the new ones.
  Status Renew(const std::function<Status()>& write);
  // Returns whether the store has a multi-pack index, but lacks its bitmap or the commit-graph.
  Result<bool> AreIncomplete() const;

 private:
  Status FindDamage() const;
  Status VerifyLocked() QUORATE_REQUIRES(mutex_);
  Status DiscardLocked(const Error& why) QUORATE_REQUIRES(mutex_);

  StoreContext& context_;
  Mutex first_mutex_;  // This mutex is held during VerifyOnce(), and is locked before mutex_.
  Mutex mutex_;        // This mutex is held while the files are verified, written or removed.
  std::atomic<bool> verified_{false};
  std::atomic<bool> distrusts_checksums_{false};
};

}  // namespace quorate::objects::internal
