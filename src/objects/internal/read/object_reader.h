// The objects that a store has: recent ones in memory, loose ones, packed ones.
//
// Recent and loose objects move into packs, and each is found in its pack before it leaves the old
// place. So a look-up that asks the packs last does not miss an object on its way. What was dropped is not found.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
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
  // All outlive it. `recent`, `loose` and `dropped` may be null: then there are none. `damage` hears of each
  // kCorruption; it is null for objects that a client has sent.
  ObjectReader(const RecentObjects* recent, LooseObjects* loose, PackedObjects& packed,
               const DroppedObjects* dropped, const DamageWatch* damage = nullptr)
      : recent_(recent), loose_(loose), packed_(packed), dropped_(dropped), damage_(damage) {}

  // Nothing: there is none. kCorruption: it is there only in damaged form.
  Result<std::optional<ObjectHead>> FindHead(const git::ObjectId& id);
  // Checks that it hashes to its name. Also kResourceExhausted: larger than `size_max`.
  Result<std::optional<git::Object>> Find(const git::ObjectId& id, std::uint64_t size_max);
  // The same, also if it was dropped: what the log has again may build on it.
  Result<std::optional<git::Object>> FindForRedo(const git::ObjectId& id, std::uint64_t size_max);
  // Like Find(), but neither copies nor hashes a packed object. It relies on zlib's checksum.
  Result<std::optional<SharedObject>> FindQuickly(const git::ObjectId& id, std::uint64_t size_max);
  // Nothing: there is none, or it is loose.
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
                                                 bool hashes);

  const RecentObjects* const recent_;
  LooseObjects* const loose_;
  PackedObjects& packed_;
  const DroppedObjects* const dropped_;
  const DamageWatch* const damage_;
};

// Where a look-up may continue: each is asked until one has the object.
struct ObjectSource {
  std::function<Result<std::optional<ObjectHead>>(const git::ObjectId&)> find_head;
  std::function<Result<std::optional<git::Object>>(const git::ObjectId&)> find;
};

struct ResolvedTarget {
  git::ObjectType type;
  std::optional<git::ObjectId> peeled;
};
// What the inner tags of chains finally point at. With it, many references into one long chain read
// that chain once.
using PeeledTags = std::map<git::ObjectId, git::ObjectId>;
// What `id` is and, of an annotated tag, what it finally points at. kNotFound.
Result<ResolvedTarget> ResolveTarget(const git::ObjectId& id, const ObjectSource& source,
                                     PeeledTags& known);

}  // namespace quorate::objects::internal
