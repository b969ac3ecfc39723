#include "query/browse/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "query/files/blob.h"
#include "query/files/decoding.h"
#include "query/history/ancestry.h"
#include "query/history/last_commits.h"
#include "query/processes/git_tools.h"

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

struct FileToBlame {
  std::uint64_t lines = 0;  // For Git.
  std::string_view
      utf16{};  // The encoding, if the file is in UTF-16. Only then it has the next two.
  std::string text{};
  MemoryCharge memory{};
};

Result<FileToBlame> ReadFileToBlame(Repo& repo, const Entry& file) {
  constexpr std::uint64_t kFileBytesMax = 8 << 20;
  const auto refusal = [&file](std::string_view reason) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' has no blame, because it is {}", Printable(file.path), reason));
  };
  if (QUORATE_TRY(repo.ReadInfo(file.id)).size > kFileBytesMax) {
    return refusal("larger than 8 MiB");
  }
  const objects::SharedObject blob = QUORATE_TRY(repo.Read(file.id, ObjectType::kBlob));
  const std::uint64_t lines = static_cast<std::uint64_t>(std::ranges::count(blob.content, '\n')) +
                              (blob.content.empty() || blob.content.ends_with('\n') ? 0 : 1);
  if (const std::string_view utf16 = Utf16EncodingOf(blob.content); !utf16.empty()) {
    const MemoryCharge paid = QUORATE_TRY(repo.Charge(kDecodingMemoryFactor * blob.content.size()));
    if (std::optional<std::string> text = DecodeUtf16(blob.content)) {
      return FileToBlame{lines, utf16, *std::move(text), paid};
    }
  }
  if (LooksBinary(blob.content)) {
    return refusal("binary to Git, like all files with NUL bytes");
  }
  return FileToBlame{.lines = lines};
}

// Visits the lines from the offset `first` to `end`.
Status AskGitForBlame(Repo& repo, const ObjectId& commit, const Entry& file, std::uint64_t first,
                      std::uint64_t end, const Visit<BlamedLine>& visit) {
  const BlameOptions options{.path = file.path, .lines = fmt::format("{},{}", first + 1, end)};
  ObjectId blamed;
  bool is_header = true;  // Each line of the file follows a tab, and ends what is said about it.
  const Sink take = [&](std::string_view line) -> Status {
    if (std::exchange(is_header, line.starts_with('\t'))) {
      const auto id = ObjectId::FromHex(repo.format(), TakeLine(line, ' '));
      if (!id) {
        return Error(Code::kInternal, "git blame has written an unknown line");
      }
      blamed = *id;
    } else if (is_header) {
      first += 1;
      return visit({blamed, line.substr(1)});
    }
    return Ok();
  };
  QUORATE_TRY(Blame(repo, {.tips = {{.id = commit}}}, options, RecordSplitter('\n', take)));
  return first == end ? Ok()
                      : Error(Code::kInternal, "git blame has not named a commit for each line");
}

Result<bool> IsLaterCommit(Repo& repo, const ObjectId& one, const ObjectId& other) {
  const std::uint64_t date = QUORATE_TRY(repo.ReadLinks(one)).date;
  const std::uint64_t other_date = QUORATE_TRY(repo.ReadLinks(other)).date;
  if (date == other_date && one != other) {
    return IsAncestor(repo, other, one);
  }
  return date > other_date;
}

// Git ends a line at each byte 10, which in UTF-16 may be half of another letter. A line gets the newest commit of
// these pieces.
Status BlameUtf16(Repo& repo, const ObjectId& commit, const Entry& file, const FileToBlame& read,
                  const Visit<BlamedLine>& visit) {
  const bool is_little = read.utf16 == "utf-16le";
  std::string_view rest = read.text;
  std::uint64_t offset = 0;
  bool ends_line = false;  // Whether the piece before does, if its last letter is a newline.
  ObjectId newest = repo.zero();
  const auto pass_line = [&] {
    return rest.empty() ? Ok() : visit({std::exchange(newest, repo.zero()), TakeLine(rest)});
  };
  const auto take = [&](const BlamedLine& piece) -> Status {
    QUORATE_TRY(ends_line && (!is_little || piece.text.starts_with('\0')) ? pass_line() : Ok());
    if (newest.IsZero() || QUORATE_TRY(IsLaterCommit(repo, piece.commit, newest))) {
      newest = piece.commit;
    }
    offset += piece.text.size() + 1;
    ends_line = is_little ? offset % 2 == 1 : offset % 2 == 0 && piece.text.ends_with('\0');
    return Ok();
  };
  QUORATE_TRY(AskGitForBlame(repo, commit, file, 0, read.lines, take));
  return pass_line();
}

// An item of a blame has so many lines. Each is a tab, its text and a line end. An "@" and an id precede the first line,
// and each one with another commit.
constexpr std::uint64_t kBlamedLinesPerItem = 64;

// Except for UTF-16 the texts come from Git, so the request holds no file while it waits for a process.
Status ListBlame(Repo& repo, const ObjectId& commit, const Entry& file, ListWriter& writer) {
  const FileToBlame read = QUORATE_TRY(ReadFileToBlame(repo, file));
  std::string value;
  std::uint64_t count = 0;
  ObjectId last;
  const auto flush = [&] {
    return value.empty() ? Ok() : writer.Add({.value = std::exchange(value, "")});
  };
  const auto add = [&](const BlamedLine& line) {
    if (std::exchange(last, line.commit) != line.commit || value.empty()) {
      value.append("@").append(line.commit.raw());
    }
    value.append("\t").append(line.text).append("\n");
    return ++count % kBlamedLinesPerItem == 0 ? flush() : Ok();
  };
  if (!read.utf16.empty()) {
    QUORATE_TRY(BlameUtf16(repo, commit, file, read, add));
    return flush();
  }
  const std::uint64_t end =
      std::min(read.lines, writer.End().value_or(read.lines) * kBlamedLinesPerItem);
  const std::uint64_t first = writer.Seek() * kBlamedLinesPerItem;
  if (first >= end) {
    return Ok();
  }
  QUORATE_TRY(AskGitForBlame(repo, commit, file, first, end, add));
  QUORATE_TRY(flush());
  return end < read.lines ? Enough() : Ok();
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
          QUORATE_TRY(writer.Add({.value = ListedModeAndId(entry.mode, entry.id) + entry.path}));
        }
        return false;
      }));
    }
    return Ok();
  };
  return ReadListing(repo, {{"folder", folder.id.ToHex()}, ReadAhead::kAll, produce}, page,
                     [&](ListItem item) {
                       const std::uint32_t mode = TakeListedNumber(item.value);
                       const ObjectId id = TakeListedId(repo, item.value);
                       return visit({JoinPath(folder.path, item.value), mode, id});
                     });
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

Status PageBlame(Repo& repo, const ObjectId& commit, const Entry& file, const ListPageRange& page,
                 const Visit<BlamedLine>& visit) {
  const Listing listing{{"blame", commit.ToHex(), file.path},
                        ReadAhead::kAllAfterFirstPage,
                        [&](ListWriter& writer) { return ListBlame(repo, commit, file, writer); }};
  std::uint64_t skipped = page.start.offset % kBlamedLinesPerItem;
  const ListPageRange items{.start = {.offset = page.start.offset / kBlamedLinesPerItem},
                            .count = (skipped + page.count) / kBlamedLinesPerItem + 1};
  return ReadListing(repo, listing, items, [&](ListItem item) -> Status {
    for (BlamedLine line; !item.value.empty();) {
      if (git::TakePrefix(item.value, "@")) {
        line.commit = TakeListedId(repo, item.value);
      }
      line.text = TakeLine(item.value).substr(1);
      if (skipped > 0) {
        skipped -= 1;
      } else {
        QUORATE_TRY(visit(line));
      }
    }
    return Ok();
  });
}

}  // namespace quorate::query
