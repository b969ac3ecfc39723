#include "objects/internal/read/object_reader.h"

#include <string>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "git/pack/pack_format.h"

namespace quorate::objects::internal {
namespace {

// Loose objects are rare, so the packs come first. Housekeeping may pack a loose object between the two
// look-ups, so they come last as well. A sound copy counts before a damaged one.
template <class Packed, class Loose>
auto SearchDisk(const Packed& packed, const Loose& loose) {
  const auto continues = [](const auto& found) {
    return found ? !found->has_value() : found.error().code() == Code::kCorruption;
  };
  auto found = packed();
  if (!continues(found)) {
    return found;
  }
  auto as_file = loose();
  if (!continues(as_file)) {
    return as_file;
  }
  found = packed();
  return found && !found->has_value() ? as_file : found;
}

Result<std::optional<SharedObject>> Named(const git::ObjectId& id,
                                          Result<std::optional<SharedObject>> found) {
  if (found && found->has_value() && !git::HashesTo(id, (*found)->type, (*found)->content)) {
    return Error(Code::kCorruption, "object " + id.ToHex() + " does not hash to its name");
  }
  return found;
}

}  // namespace

Result<std::optional<ObjectHead>> ObjectReader::FindHead(const git::ObjectId& id) {
  if (IsDropped(id)) {
    return std::optional<ObjectHead>();
  }
  if (const std::optional<ObjectHead> recent =
          recent_ == nullptr ? std::nullopt : recent_->FindHead(id)) {
    return recent;
  }
  return Reported(SearchDisk(
      [&] { return packed_.FindHead(id); },
      [&] { return loose_ == nullptr ? std::optional<ObjectHead>() : loose_->FindHead(id); }));
}

Result<std::optional<git::Object>> ObjectReader::Find(const git::ObjectId& id,
                                                      std::uint64_t size_max) {
  return IsDropped(id) ? std::optional<git::Object>() : FindForRedo(id, size_max);
}

Result<std::optional<git::Object>> ObjectReader::FindForRedo(const git::ObjectId& id,
                                                             std::uint64_t size_max) {
  const std::optional<SharedObject> found = QUORATE_TRY(FindShared(id, size_max, /*hashes=*/true));
  return found ? std::optional(git::Object{found->type, std::string(found->content)})
               : std::nullopt;
}

Result<std::optional<SharedObject>> ObjectReader::FindQuickly(const git::ObjectId& id,
                                                              std::uint64_t size_max,
                                                              const git::ContentMemory& memory) {
  return IsDropped(id) ? std::optional<SharedObject>()
                       : FindShared(id, size_max, /*hashes=*/false, memory);
}

Result<std::optional<SharedObject>> ObjectReader::FindShared(const git::ObjectId& id,
                                                             std::uint64_t size_max, bool hashes,
                                                             const git::ContentMemory& memory) {
  if (recent_ != nullptr) {  // Their names were checked when they arrived.
    if (std::optional<SharedObject> recent = QUORATE_TRY(recent_->Find(id, size_max))) {
      return recent;
    }
  }
  const auto packed = [&] {
    return hashes ? Named(id, packed_.Find(id, size_max, memory))
                  : packed_.Find(id, size_max, memory);
  };
  const auto loose = [&]() -> Result<std::optional<SharedObject>> {
    std::optional<git::Object> object =
        loose_ == nullptr ? std::nullopt : QUORATE_TRY(loose_->Find(id, size_max));
    return Named(id, object
                         ? std::optional(SharedObject::Of(object->type, std::move(object->content)))
                         : std::nullopt);
  };
  return Reported(SearchDisk(packed, loose));
}

Result<std::optional<PackedForm>> ObjectReader::FindForm(const git::ObjectId& id) {
  if (IsDropped(id)) {
    return std::optional<PackedForm>();
  }
  std::optional<PackedForm> recent = recent_ == nullptr ? std::nullopt : recent_->FindForm(id);
  return recent ? std::move(recent) : Reported(packed_.FindForm(id));
}

Result<ResolvedTarget> ResolveTarget(const git::ObjectId& id, const ObjectSource& source,
                                     PeeledTags& known) {
  const auto missing = [](const git::ObjectId& object) {
    return Error(Code::kNotFound, "object " + object.ToHex() + " does not exist");
  };
  std::optional<ObjectHead> head = QUORATE_TRY(source.find_head(id));
  if (!head) {
    return missing(id);
  }
  git::ObjectType type = head->type;
  git::ObjectId at = id;
  std::vector<git::ObjectId> inner;
  // A tag's id depends on its target's: a chain of them ends.
  while (type == git::ObjectType::kTag) {
    if (const auto peeled = known.find(at); peeled != known.end()) {
      at = peeled->second;
      break;
    }
    const std::optional<git::Object> tag = QUORATE_TRY(source.find(at));
    if (!tag) {
      return missing(at);
    }
    if (at != id) {
      inner.push_back(at);
    }
    const git::ParsedTag parsed = QUORATE_TRY(git::ParseTag(at.format(), tag->content));
    at = parsed.target;
    type = parsed.type;
  }
  for (const git::ObjectId& tag : inner) {
    known.emplace(tag, at);
  }
  return ResolvedTarget{head->type, at == id ? std::nullopt : std::optional(at)};
}

}  // namespace quorate::objects::internal
