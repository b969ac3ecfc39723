#include "git/object/object.h"

#include <git2.h>

#include "base/digest.h"
#include "git/object/libgit2.h"

namespace quorate::git {
namespace {

// Both enumerations use the numbers that packs have.
static_assert(GIT_OBJECT_COMMIT == 1 && GIT_OBJECT_TREE == 2 && GIT_OBJECT_BLOB == 3 &&
              GIT_OBJECT_TAG == 4);

Result<ObjectId> HashSha1(ObjectType type, std::string_view content) {
  StartLibgit2();
  git_oid oid;
  if (git_odb_hash(&oid, content.data(), content.size(), static_cast<git_object_t>(type)) != 0) {
    return Error(Code::kInvalidArgument, "cannot hash an object: " + Libgit2Message());
  }
  return *ObjectId::FromRaw(ObjectFormat::kSha1,
                            {reinterpret_cast<const char*>(oid.id), sizeof(oid.id)});
}

}  // namespace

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
  if (format == ObjectFormat::kSha1) {
    return HashSha1(type, content);
  }
  Sha256Hasher hasher;
  hasher.Update(ObjectHeader(type, content.size()));
  hasher.Update(content);
  return *ObjectId::FromRaw(format, hasher.Finish().view());
}

}  // namespace quorate::git
