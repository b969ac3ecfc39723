// Finds names that a file system takes for .git, or for a file from which Git reads settings.
//
// HFS+ ignores some characters in a name. NTFS has a second, short name for each file, and drops
// dots and spaces at the end of a name. The rules are those of `git fsck`.
//
// Pure.
#pragma once

#include <string_view>

namespace quorate::git::internal {

// Returns true for most names, and then all other functions of this file return false. A plain name
// also has no slash, and does not begin with a dot.
bool IsPlainName(std::string_view name);

// Whether `name`, or a part of it after a backslash, is taken for .git.
bool IsDotGit(std::string_view name);

struct SettingsFile {
  std::string_view name;        // Without the dot at its start.
  std::string_view short_name;  // The first 6 characters of the short name that NTFS may derive.
};
inline constexpr SettingsFile kGitmodules = {"gitmodules", "gi7eba"};
inline constexpr SettingsFile kGitattributes = {"gitattributes", "gi7d29"};
inline constexpr SettingsFile kGitignore = {"gitignore", "gi250a"};
inline constexpr SettingsFile kMailmap = {"mailmap", "maba30"};

bool IsSettingsFile(std::string_view name, const SettingsFile& file);
// The same on NTFS for a part of the name that begins after a backslash.
bool IsSettingsFileAfterBackslash(std::string_view name, const SettingsFile& file);

}  // namespace quorate::git::internal
