// PackedObjects reads the objects in the packs of one directory, for SHA-1 and SHA-256.
//
// It lists the directory at the first look-up, and again only after OnChanged(). So code that adds a
// pack must call OnChanged() before the objects leave their former place. Open packs stay readable
// when their files are removed.
//
// Safe from any thread; calls may block on the disk. A look-up fails with kCorruption if the object
// is there only in damaged form.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/mutex.h"
#include "base/result.h"
#include "env/file_system.h"
#include "env/posix/mapped_file.h"
#include "git/object/object_id.h"
#include "git/pack/content_memory.h"
#include "objects/internal/read/object_head.h"
#include "objects/stored_object.h"

namespace quorate::objects {
class DamageWatch;
struct ObjectCache;
}  // namespace quorate::objects

namespace quorate::objects::internal {

// Returns the error for an entry that does not match the CRC-32 in the index of its pack.
inline Error WrongCrc(const git::ObjectId& id) {
  return {Code::kCorruption, "object " + id.ToHex() + " does not match the CRC of its index"};
}

class PackedObjects {
 public:
  // `files`, `cache` and `damage` must outlive this object. A look-up that skips a damaged copy reports it to `damage`,
  // which may be null.
  PackedObjects(std::string directory, git::ObjectFormat format, env::FileSystem& files,
                ObjectCache& cache, const DamageWatch* damage = nullptr)
      : directory_(std::move(directory)),
        format_(format),
        files_(files),
        cache_(cache),
        damage_(damage) {}

  // Returns whether a pack has the object. Reads only indexes.
  Result<bool> Contains(const git::ObjectId& id);
  Result<std::optional<ObjectHead>> FindHead(const git::ObjectId& id);
  // Returns the object without checking its hash. Fails with kResourceExhausted if the content is larger than
  // `size_max`.
  Result<std::optional<SharedObject>> Find(const git::ObjectId& id, std::uint64_t size_max,
                                           const git::ContentMemory& memory = {});
  Result<std::optional<PackedForm>> FindForm(const git::ObjectId& id);
  // Works like QuerySource::ForEachId() on the objects of the packs and `others` together.
  Status ForEachId(const git::ObjectId& first, std::size_t bytes,
                   const std::set<git::ObjectId>& others,
                   const std::function<Status(const git::ObjectId&)>& visit);

  struct Files {
    std::shared_ptr<const env::MappedFile> index;
    std::shared_ptr<const env::MappedFile> data;
  };
  // Returns the current files of the pack with this name, or nullopt if they cannot be opened.
  std::optional<Files> FindFiles(const std::string& name);

  // Notes that the pack with this name (without a suffix) was added, replaced or removed.
  void OnChanged(const std::string& name);
  // Notes that any pack may have been added, replaced or removed.
  void OnAllChanged();

 private:
  struct Pack;
  class PackList;

  template <class Found, class Read>
  Result<std::optional<Found>> Search(const git::ObjectId& id, const Read& read);
  Result<std::shared_ptr<const PackList>> CurrentList();
  Result<std::shared_ptr<const Pack>> OpenPack(const std::string& name) const;
  bool CloseIfOutdated(const Pack& pack);

  const std::string directory_;
  const git::ObjectFormat format_;
  env::FileSystem& files_;
  ObjectCache& cache_;
  const DamageWatch* const damage_;

  // The mutex is also held while the directory is listed. So a listing cannot miss both a new pack and the packs that
  // it replaces.
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<const Pack>> open_ QUORATE_GUARDED_BY(mutex_);
  // The list is null after a change, until the next look-up.
  std::shared_ptr<const PackList> list_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
