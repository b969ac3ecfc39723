// Git's four types of objects, and the hash that names an object.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "git/object/object_id.h"

namespace quorate::git {

enum class ObjectType : std::uint8_t { kCommit = 1, kTree = 2, kBlob = 3, kTag = 4 };

// "commit", "tree", "blob", "tag".
std::string_view TypeName(ObjectType type);
std::optional<ObjectType> ParseTypeName(std::string_view name);

struct Object {
  ObjectType type;
  std::string content;
};

// "<type> <size>\0", which precedes the content when it is hashed or stored as a loose object.
std::string ObjectHeader(ObjectType type, std::uint64_t size);

// kInvalidArgument: the content is a known kind of collision attack on SHA-1.
Result<ObjectId> HashObject(ObjectFormat format, ObjectType type, std::string_view content);

// Returns the id of the empty tree or blob.
const ObjectId& EmptyObject(ObjectFormat format, ObjectType type);

}  // namespace quorate::git
