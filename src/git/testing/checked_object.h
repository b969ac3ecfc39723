// CollectFindings() returns all that CheckObject() finds in an object.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "git/object/object_check.h"

namespace quorate::git {

struct CheckedObject {
  std::vector<Reference> references;
  std::vector<SpecialFile> special_files;
  std::vector<std::string> warnings;
};

inline Result<CheckedObject> CollectFindings(const ObjectId& id, ObjectType type,
                                             std::string_view content, const FsckLevels& levels,
                                             std::string_view former = {}) {
  CheckedObject checked;
  const auto into = [](auto& list) { return [&list](const auto& one) { list.push_back(one); }; };
  QUORATE_TRY(CheckObject(
      id, type, content, levels,
      {into(checked.references), into(checked.special_files), into(checked.warnings)}, former));
  return checked;
}

}  // namespace quorate::git
