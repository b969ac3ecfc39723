// Checks whether an object is well-formed, and finds the objects that it refers to.
//
// Pure. An object that passes here also passes `git index-pack --strict` with the same levels. The
// exception is the content of .gitmodules and .gitattributes: the result names these files, and the
// caller lets Git check them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "git/object/fsck_levels.h"
#include "git/object/object.h"
#include "git/object/object_id.h"

namespace quorate::git {

struct Reference {
  ObjectId id;
  ObjectType type;  // The required type.
};

struct SpecialFile {
  std::string_view name;  // "gitmodules" or "gitattributes".
  ObjectId id;

  friend auto operator<=>(const SpecialFile&, const SpecialFile&) = default;
};

struct CheckedObject {
  // Direct references in the object's order, repeated as often as they occur. Submodules do not
  // count.
  std::vector<Reference> references;
  // Entries of a tree that a file system may take for .gitmodules or .gitattributes.
  std::vector<SpecialFile> special_files;
  // Flaws that do not refuse the object, as "object <hex>: <id>: <what>".
  std::vector<std::string> warnings;
};

// kInvalidArgument: Git cannot read the object, or `levels` refuse it. The message is Git's own:
// "object <hex>: <id>: <what>".
Result<CheckedObject> CheckObject(const ObjectId& id, ObjectType type, std::string_view content,
                                  const FsckLevels& levels);

}  // namespace quorate::git
