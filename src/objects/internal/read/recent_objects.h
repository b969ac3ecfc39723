// RecentObjects holds the objects of the newest small packs in memory, until a flush writes them as one pack.
//
// A thousand small pushes thus leave a few packs, not thousands of files. Nothing is lost with the
// memory: the log keeps an entry until the pack that has its objects is durable.
//
// Safe from any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "git/object/object_id.h"
#include "git/pack/pack_reader.h"
#include "objects/internal/read/object_head.h"
#include "objects/stored_object.h"

namespace quorate::objects::internal {

class RecentObjects {
 public:
  explicit RecentObjects(std::size_t packs_max) : packs_max_(packs_max) {}

  struct Pack {
    Lsn lsn;            // The log entry that brought the pack.
    std::string bytes;  // The pack as the log stores it.
    std::shared_ptr<const std::vector<git::UnpackedObject>> objects;
  };
  using Packs = std::vector<std::shared_ptr<const Pack>>;

  void Add(std::shared_ptr<const Pack> pack);

  std::optional<ObjectHead> FindHead(const git::ObjectId& id) const;
  // Returns the object, or nullopt if it is not in memory. Fails with kResourceExhausted if its content is larger than
  // `size_max`.
  Result<std::optional<SharedObject>> Find(const git::ObjectId& id, std::uint64_t size_max) const;
  // Returns the object in the form in which it was pushed. The base of a delta may be any object of the store.
  std::optional<PackedForm> FindForm(const git::ObjectId& id) const;

  // Returns the packs in the order in which they were added.
  Packs List() const;
  // Removes the oldest `packs`, as List() returned them. Call it once their objects can be found on the disk.
  void Forget(const Packs& packs);
  // Returns whether the packs should be flushed before another one is added.
  bool IsFull() const;

 private:
  struct Place {
    std::shared_ptr<const Pack> pack;
    const git::UnpackedObject* object = nullptr;
  };
  struct Hash {
    std::size_t operator()(const git::ObjectId& id) const;
  };

  const std::size_t packs_max_;
  mutable Mutex mutex_;  // Guards what follows.
  Packs packs_ QUORATE_GUARDED_BY(mutex_);
  // The total size of all packs and their unpacked contents.
  std::size_t bytes_ QUORATE_GUARDED_BY(mutex_) = 0;
  std::unordered_map<git::ObjectId, Place, Hash> places_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::objects::internal
