// ObjectReader finds the objects of a store, whether they are recent ones in memory, loose or packed.
//
// Recent and loose objects move into packs, and each can be found in its pack before it leaves the old place. So a
// look-up that searches the packs last does not miss an object that is moving. Look-ups do not find dropped objects.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "base/result.h"
#include "git/object/object.h"
#include "git/object/object_id.h"
#include "objects/damage_watch.h"
#include "objects/internal/files/dropped_objects.h"
#include "objects/internal/read/loose_objects.h"
#include "objects/internal/read/packed_objects.h"
#include "objects/internal/read/recent_objects.h"

namespace quorate::objects::internal {

// Safe from any thread.
class ObjectReader {
 public:
  // All arguments must outlive the reader. `recent`, `loose` and `dropped` may be null if there are no such objects.
  // The reader reports each kCorruption to `damage`, which is null for objects that a client has sent.
  ObjectReader(const RecentObjects* recent, LooseObjects* loose, PackedObjects& packed,
               const DroppedObjects* dropped, const DamageWatch* damage = nullptr)
      : recent_(recent), loose_(loose), packed_(packed), dropped_(dropped), damage_(damage) {}

  // Returns the object's type and size, or nullopt if it does not exist. Fails with kCorruption if the object exists
  // only in damaged form.
  Result<std::optional<ObjectHead>> FindHead(const git::ObjectId& id);
  // Returns the object, after checking that it hashes to its id. Fails like FindHead(), and with kResourceExhausted if
  // the object is larger than `size_max`.
  Result<std::optional<git::Object>> Find(const git::ObjectId& id, std::uint64_t size_max);
  // Works like Find(), but also returns a dropped object, because a log entry that is redone may build on it.
  Result<std::optional<git::Object>> FindForRedo(const git::ObjectId& id, std::uint64_t size_max);
  // Works like Find(), but neither copies nor hashes a packed object. It relies on zlib's checksum.
  // `memory` holds a packed object and its bases.
  Result<std::optional<SharedObject>> FindQuickly(const git::ObjectId& id, std::uint64_t size_max,
                                                  const git::ContentMemory& memory = {});
  // Returns the object as its pack stores it, or nullopt if the object does not exist or is loose.
  Result<std::optional<PackedForm>> FindForm(const git::ObjectId& id);

  bool IsDropped(const git::ObjectId& id) const {
    return dropped_ != nullptr && dropped_->Contains(id);
  }

 private:
  template <class T>
  Result<T> Reported(Result<T> read) const {
    return damage_ == nullptr ? std::move(read) : damage_->Reported(std::move(read));
  }
  Result<std::optional<SharedObject>> FindShared(const git::ObjectId& id, std::uint64_t size_max,
                                                 bool hashes,
                                                 const git::ContentMemory& memory = {});

  const RecentObjects* const recent_;
  LooseObjects* const loose_;
  PackedObjects& packed_;
  const DroppedObjects* const dropped_;
  const DamageWatch* const damage_;
};

// ObjectSource bundles the look-ups that ResolveTarget() uses. Each may search several places until one has the object.
struct ObjectSource {
  std::function<Result<std::optional<ObjectHead>>(const git::ObjectId&)> find_head;
  std::function<Result<std::optional<git::Object>>(const git::ObjectId&)> find;
};

struct ResolvedTarget {
  git::ObjectType type;
  std::optional<git::ObjectId> peeled;
};
// PeeledTags maps the inner tags of chains to the objects that they finally point at. With it, many references into one
// long chain read that chain only once.
using PeeledTags = std::map<git::ObjectId, git::ObjectId>;
// Returns the type of `id` and, for an annotated tag, the object that it finally points at. Fails with kNotFound if an
// object does not exist.
Result<ResolvedTarget> ResolveTarget(const git::ObjectId& id, const ObjectSource& source,
                                     PeeledTags& known);

}  // namespace quorate::objects::internal
