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

// Safe from any thread; calls may block. The store must outlive the sources that NewSource() returns.
class QuarantineReader : public std::enable_shared_from_this<QuarantineReader> {
 public:
  // This callback returns a Git object directory with the objects of the pack. The reader calls it at most once, and
  // not after Close().
  using FindDirectory = std::function<Result<std::string>()>;

  // Opens a reader for the checked pack that `record` describes.
  static Result<std::shared_ptr<QuarantineReader>> Open(ObjectStore& store, env::FileSystem& files,
                                                        const PackRecord& record,
                                                        FindDirectory find_directory);
  QuarantineReader(ObjectStore& store, FindDirectory find_directory);
  ~QuarantineReader();

  // Returns a source for one query. Unless `with_store` is true, the source has only the objects of the pack.
  std::unique_ptr<QuerySource> NewSource(bool with_store);
  // Returns the size of the pack.
  std::uint64_t bytes() const { return bytes_; }
  // Call Close() when the push continues, because the push may then remove the directory. Afterwards sources can still
  // read, but start no process.
  void Close();

 private:
  class Source;

  Status Unpack(const PackRecord& record);
  Result<std::string> Directory();

  ObjectStore& store_;
  std::uint64_t bytes_ = 0;
  // The objects of the pack are either in unpacked_ or in packed_.
  std::map<git::ObjectId, git::Object> unpacked_;
  std::unique_ptr<ObjectCache> cache_;
  std::unique_ptr<internal::PackedObjects> packed_;

  Mutex mutex_;  // The mutex is also held while the directory is created.
  FindDirectory find_directory_ QUORATE_GUARDED_BY(mutex_);
  std::string directory_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects
