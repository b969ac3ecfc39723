#include "git/internal/tree_check.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "git/internal/file_names.h"

namespace quorate::git::internal {
namespace {

bool IsDirectory(const TreeEntry& entry) {
  return (entry.mode & kTypeMask) == kDirectoryMode;
}

// Entries are sorted by name, with a "/" after the name of a directory, and no name occurs twice.
class OrderCheck {
 public:
  void Next(const TreeEntry& entry) {
    if (last_ != nullptr) {
      Compare(*last_, entry);
    }
    last_ = &entry;
  }
  bool has_duplicates() const { return has_duplicates_; }
  bool is_unsorted() const { return is_unsorted_; }

 private:
  void Compare(const TreeEntry& last, const TreeEntry& entry) {
    const std::size_t common = std::min(last.name.size(), entry.name.size());
    const int order = last.name.compare(0, common, entry.name, 0, common);
    if (order != 0) {
      is_unsorted_ |= order > 0;
      return;
    }
    if (last.name.size() == entry.name.size()) {
      has_duplicates_ = true;
      return;
    }
    const unsigned char before = After(last, common);
    const unsigned char after = After(entry, common);
    if (before == '\0' && SortsBeforeSlash(after)) {
      files_.push_back(last.name);
    } else if (after == '/' && SortsBeforeSlash(before) && MeetsFile(entry.name)) {
      has_duplicates_ = true;
      return;
    }
    is_unsorted_ |= before >= after;
  }

  // A file and a directory of the same name are not always neighbours: "a", "a-b", "a/". So keep
  // the files whose names a later directory can repeat, the longest last.
  bool MeetsFile(std::string_view directory) {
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

  // The sort key after the first `at` bytes of the name.
  static unsigned char After(const TreeEntry& entry, std::size_t at) {
    if (at < entry.name.size()) {
      return static_cast<unsigned char>(entry.name[at]);
    }
    return IsDirectory(entry) ? '/' : '\0';
  }
  static bool SortsBeforeSlash(unsigned char c) { return c > '\0' && c < '/'; }

  const TreeEntry* last_ = nullptr;
  std::vector<std::string_view> files_;
  bool has_duplicates_ = false;
  bool is_unsorted_ = false;
};

bool HasUsualMode(const TreeEntry& entry) {
  constexpr std::array<std::uint32_t, 5> kUsual = {kRegularMode | 0755, kRegularMode | 0644,
                                                   kLinkMode, kDirectoryMode, kSubmoduleMode};
  return std::ranges::contains(kUsual, entry.mode & 0xffff);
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

bool IsTreeRefused(const std::vector<TreeEntry>& entries, Flaws& flaws) {
  OrderCheck order;
  bool refused = false;
  for (const TreeEntry& entry : entries) {
    refused |= IsLinkRefused(entry, flaws);
    order.Next(entry);
  }
  const auto check = [&](bool has, FsckId id, std::string_view what) {
    refused |= has && flaws.Found(id, what);
  };
  const auto any = [&entries](auto is) { return std::ranges::any_of(entries, is); };
  check(any([](const TreeEntry& e) { return e.id.IsZero(); }), "nullSha1",
        "contains entries pointing to null sha1");
  check(any([](const TreeEntry& e) { return e.name.contains('/'); }), "fullPathname",
        "contains full pathnames");
  check(any([](const TreeEntry& e) { return e.name == "."; }), "hasDot", "contains '.'");
  check(any([](const TreeEntry& e) { return e.name == ".."; }), "hasDotdot", "contains '..'");
  check(any([](const TreeEntry& e) { return IsDotGit(e.name); }), "hasDotgit", "contains '.git'");
  check(any([](const TreeEntry& e) { return e.zero_padded; }), "zeroPaddedFilemode",
        "contains zero-padded file modes");
  check(!std::ranges::all_of(entries, HasUsualMode), "badFilemode", "contains bad file modes");
  check(order.has_duplicates(), "duplicateEntries", "contains duplicate file entries");
  check(order.is_unsorted(), "treeNotSorted", "not properly sorted");
  return refused;
}

}  // namespace quorate::git::internal
