#include "objects/internal/object_reader.h"

#include <string>
#include <utility>
#include <vector>

#include "git/parsed_object.h"

namespace quorate::git::internal {
namespace {

bool IsCorruption(const Error& error) {
  return error.code() == Code::kCorruption;
}

Status CheckName(const ObjectId& id, const Object& object) {
  const Result<ObjectId> actual = HashObject(id.format(), object.type, object.content);
  if (!actual || *actual != id) {
    return Error(Code::kCorruption, "object " + id.ToHex() + " does not hash to its name");
  }
  return Ok();
}

}  // namespace

Result<std::optional<ObjectHead>> ObjectReader::FindLooseHead(const ObjectId& id) {
  return loose_ == nullptr ? std::optional<ObjectHead>() : loose_->FindHead(id);
}

Result<std::optional<Object>> ObjectReader::FindLoose(const ObjectId& id, std::uint64_t size_max) {
  return loose_ == nullptr ? std::optional<Object>() : loose_->Find(id, size_max);
}

Result<std::optional<ObjectHead>> ObjectReader::FindHead(const ObjectId& id) {
  if (dropped_ != nullptr && dropped_->Contains(id)) {
    return std::optional<ObjectHead>();
  }
  if (recent_ != nullptr) {
    if (const std::optional<ObjectHead> recent = recent_->FindHead(id)) {
      return recent;
    }
  }
  Result<std::optional<ObjectHead>> loose = FindLooseHead(id);
  const bool damaged = !loose && IsCorruption(loose.error());
  if ((loose && loose->has_value()) || (!loose && !damaged)) {
    return loose;
  }
  // A pack may have the object that is damaged as a file.
  Result<std::optional<ObjectHead>> packed = packed_->FindHead(id);
  return damaged && packed && !packed->has_value() ? loose : packed;
}

Result<std::optional<Object>> ObjectReader::Find(const ObjectId& id, std::uint64_t size_max) {
  return dropped_ != nullptr && dropped_->Contains(id) ? std::optional<Object>()
                                                       : FindForRedo(id, size_max);
}

Result<std::optional<Object>> ObjectReader::FindForRedo(const ObjectId& id,
                                                        std::uint64_t size_max) {
  if (recent_ != nullptr) {  // Their names were checked when they arrived.
    std::optional<Object> recent = QUORATE_TRY(recent_->Find(id, size_max));
    if (recent) {
      return recent;
    }
  }
  Result<std::optional<Object>> loose = FindLoose(id, size_max);
  if (loose && loose->has_value()) {
    const Status named = CheckName(id, **loose);
    if (named) {
      return loose;
    }
    loose = named.error();
  }
  const bool damaged = !loose && IsCorruption(loose.error());
  if (!loose && !damaged) {
    return loose;
  }
  Result<std::optional<Object>> packed = packed_->Find(id, size_max);
  if (packed && packed->has_value()) {
    QUORATE_TRY(CheckName(id, **packed));
    return packed;
  }
  return damaged && packed ? loose : packed;
}

Result<ResolvedTarget> ResolveTarget(const ObjectId& id, const ObjectSource& source,
                                     PeeledTags& known) {
  const auto missing = [](const ObjectId& object) {
    return Error(Code::kNotFound, "object " + object.ToHex() + " does not exist");
  };
  std::optional<ObjectHead> head = QUORATE_TRY(source.find_head(id));
  if (!head) {
    return missing(id);
  }
  ObjectType type = head->type;
  ObjectId at = id;
  std::vector<ObjectId> inner;
  // A tag's id depends on its target's: a chain of them ends.
  while (type == ObjectType::kTag) {
    if (const auto peeled = known.find(at); peeled != known.end()) {
      at = peeled->second;
      break;
    }
    const std::optional<Object> tag = QUORATE_TRY(source.find(at));
    if (!tag) {
      return missing(at);
    }
    if (at != id) {
      inner.push_back(at);
    }
    const ParsedTag parsed = QUORATE_TRY(ParseTag(at.format(), tag->content));
    at = parsed.target;
    type = parsed.type;
  }
  for (const ObjectId& tag : inner) {
    known.emplace(tag, at);
  }
  return ResolvedTarget{head->type, at == id ? std::nullopt : std::optional(at)};
}

}  // namespace quorate::git::internal
