#include "objects/internal/receive/stored_versions.h"

#include <optional>
#include <utility>
#include <vector>

#include "base/digest.h"

namespace quorate::objects::internal {
namespace {

// DamageWatch examines the object that the message names, so a damaged one is found.
Status RefuseUnlessSame(const git::ObjectId& id, bool is_same) {
  return is_same ? Ok()
                 : Status(Error(Code::kInvalidArgument,
                                "object " + id.ToHex() + " is stored with another content"));
}

Result<Sha256Digest> DigestOfStream(std::string_view stream, std::uint64_t size) {
  Sha256Hasher hasher;
  QUORATE_TRY(git::InflateInto(stream, size, [&hasher](std::string_view piece) {
    hasher.Update(piece);
    return Ok();
  }));
  return hasher.Finish();
}

}  // namespace

StoredVersions::StoredVersions(StoreContext& context, const git::PackLimits& limits,
                               const git::ContentMemory& memory)
    : context_(context), limits_(limits), memory_(memory) {
  const Result<std::vector<git::ObjectId>> loose = context.loose.List(1);
  may_have_loose_ = !loose || !loose->empty();
}

// A recent object is in a pack before it leaves the memory.
bool StoredVersions::MayHave(const git::ObjectId& id) const {
  if (may_have_loose_ || context_.recent.FindHead(id)) {
    return true;
  }
  const Result<bool> is_packed = context_.packed.Contains(id);
  return !is_packed || *is_packed;
}

Result<std::optional<SharedObject>> StoredVersions::Find(const git::ObjectId& id) const {
  if (!MayHave(id)) {
    return std::optional<SharedObject>();
  }
  Result<std::optional<SharedObject>> found =
      context_.reader.FindQuickly(id, limits_.held_bytes_max, memory_);
  if (!found && found.error().code() == Code::kResourceExhausted) {
    const std::optional<ObjectHead> head = QUORATE_TRY(context_.reader.FindHead(id));
    QUORATE_TRY(limits_.CheckSize(head ? head->size : 0, /*is_held=*/true));
  }
  return found;
}

Status StoredVersions::Compare(const git::ObjectId& id, git::ObjectType type,
                               std::string_view content) const {
  const std::optional<SharedObject> stored = QUORATE_TRY(Find(id));
  return RefuseUnlessSame(id, !stored || (stored->type == type && stored->content == content));
}

Status StoredVersions::CompareStream(const git::ObjectId& id, std::string_view stream,
                                     std::uint64_t size) const {
  const std::optional<ObjectHead> head = QUORATE_TRY(context_.reader.FindHead(id));
  if (!head) {
    return Ok();
  }
  QUORATE_TRY(RefuseUnlessSame(id, head->type == git::ObjectType::kBlob && head->size == size));
  const std::optional<PackedForm> form = QUORATE_TRY(context_.reader.FindForm(id));
  const bool is_whole = form && !form->base;
  if (is_whole && form->stream == stream) {
    return Ok();
  }
  const Sha256Digest received = QUORATE_TRY(DigestOfStream(stream, size));
  if (is_whole) {
    const Result<Sha256Digest> stored = DigestOfStream(form->stream, form->size);
    return stored
               ? RefuseUnlessSame(id, *stored == received)
               : context_.damage.Reported(Status(Error(
                     Code::kCorruption, "object " + id.ToHex() + ": " + stored.error().message())));
  }
  const std::optional<SharedObject> stored = QUORATE_TRY(Find(id));
  return RefuseUnlessSame(id, !stored || Sha256(stored->content) == received);
}

}  // namespace quorate::objects::internal
