// Checks whether an object is well-formed, and finds the objects that it refers to.
//
// Pure. An object that passes here also passes `git index-pack --strict` with the same levels. The
// exception is the content of .gitmodules and .gitattributes: the result names these files, and the
// caller lets Git check them.
#pragma once

#include <functional>
#include <string>
#include <string_view>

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

// ObjectFindings receives what CheckObject() finds, also in an object that it refuses afterwards.
struct ObjectFindings {
  // Gets the direct references in the object's order, as often as they occur. Submodules do not count.
  std::function<void(const Reference&)> on_reference;
  // Gets the entries of a tree that a file system may take for .gitmodules or .gitattributes.
  std::function<void(const SpecialFile&)> on_special_file;
  // Gets the flaws that do not refuse the object, as "object <hex>: <id>: <what>".
  std::function<void(const std::string&)> on_warning;
};

// Fails with kInvalidArgument if Git cannot read the object, or `levels` refuse it. The message is
// Git's own: "object <hex>: <id>: <what>".
//
// `former` may be another version of a tree, whose references the caller has checked. The entries
// that both versions have are then left out of the references. They are still validated.
Status CheckObject(const ObjectId& id, ObjectType type, std::string_view content,
                   const FsckLevels& levels, const ObjectFindings& findings,
                   std::string_view former = {});

}  // namespace quorate::git
