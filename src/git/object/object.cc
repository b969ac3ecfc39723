#include "git/object/object.h"

#include <array>

#include "git/object/object_hasher.h"

namespace quorate::git {

std::string_view TypeName(ObjectType type) {
  switch (type) {
    case ObjectType::kCommit:
      return "commit";
    case ObjectType::kTree:
      return "tree";
    case ObjectType::kBlob:
      return "blob";
    case ObjectType::kTag:
      return "tag";
  }
  return "unknown";
}

std::optional<ObjectType> ParseTypeName(std::string_view name) {
  for (const ObjectType type :
       {ObjectType::kCommit, ObjectType::kTree, ObjectType::kBlob, ObjectType::kTag}) {
    if (name == TypeName(type)) {
      return type;
    }
  }
  return std::nullopt;
}

std::string ObjectHeader(ObjectType type, std::uint64_t size) {
  std::string header(TypeName(type));
  header += ' ';
  header += std::to_string(size);
  header += '\0';
  return header;
}

Result<ObjectId> HashObject(ObjectFormat format, ObjectType type, std::string_view content) {
  ObjectHasher hasher(format);
  hasher.Update(ObjectHeader(type, content.size()));
  hasher.Update(content);
  return hasher.Finish();
}

const ObjectId& EmptyObject(ObjectFormat format, ObjectType type) {
  static const std::array ids = {*HashObject(ObjectFormat::kSha1, ObjectType::kTree, ""),
                                 *HashObject(ObjectFormat::kSha1, ObjectType::kBlob, ""),
                                 *HashObject(ObjectFormat::kSha256, ObjectType::kTree, ""),
                                 *HashObject(ObjectFormat::kSha256, ObjectType::kBlob, "")};
  return ids[(format == ObjectFormat::kSha1 ? 0U : 2U) + (type == ObjectType::kTree ? 0U : 1U)];
}

}  // namespace quorate::git
