#include "git/internal/tree_check.h"

#include <algorithm>
#include <cstdint>

#include "git/internal/file_names.h"

namespace quorate::git::internal {
namespace {

bool HasUsualMode(const TreeEntry& entry) {
  const std::uint32_t mode = entry.mode & 0xffff;
  return mode == (kRegularMode | 0644) || mode == kDirectoryMode || mode == (kRegularMode | 0755) ||
         mode == kLinkMode || mode == kSubmoduleMode;
}

// Returns the sort key after the first `at` bytes of a name.
unsigned char KeyAfter(std::string_view name, bool is_directory, std::size_t at) {
  if (at < name.size()) {
    return static_cast<unsigned char>(name[at]);
  }
  return is_directory ? '/' : '\0';
}

bool SortsBeforeSlash(unsigned char c) {
  return c > '\0' && c < '/';
}

// Files with settings must not be links, because Git would read the target of the link.
bool IsLinkRefused(const TreeEntry& entry, Flaws& flaws) {
  if ((entry.mode & kTypeMask) != kLinkMode) {
    return false;
  }
  bool refused = false;
  if (IsSettingsFile(entry.name, kGitmodules) ||
      IsSettingsFileAfterBackslash(entry.name, kGitmodules)) {
    refused |= flaws.Found("gitmodulesSymlink", ".gitmodules is a symbolic link");
  }
  if (IsSettingsFile(entry.name, kGitattributes)) {
    refused |= flaws.Found("gitattributesSymlink", ".gitattributes is a symlink");
  }
  if (IsSettingsFile(entry.name, kGitignore)) {
    refused |= flaws.Found("gitignoreSymlink", ".gitignore is a symlink");
  }
  if (IsSettingsFile(entry.name, kMailmap)) {
    refused |= flaws.Found("mailmapSymlink", ".mailmap is a symlink");
  }
  return refused;
}

}  // namespace

void TreeCheck::CheckPlace(const TreeEntry& entry) {
  has_null_id_ |= entry.id.IsZero();
  has_padded_mode_ |= entry.zero_padded;
  has_bad_mode_ |= !HasUsualMode(entry);
  const bool is_directory = (entry.mode & kTypeMask) == kDirectoryMode;
  if (!last_name_.empty()) {
    CheckOrder(entry.name, is_directory);
  }
  last_name_ = entry.name;
  last_is_directory_ = is_directory;
}

void TreeCheck::CheckName(const TreeEntry& entry) {
  is_refused_ |= IsLinkRefused(entry, flaws_);
  has_slash_ |= entry.name.contains('/');
  has_dot_ |= entry.name == ".";
  has_dot_dot_ |= entry.name == "..";
  has_dot_git_ |= IsDotGit(entry.name);
}

// Entries are sorted by name, with a "/" after the name of a directory, and no name occurs twice.
void TreeCheck::CheckOrder(std::string_view name, bool is_directory) {
  const std::size_t common = std::min(last_name_.size(), name.size());
  const int order = last_name_.compare(0, common, name, 0, common);
  if (order != 0) {
    is_unsorted_ |= order > 0;
    return;
  }
  if (last_name_.size() == name.size()) {
    has_duplicates_ = true;
    return;
  }
  const unsigned char before = KeyAfter(last_name_, last_is_directory_, common);
  const unsigned char after = KeyAfter(name, is_directory, common);
  if (before == '\0' && SortsBeforeSlash(after)) {
    files_.push_back(last_name_);
  } else if (after == '/' && SortsBeforeSlash(before) && MeetsFile(name)) {
    has_duplicates_ = true;
    return;
  }
  is_unsorted_ |= before >= after;
}

bool TreeCheck::MeetsFile(std::string_view directory) {
  while (!files_.empty()) {
    const std::string_view file = files_.back();
    if (directory.starts_with(file)) {
      if (directory.size() == file.size()) {
        files_.pop_back();
        return true;
      }
      if (SortsBeforeSlash(static_cast<unsigned char>(directory[file.size()]))) {
        return false;
      }
    }
    files_.pop_back();
  }
  return false;
}

bool TreeCheck::IsRefused() {
  const auto check = [this](bool has, FsckId id, std::string_view what) {
    is_refused_ |= has && flaws_.Found(id, what);
  };
  check(has_null_id_, "nullSha1", "contains entries pointing to null sha1");
  check(has_slash_, "fullPathname", "contains full pathnames");
  check(has_dot_, "hasDot", "contains '.'");
  check(has_dot_dot_, "hasDotdot", "contains '..'");
  check(has_dot_git_, "hasDotgit", "contains '.git'");
  check(has_padded_mode_, "zeroPaddedFilemode", "contains zero-padded file modes");
  check(has_bad_mode_, "badFilemode", "contains bad file modes");
  check(has_duplicates_, "duplicateEntries", "contains duplicate file entries");
  check(is_unsorted_, "treeNotSorted", "not properly sorted");
  return is_refused_;
}

}  // namespace quorate::git::internal
