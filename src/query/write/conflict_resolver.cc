#include "query/write/conflict_resolver.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/check.h"
#include "git/object/parsed_object.h"

namespace quorate::query {

ConflictResolver::ConflictResolver(Repo& repo, const Merged& merged)
    : repo_(repo), merged_(merged), editor_(repo, merged.tree) {
  for (const ConflictSide& side : merged.conflicts) {
    open_.insert(side.path);
  }
}

Status ConflictResolver::Write(const std::string& path, const ObjectId& blob) {
  const std::optional<Entry> merged = QUORATE_TRY(Close(path));
  return Replace(merged, {path, merged && merged->is_blob() ? merged->mode : kPlainFileMode, blob});
}

Status ConflictResolver::Take(const std::string& path, ConflictSide::Stage stage) {
  const auto side = std::ranges::find_if(merged_.conflicts, [&](const ConflictSide& one) {
    return one.stage == stage && one.path == path;
  });
  if (side == merged_.conflicts.end()) {
    return Remove(path);
  }
  // Where renames collide, Git first merges the contents of a renamed file, and takes the result for a side.
  if (side->mode != git::kSubmoduleMode && QUORATE_TRY(repo_.objects().IsQuarantined(side->id)) &&
      QUORATE_TRY(repo_.Read(side->id, ObjectType::kBlob)).content.contains("<<<<<<<")) {
    return Error(Code::kInvalidArgument,
                 fmt::format("that side of '{}' has conflicts of its own; send the file's content",
                             Printable(path)));
  }
  return Replace(QUORATE_TRY(Close(path)), {path, side->mode, side->id});
}

// A folder at the path is not a part of the conflict.
Status ConflictResolver::Remove(const std::string& path) {
  const std::optional<Entry> merged = QUORATE_TRY(Close(path));
  return merged && !merged->is_folder() ? editor_.Remove(path) : Ok();
}

Result<ObjectId> ConflictResolver::Finish() {
  QUORATE_CHECK(open_.empty());
  return editor_.Finish();
}

Result<std::optional<Entry>> ConflictResolver::Close(const std::string& path) {
  if (open_.erase(path) == 0) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' has no conflict to resolve", Printable(path)));
  }
  return editor_.Find(path);
}

Status ConflictResolver::Replace(const std::optional<Entry>& merged, const Entry& entry) {
  return merged && merged->is_folder()
             ? Error(Code::kAlreadyExists, fmt::format("'{}' is a folder", Printable(entry.path)))
             : editor_.Set(entry);
}

}  // namespace quorate::query
