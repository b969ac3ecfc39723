#include "objects/draft_objects.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "git/pack/zlib.h"

namespace quorate::objects {

DraftObjects::~DraftObjects() {
  if (has_scratch_) {
    static_cast<void>(files_.RemoveAll(scratch_));  // The next start removes what is left.
  }
}

Result<std::string> DraftObjects::Scratch() {
  QUORATE_TRY(has_scratch_ ? Ok() : files_.CreateDirectories(scratch_ + "/objects/pack"));
  has_scratch_ = true;
  return scratch_;
}

Result<git::ObjectId> DraftObjects::Write(git::ObjectType type, std::string content) {
  constexpr std::size_t kMemoryBytesMax = 16 << 20;
  constexpr std::size_t kOverheadBytes = 200;
  const git::ObjectId id = QUORATE_TRY(git::HashObject(format_, type, content));
  if (!QUORATE_TRY(FindHead(id))) {
    bytes_ += content.size() + kOverheadBytes;
    in_memory_.emplace(id, SharedObject::Of(type, std::move(content)));
    QUORATE_TRY(bytes_ > kMemoryBytesMax ? Spill() : Ok());
  }
  return id;
}

Status DraftObjects::Spill() {
  QUORATE_TRY(Scratch());
  for (const auto& [id, object] : in_memory_) {
    const std::string path = loose_.Path(id);
    QUORATE_TRY(files_.CreateDirectories(path.substr(0, path.rfind('/'))));
    QUORATE_TRY(files_.WriteFile(
        path, git::DeflateQuickly(
                  git::ObjectHeader(object.type, object.content.size()).append(object.content))));
  }
  in_memory_.clear();
  bytes_ = 0;
  return Ok();
}

Result<bool> DraftObjects::IsQuarantined(const git::ObjectId& id) {
  if (in_memory_.contains(id)) {
    return true;
  }
  return (has_scratch_ || base_ != &store_) && !QUORATE_TRY(store_.FindHead(id)) &&
         QUORATE_TRY(FindHead(id));
}

Result<std::optional<SharedObject>> DraftObjects::Find(const git::ObjectId& id,
                                                       std::uint64_t size_max) {
  if (const auto found = in_memory_.find(id); found != in_memory_.end()) {
    return found->second.content.size() > size_max
               ? internal::ObjectTooLarge(id, size_max)
               : Result<std::optional<SharedObject>>(found->second);
  }
  std::optional<SharedObject> object = QUORATE_TRY(base_->Find(id, size_max));
  if (object || !has_scratch_) {
    return object;
  }
  std::optional<git::Object> loose = QUORATE_TRY(loose_.Find(id, size_max));
  return loose ? std::optional(SharedObject::Of(loose->type, std::move(loose->content)))
               : std::nullopt;
}

Result<std::optional<internal::ObjectHead>> DraftObjects::FindHead(const git::ObjectId& id) {
  if (const auto found = in_memory_.find(id); found != in_memory_.end()) {
    return std::optional(internal::ObjectHead{found->second.type, found->second.content.size()});
  }
  const std::optional<internal::ObjectHead> head = QUORATE_TRY(base_->FindHead(id));
  return head || !has_scratch_ ? head : loose_.FindHead(id);
}

Result<internal::GitPlace> DraftObjects::FindPlace() {
  QUORATE_TRY(Spill());
  internal::GitPlace place = QUORATE_TRY(base_->FindPlace());
  place.alternates.push_back(std::exchange(place.objects, scratch_ + "/objects"));
  return place;
}

}  // namespace quorate::objects
