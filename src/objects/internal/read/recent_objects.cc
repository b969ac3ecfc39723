#include "objects/internal/read/recent_objects.h"

#include <cstring>
#include <utility>

#include "base/check.h"

namespace quorate::objects::internal {
namespace {

constexpr std::size_t kBytesMax = 8 << 20;

std::size_t Weight(const RecentObjects::Pack& pack) {
  std::size_t bytes = pack.bytes.size();
  for (const git::UnpackedObject& object : *pack.objects) {
    bytes += object.content.size();
  }
  return bytes;
}

}  // namespace

// The name of an object is a hash already.
std::size_t RecentObjects::Hash::operator()(const git::ObjectId& id) const {
  std::size_t head = 0;
  std::memcpy(&head, id.raw().data(), sizeof(head));
  return head;
}

void RecentObjects::Add(std::shared_ptr<const Pack> pack) {
  const MutexLock lock(mutex_);
  bytes_ += Weight(*pack);
  for (const git::UnpackedObject& object : *pack->objects) {
    places_.insert_or_assign(object.id, Place{.pack = pack, .object = &object});
  }
  packs_.push_back(std::move(pack));
}

std::optional<ObjectHead> RecentObjects::FindHead(const git::ObjectId& id) const {
  const MutexLock lock(mutex_);
  const auto found = places_.find(id);
  if (found == places_.end()) {
    return std::nullopt;
  }
  const git::UnpackedObject& object = *found->second.object;
  return ObjectHead{object.type, object.content.size()};
}

Result<std::optional<SharedObject>> RecentObjects::Find(const git::ObjectId& id,
                                                        std::uint64_t size_max) const {
  const MutexLock lock(mutex_);
  const auto found = places_.find(id);
  if (found == places_.end()) {
    return std::optional<SharedObject>();
  }
  const git::UnpackedObject& object = *found->second.object;
  if (object.content.size() > size_max) {
    return ObjectTooLarge(id, size_max);
  }
  return std::optional(SharedObject{object.type, object.content, found->second.pack});
}

std::optional<PackedForm> RecentObjects::FindForm(const git::ObjectId& id) const {
  const MutexLock lock(mutex_);
  const auto found = places_.find(id);
  if (found == places_.end()) {
    return std::nullopt;
  }
  const git::StoredEntry& stored = found->second.object->stored;
  return PackedForm{
      .stream = std::string_view(found->second.pack->bytes).substr(stored.offset, stored.length),
      .size = stored.size,
      .base = stored.base,
      .owner = found->second.pack};
}

RecentObjects::Packs RecentObjects::List() const {
  const MutexLock lock(mutex_);
  return packs_;
}

// An object may have come again with a pack that stays.
void RecentObjects::Forget(const Packs& packs) {
  const MutexLock lock(mutex_);
  QUORATE_CHECK(packs.size() <= packs_.size());
  for (const std::shared_ptr<const Pack>& pack : packs) {
    bytes_ -= Weight(*pack);
    for (const git::UnpackedObject& object : *pack->objects) {
      const auto found = places_.find(object.id);
      if (found != places_.end() && found->second.pack == pack) {
        places_.erase(found);
      }
    }
  }
  packs_.erase(packs_.begin(), packs_.begin() + static_cast<std::ptrdiff_t>(packs.size()));
}

bool RecentObjects::IsFull() const {
  const MutexLock lock(mutex_);
  return packs_.size() >= packs_max_ || bytes_ >= kBytesMax;
}

}  // namespace quorate::objects::internal
