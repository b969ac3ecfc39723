// Applies .gitattributes to the files that actions have written or moved, or only reports what that would change.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "git/object/lfs_pointer.h"
#include "query/common/repo.h"
#include "query/write/file_actions.h"

namespace quorate::query {

enum class AttributeUse : std::uint8_t { kWarn, kApply };

struct AddedLfsFile {
  std::string path;
  git::LfsPointer pointer;
  ObjectId content;  // A blob.
};

struct AddedFiles {
  ObjectId tree{};
  std::vector<AddedLfsFile> lfs_files{};  // The tree has their pointers.
  std::vector<std::string> warnings{};
};

// `after` is what ApplyActions() has made of `before`, and its attributes count. With kApply it also fails like
// ConvertForBlob(), and with kInvalidArgument if a filter other than LFS would have to run, or any to be undone.
// REQUIRES: the repository's objects are a draft.
Result<AddedFiles> ConvertAddedFiles(Repo& repo, const ObjectId& before, const ObjectId& after,
                                     const std::vector<FileAction>& actions, AttributeUse use);

}  // namespace quorate::query
