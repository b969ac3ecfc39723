#include "query/files/changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/files/renames.h"
#include "query/files/tree.h"

namespace quorate::query {
namespace {

using git::EntryPair;

// Whether the pathspec covers the entry, or for a folder something below it.
bool IsWanted(const std::vector<std::string>& paths, std::string_view path, std::uint32_t mode) {
  const bool is_folder = mode == git::kDirectoryMode;
  return paths.empty() || std::ranges::any_of(paths, [&](std::string_view wanted) {
           if (path.starts_with(wanted)) {
             return wanted.empty() || wanted.ends_with('/') || path.size() == wanted.size() ||
                    path[wanted.size()] == '/';
           }
           const bool leads_there = wanted.starts_with(path) && wanted[path.size()] == '/';
           return leads_there &&
                  (is_folder || (mode == git::kSubmoduleMode && wanted.size() == path.size() + 1));
         });
}

Change::Kind KindOf(const EntryPair& pair) {
  if (pair.mode_before == 0 || pair.mode_after == 0) {
    return pair.mode_before == 0 ? Change::Kind::kAdded : Change::Kind::kDeleted;
  }
  return ((pair.mode_before ^ pair.mode_after) & git::kTypeMask) == 0 ? Change::Kind::kModified
                                                                      : Change::Kind::kTypeChanged;
}

Error TooManyChanges() {
  return Error(Code::kResourceExhausted, fmt::format("more than {} files differ", kChangesMax));
}

// ":MODE MODE ID ID STATUS"
Result<Change> ParseRawChange(git::ObjectFormat format, std::string_view line) {
  line.remove_prefix(std::min<std::size_t>(line.size(), 1));
  Change change;
  for (FileVersion* const side : {&change.before, &change.after}) {
    const std::string_view digits = TakeLine(line, ' ');
    std::from_chars(digits.data(), digits.data() + digits.size(), side->mode, 8);
  }
  const auto before = ObjectId::FromHex(format, TakeLine(line, ' '));
  const auto after = ObjectId::FromHex(format, TakeLine(line, ' '));
  if (!before || !after || line.find_first_of("ADMRT") != 0) {
    return Error(Code::kInternal, "the answer of git diff-tree cannot be read");
  }
  change.before.id = *before;
  change.after.id = *after;
  change.kind = static_cast<Change::Kind>(line.front());
  return change;
}

Result<ChangeList> AskGitForChanges(Repo& repo, const ObjectId& before, const ObjectId& after,
                                    const ChangeOptions& options) {
  const std::string renames = options.rename_score > 0
                                  ? fmt::format("--find-renames={}%", options.rename_score)
                                  : "--no-renames";
  ChangeList changes;
  int paths_left = 0;
  const Sink take = [&](std::string_view record) -> Status {
    if (paths_left == 0) {
      changes.push_back(QUORATE_TRY(ParseRawChange(repo.format(), record)));
      paths_left = changes.back().kind == Change::Kind::kRenamed ? 2 : 1;
      return changes.size() > kChangesMax ? TooManyChanges() : Ok();
    }
    Change& change = changes.back();
    change.before.path = change.before.path.empty() ? record : change.before.path;
    change.after.path = record;
    paths_left -= 1;
    return changes.charge.Add(repo, 2 * (sizeof(Change) + record.size()));
  };
  const GitCommand command{.arguments =
                               options.paths.Around({"diff-tree", "-r", "-z", "--no-abbrev",
                                                     renames, before.ToHex(), after.ToHex()})};
  QUORATE_TRY(repo.RunGit(command, RecordSplitter('\0', take)));
  return changes;
}

}  // namespace

Result<git::TreeCursor> OpenTree(Repo& repo, const ObjectId& id) {
  objects::SharedObject tree =
      QUORATE_TRY(repo.Read(id.IsZero() ? repo.empty_tree() : id, ObjectType::kTree));
  return git::TreeCursor(repo.format(), tree.content, std::move(tree.owner));
}

Status ForEachChange(Repo& repo, const ObjectId& before, const ObjectId& after,
                     const std::vector<std::string>& paths, const Visit<Change>& visit) {
  git::TreeIterator trees;
  const auto enter = [&](const ObjectId& a, const ObjectId& b) -> Status {
    const git::TreeCursor old = QUORATE_TRY(OpenTree(repo, a));
    const git::TreeCursor now = QUORATE_TRY(OpenTree(repo, b));
    trees.Enter({old, now});
    return CheckOpenTrees(trees.depth(), trees.open_bytes());
  };
  QUORATE_TRY(enter(before, after));
  while (const std::optional<EntryPair> pair = QUORATE_TRY(trees.Next())) {
    QUORATE_TRY(repo.Step());
    const std::string& path = trees.path();
    const bool had = pair->mode_before != 0 && IsWanted(paths, path, pair->mode_before);
    const bool has = pair->mode_after != 0 && IsWanted(paths, path, pair->mode_after);
    if ((had || has) && pair->is_folder()) {
      QUORATE_TRY(enter(pair->before, pair->after));
    } else if (had || has) {
      // A path with a slash at its end covers a submodule, but not a file that replaces it.
      const EntryPair seen{.name = pair->name,
                           .mode_before = had ? pair->mode_before : 0,
                           .mode_after = has ? pair->mode_after : 0,
                           .before = had ? pair->before : repo.zero(),
                           .after = has ? pair->after : repo.zero()};
      QUORATE_TRY(visit({KindOf(seen),
                         {path, seen.mode_before, seen.before},
                         {path, seen.mode_after, seen.after}}));
    }
  }
  return Ok();
}

Result<ChangeList> FindChanges(Repo& repo, const ObjectId& before, const ObjectId& after,
                               const ChangeOptions& options) {
  constexpr std::size_t kPathBytesMax = 256 << 20;
  const std::optional<std::vector<std::string>> paths = options.paths.AsPaths();
  ChangeList changes;
  std::size_t path_bytes = 0;
  if (paths) {
    QUORATE_TRY(ForEachChange(repo, before, after, *paths, [&](const Change& change) {
      changes.push_back(change);
      path_bytes += 2 * change.after.path.size();
      return changes.size() > kChangesMax || path_bytes > kPathBytesMax
                 ? TooManyChanges()
                 : changes.charge.Add(repo, 2 * (sizeof(Change) + change.after.path.size()));
    }));
  }
  if (paths && (options.rename_score == 0 ||
                QUORATE_TRY(PairRenames(repo, options.rename_score, changes)))) {
    return changes;
  }
  changes = {};
  return AskGitForChanges(repo, before, after, options);
}

}  // namespace quorate::query
