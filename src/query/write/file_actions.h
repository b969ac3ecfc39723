// Applies what a person does to files, such as "create" or "move", to a tree.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "query/common/repo.h"

namespace quorate::query {

struct FileAction {
  enum class Kind : std::uint8_t {
    kCreate,  // No file has the path. A folder is replaced.
    kUpdate,  // A file has the path, and keeps its mode.
    kWrite,   // One of these two. It replaces no folder.
    kMove,    // The file `from` keeps its mode. `path` is as for kCreate.
    kDelete,  // A file, or a folder with all its files.
    kChangeMode,
    kCreateFolder,  // With an empty file ".gitkeep".
  };
  Kind kind = Kind::kCreate;
  std::string path{};  // Both are from CheckFilePath().
  std::string from{};
  std::optional<ObjectId> blob{};    // The content. Required to create, update and write.
  std::optional<bool> executable{};  // Nothing: the mode stays.
  // What the path, or `from` of a move, must have before this action. Zero: nothing.
  std::optional<ObjectId> expected{};
  bool keeps_folder = false;  // kFolderExists if a folder or a submodule has `path`.
  // Whether the file becomes a symbolic link to its content, or a regular file. Nothing: its type stays.
  std::optional<bool> is_link{};
};

// The detail of the errors below.
struct FileFault final : ErrorDetail {
  enum class Kind : std::uint8_t {
    kEmptyPath,      // These four are kInvalidArgument.
    kInvalidPath,    // It has two slashes in a row.
    kOutside,        // It leaves the repository.
    kForbiddenPath,  // It is the top, is too long, has a NUL, or is below ".git".
    kFileExists,     // These two are kAlreadyExists.
    kFolderExists,
    kNoFile,         // kNotFound
    kNotAsExpected,  // kConflict
  };
  Kind kind = Kind::kEmptyPath;
  std::string path{};
  std::optional<ObjectId> found{};  // For kNotAsExpected.
};
// Null for other errors.
const FileFault* FileFaultOf(const Error& error);

// Returns the path without a leading or final slash, "." and "..".
Result<std::string> CheckFilePath(std::string_view path);

// In their order. Returns the new tree. REQUIRES: the repository's objects are a draft.
Result<ObjectId> ApplyActions(Repo& repo, const ObjectId& tree,
                              const std::vector<FileAction>& actions);

}  // namespace quorate::query
