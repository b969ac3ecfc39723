// Reads trees: one entry by its path, one folder, or all that is below one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "git/object/parsed_object.h"
#include "query/common/repo.h"

namespace quorate::query {

struct Entry {
  std::string path;
  std::uint32_t mode = 0;  // As the tree has it.
  ObjectId id;

  bool is_folder() const { return (mode & git::kTypeMask) == git::kDirectoryMode; }
  bool is_submodule() const { return git::CanonicalMode(mode) == git::kSubmoduleMode; }
  bool is_blob() const { return !is_folder() && !is_submodule(); }
  std::string_view name() const { return std::string_view(path).substr(path.rfind('/') + 1); }
};

using git::CanonicalMode;

// `folder` may be empty.
std::string JoinPath(std::string_view folder, std::string_view name);
// Removes empty components, "." and "..". The top is "". Nothing: the path is absolute or leaves the top.
std::optional<std::string> CleanPath(std::string_view path);
// In double quotes with the escapes of C, if the path has other than printable ASCII. Git shows paths so.
std::string QuotedPath(std::string_view path);
// Removes such a path from the front of `text`. Nothing: `text` does not begin with one in quotes.
std::optional<std::string> TakeQuotedPath(std::string_view& text);

// The empty path is the tree itself. A folder may have a slash after its name.
Result<std::optional<Entry>> FindEntry(Repo& repo, const ObjectId& tree, std::string_view path);

// In the order of the tree. Paths begin with `folder`.
Result<std::vector<Entry>> ListFolder(Repo& repo, const ObjectId& tree, std::string_view folder);

// Visits each entry before those below it. `visit` returns whether to enter a folder. kResourceExhausted: folders
// are nested deeper than git::kTreeDepthMax.
Status WalkTree(Repo& repo, const ObjectId& tree, std::string_view folder,
                const std::function<Result<bool>(const Entry&)>& visit);

// Counts the trees that a walk keeps in memory, and fails when they are too many or too large.
Status CheckOpenTrees(std::size_t count, std::size_t bytes);

}  // namespace quorate::query
