// QuarantineReader lets queries read the objects of a push that is not committed yet.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "git/pack/pack_reader.h"
#include "objects/object_store.h"
#include "objects/query_source.h"

namespace quorate::objects {

namespace internal {
class PackedObjects;
}

// Safe from any thread; calls may block. The store outlives its sources.
class QuarantineReader : public std::enable_shared_from_this<QuarantineReader> {
 public:
  // Returns a Git object directory with the objects of the pack. Is called at most once, and not after Close().
  using FindDirectory = std::function<Result<std::string>()>;

  // `record` is that of the checked pack.
  static Result<std::shared_ptr<QuarantineReader>> Open(ObjectStore& store, env::FileSystem& files,
                                                        const PackRecord& record,
                                                        FindDirectory find_directory);
  QuarantineReader(ObjectStore& store, FindDirectory find_directory);
  ~QuarantineReader();

  // Without the store, a source has only the objects of the pack.
  std::unique_ptr<QuerySource> NewSource(bool with_store);
  // The size of the pack.
  std::uint64_t bytes() const { return bytes_; }
  // The push continues, and may remove the directory. Sources can still read, but start no process.
  void Close();

 private:
  class Source;

  Status Unpack(const PackRecord& record);
  Result<std::string> Directory();

  ObjectStore& store_;
  std::uint64_t bytes_ = 0;
  // One of these has the objects.
  std::map<git::ObjectId, git::Object> unpacked_;
  std::unique_ptr<ObjectCache> cache_;
  std::unique_ptr<internal::PackedObjects> packed_;

  Mutex mutex_;  // Also held while the directory is made.
  FindDirectory find_directory_ QUORATE_GUARDED_BY(mutex_);
  std::string directory_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects
