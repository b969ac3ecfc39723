#include "query/browse/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <limits>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "query/history/last_commits.h"

namespace quorate::query {
namespace {

std::string KeyOfPaths(const Pathspec& paths) {
  return fmt::format("{} {}", paths.literal, ListKey(paths.patterns).ToHex());
}

std::vector<std::string> KeyOfWalk(const RevisionSet& set, const WalkOptions& options) {
  const auto text = [](const auto& value) { return value ? fmt::format("={}", *value) : ""; };
  std::string tips;
  for (const Tip& tip : set.tips) {
    tips.append(tip.id.raw()).append(tip.excluded ? "^" : " ").append(tip.left ? "<" : " ");
  }
  return {"commits",
          tips,
          fmt::format("{} {} {} {} {} {} {} {}", static_cast<int>(options.order),
                      options.first_parent, options.only_tips, options.skip, options.reverse,
                      options.ignore_case, options.follows_renames, options.with_path),
          text(options.parents_max),
          text(options.since),
          text(options.until),
          text(options.author),
          KeyOfPaths(options.paths),
          ListKey(options.messages).ToHex()};
}

Status ListChanges(Repo& repo, const std::vector<Change>& changes, ListWriter& writer) {
  for (std::size_t i = writer.Seek(); i < changes.size(); ++i) {
    const auto& [kind, before, after] = changes[i];
    std::string value(1, static_cast<char>(kind));
    value += ListedModeAndId(before.mode, before.id) + ListedModeAndId(after.mode, after.id);
    value += before.path == after.path ? "" : before.path;
    QUORATE_TRY(repo.Step());
    QUORATE_TRY(writer.Add({after.path, value}));
  }
  return Ok();
}

Change ChangeOfItem(const Repo& repo, const ListItem& item) {
  Change change{.kind = static_cast<Change::Kind>(item.value.front())};
  std::string_view rest = item.value.substr(1);
  for (FileVersion* const side : {&change.before, &change.after}) {
    side->mode = TakeListedNumber(rest);
    side->id = TakeListedId(repo, rest);
  }
  change.before.path = rest.empty() ? item.name : rest;
  change.after.path = item.name;
  return change;
}

Status AddEntry(const Entry& entry, ListWriter& writer) {
  return writer.Add({.value = ListedModeAndId(entry.mode, entry.id) + entry.path});
}

// The paths of the listing are relative to `folder`.
Status ReadEntries(Repo& repo, const Listing& listing, const Entry& folder,
                   const ListPageRange& page, const Visit<Entry>& visit) {
  return ReadListing(repo, listing, page, [&](ListItem item) {
    const std::uint32_t mode = TakeListedNumber(item.value);
    const ObjectId id = TakeListedId(repo, item.value);
    return visit({JoinPath(folder.path, item.value), mode, id});
  });
}

}  // namespace

Result<std::optional<Entry>> FindEntryCached(Repo& repo, const ObjectId& tree,
                                             const std::string& path) {
  const std::string value =
      QUORATE_TRY(Memoize(repo, {"entry", tree.ToHex(), path}, [&]() -> Result<std::string> {
        const std::optional<Entry> entry = QUORATE_TRY(FindEntry(repo, tree, path));
        return entry ? ListedModeAndId(entry->mode, entry->id) : "";
      }));
  std::string_view rest = value;
  return rest.empty()
             ? std::nullopt
             : std::optional(Entry{path, TakeListedNumber(rest), TakeListedId(repo, rest)});
}

Status PageFolder(Repo& repo, const Entry& folder, const ListPageRange& page,
                  const Visit<Entry>& visit) {
  const auto produce = [&](ListWriter& writer) -> Status {
    for (const bool folders : {true, false}) {
      QUORATE_TRY(WalkTree(repo, folder.id, "", [&](const Entry& entry) -> Result<bool> {
        if (entry.is_folder() == folders) {
          QUORATE_TRY(AddEntry(entry, writer));
        }
        return false;
      }));
    }
    return Ok();
  };
  return ReadEntries(repo, {{"folder", folder.id.ToHex()}, ReadAhead::kAll, produce}, folder, page,
                     visit);
}

Status PageTree(Repo& repo, const Entry& folder, const ListPageRange& page,
                const Visit<Entry>& visit) {
  // A few trees can name each other so often that they have billions of paths.
  constexpr std::uint64_t kEntriesMax = 2'000'000;
  if (page.start.offset >= kEntriesMax) {
    return Error(Code::kResourceExhausted,
                 "a recursive list has at most 2,000,000 paths; narrow it to a folder");
  }
  const auto produce = [&](ListWriter& writer) {
    return WalkTree(repo, folder.id, "", [&writer](const Entry& entry) -> Result<bool> {
      QUORATE_TRY(AddEntry(entry, writer));
      return true;
    });
  };
  return ReadEntries(repo, {{"tree", folder.id.ToHex()}, ReadAhead::kAllAfterFirstPage, produce},
                     folder, page, visit);
}

Status PageLastCommits(Repo& repo, const ObjectId& commit, const Entry& folder,
                       const ListPageRange& page, const Visit<ObjectId>& visit) {
  constexpr std::size_t kWalkBytesPerEntry = 250;
  constexpr std::size_t kWalkBytesMax = 32 << 20;
  const auto produce = [&](ListWriter& writer) -> Status {
    const std::uint64_t first = writer.Seek();
    std::vector<Entry> entries;
    GrowingCharge charge;
    Status listed = PageFolder(repo, folder, {{first}}, [&](const Entry& entry) -> Status {
      if (first + entries.size() == writer.End() || charge.bytes() > kWalkBytesMax) {
        return Enough();
      }
      entries.push_back(entry);
      return charge.Add(repo, kWalkBytesPerEntry + entry.path.size());
    });
    QUORATE_TRY(UntilEnough(listed));
    const std::vector<ObjectId> ids = QUORATE_TRY(FindLastCommits(repo, commit, entries));
    for (const ObjectId& id : ids) {
      QUORATE_TRY(writer.Add({.value = id.raw()}));
    }
    return listed;
  };
  return ReadListing(
      repo, {{"last commits", commit.ToHex(), folder.path}, ReadAhead::kAllAfterFirstPage, produce},
      page, [&](ListItem item) { return visit(TakeListedId(repo, item.value)); });
}

Status PageCommits(Repo& repo, const RevisionSet& set, const WalkOptions& options,
                   const ListPageRange& page, const Visit<Walked>& visit) {
  QUORATE_CHECK(!options.count_max && !options.maps_authors && !options.with_totals);
  // These walks read all commits before they visit the first one.
  const bool reads_all = options.reverse || options.order != WalkOptions::Order::kDefault ||
                         std::ranges::any_of(set.tips, &Tip::excluded);
  const auto produce = [&](ListWriter& writer) {
    WalkOptions bounded = options;
    if (const std::optional<std::uint64_t> end = writer.End()) {
      bounded.count_max = *end + 1;  // A process would search on until its buffer is full.
    }
    return WalkCommits(repo, set, bounded, [&writer](const Walked& walked) {
      return writer.Add({walked.id.raw(), (walked.left ? "<" : "") +
                                              (walked.path.empty() ? "" : "/" + walked.path)});
    });
  };
  return ReadListing(
      repo, {KeyOfWalk(set, options), reads_all ? ReadAhead::kAll : ReadAhead::kDoubling, produce},
      page, [&](ListItem item) {
        const bool left = !TakeLine(item.value, '/').empty();
        return visit(
            {.id = TakeListedId(repo, item.name), .left = left, .path = std::string(item.value)});
      });
}

Result<std::uint64_t> PageChanges(Repo& repo, const ObjectId& before, const ObjectId& after,
                                  const ChangeOptions& options, const ListPageRange& page,
                                  const Visit<Change>& visit) {
  std::vector<std::string> key = {"changes", before.ToHex(), after.ToHex(),
                                  KeyOfPaths(options.paths), std::to_string(options.rename_score)};
  std::optional<std::uint64_t> count;
  const auto produce = [&](ListWriter& writer) -> Status {
    const ChangeList changes = QUORATE_TRY(FindChanges(repo, before, after, options));
    count = changes.size();
    return ListChanges(repo, changes, writer);
  };
  QUORATE_TRY(UntilEnough(
      ReadListing(repo, {key, ReadAhead::kAll, produce}, page,
                  [&](const ListItem& item) { return visit(ChangeOfItem(repo, item)); })));
  key.front() = "number of changes";
  return ReadBigEndian64(QUORATE_TRY(Memoize(repo, key, [&]() -> Result<std::string> {
    std::string value;
    AppendBigEndian64(
        value, count ? *count : QUORATE_TRY(FindChanges(repo, before, after, options)).size());
    return value;
  })));
}

}  // namespace quorate::query
