// CustomHooks: the hooks that a repository of GitLab brings itself, in the layout of Gitaly's folder `custom_hooks`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/file_system.h"

namespace quorate::hooks {

struct HookFile {
  enum class Kind : std::uint8_t { kFolder, kPlain, kExecutable, kLink };

  Kind kind = Kind::kFolder;
  std::string content{};  // For a link: its target, relative to the link's folder.

  friend bool operator==(const HookFile&, const HookFile&) = default;
};

// By their paths below the folder, without "." and "..". The parent of each one is listed too, as a folder.
using HookFiles = std::map<std::string, HookFile>;

struct CustomHooks {
  HookFiles files{};
  std::vector<std::string> variables{};  // NAME=VALUE. The scripts of the server get them too.
};

// Follows links. Returns the path of a file or folder in `files`, or nothing if a link leads elsewhere.
std::optional<std::string> ResolveHookPath(const HookFiles& files, std::string path);

struct HookProgram {
  std::string path;
  std::string_view text;  // Points into the files.
};
// The programs for an event, in their order: EVENT, then those in EVENT.d by name. Only executable files count, and
// none whose name ends with "~".
std::vector<HookProgram> FindHookPrograms(const HookFiles& files, std::string_view event);

// Creates `folder` with these files. Blocks.
Status WriteHookFiles(env::FileSystem& disk, const HookFiles& files, const std::string& folder);

}  // namespace quorate::hooks
