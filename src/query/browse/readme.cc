#include "query/browse/readme.h"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>
#include <string>

#include "query/browse/entry_targets.h"

namespace quorate::query {
namespace {

// The highest wins. 0: it is no README.
int RankAsReadme(std::string_view name) {
  constexpr std::array<std::string_view, 9> kPlain = {
      "", ".txt", ".rst", ".adoc", ".asciidoc", ".org", ".pod", ".rdoc", ".textile"};
  const std::string lower = absl::AsciiStrToLower(std::string(name));
  std::string_view ending = lower;
  if (!git::TakePrefix(ending, "readme")) {
    return 0;
  }
  if (ending.starts_with('.') && HasMarkdownName(ending)) {
    const bool is_translation = std::ranges::count(ending, '.') > 1;
    return is_translation ? 1 : 3;
  }
  return std::ranges::count(kPlain, ending) > 0 ? 2 : 0;
}

Result<std::optional<Entry>> FindReadmeIn(Repo& repo, const ObjectId& top, const Entry& folder) {
  std::optional<Entry> best;
  int best_rank = 0;
  QUORATE_TRY(WalkTree(repo, folder.id, folder.path, [&](const Entry& entry) -> Result<bool> {
    if (const int rank = RankAsReadme(entry.name()); rank > best_rank) {
      const std::optional<Entry> file = QUORATE_TRY(FollowLinks(repo, top, entry.path));
      if (file && file->is_blob()) {
        best = file;
        best_rank = rank;
      }
    }
    return false;
  }));
  return best;
}

}  // namespace

bool HasMarkdownName(std::string_view path) {
  constexpr std::array<std::string_view, 5> kEndings = {".md", ".markdown", ".mdown", ".mkd",
                                                        ".mkdn"};
  const std::string lower = absl::AsciiStrToLower(std::string(path));
  return std::ranges::any_of(kEndings,
                             [&lower](std::string_view one) { return lower.ends_with(one); });
}

Result<std::optional<Entry>> FindReadme(Repo& repo, const ObjectId& top, const Entry& folder) {
  std::optional<Entry> readme = QUORATE_TRY(FindReadmeIn(repo, top, folder));
  for (const std::string_view path : {".github/", "docs/"}) {
    if (readme || !folder.path.empty()) {
      break;
    }
    if (const std::optional<Entry> other = QUORATE_TRY(FindEntry(repo, top, path))) {
      readme = QUORATE_TRY(FindReadmeIn(repo, top, *other));
    }
  }
  return readme;
}

}  // namespace quorate::query
