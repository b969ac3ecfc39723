#include "http/api/browse_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "git/object/parsed_object.h"
#include "query/attributes.h"
#include "query/blob.h"
#include "query/changes.h"
#include "query/git_tools.h"
#include "query/last_commits.h"
#include "query/patch.h"
#include "query/tree.h"
#include "query/walk.h"

namespace quorate::http {
namespace {

// A page ends early when its texts have so many bytes.
constexpr std::size_t kPageBytesMax = 4 << 20;

Result<std::uint64_t> LimitOf(const Browser& browser, std::uint64_t fallback, std::uint64_t max) {
  return browser.request().QueryNumber("limit", fallback, 1, max);
}

// Null if nothing follows the `count` items of this page.
Json NextJson(Cursor cursor, std::uint64_t count, bool has_more) {
  cursor.offset += count;
  return has_more ? Json(cursor.ToText()) : Json();
}

Json PageAt(const Cursor& start, std::string_view path) {
  Json page = {{"commit", start.commit.ToHex()}};
  SetName(page, "path", path);
  return page;
}

Result<query::Entry> EntryAt(query::Repo& repo, const git::ObjectId& commit,
                             std::string_view path) {
  const git::ObjectId tree = QUORATE_TRY(repo.ReadLinks(commit)).tree;
  std::optional<query::Entry> entry = QUORATE_TRY(query::FindEntry(repo, tree, path));
  if (!entry) {
    return Error(Code::kNotFound,
                 fmt::format("commit {} has no '{}'", commit.ToHex(), Printable(path)));
  }
  return *std::move(entry);
}

std::string_view TypeOf(const query::Entry& entry) {
  return entry.is_folder()                                    ? "folder"
         : entry.is_submodule()                               ? "submodule"
         : query::CanonicalMode(entry.mode) == git::kLinkMode ? "link"
                                                              : "file";
}

Error WrongType(const query::Entry& entry, std::string_view wanted) {
  return {Code::kInvalidArgument,
          fmt::format("'{}' is a {}, not a {}", Printable(entry.path), TypeOf(entry), wanted)};
}

Result<query::Entry> FileAt(query::Repo& repo, const git::ObjectId& commit, std::string_view path) {
  query::Entry entry = QUORATE_TRY(EntryAt(repo, commit, path));
  return entry.is_blob() ? Result<query::Entry>(std::move(entry)) : WrongType(entry, "file");
}

std::string ModeText(std::uint32_t mode) {
  return fmt::format("{:06o}", query::CanonicalMode(mode));
}

Json SideJson(const query::FileVersion& side) {
  Json json;
  if (side.mode != 0) {
    SetName(json, "path", side.path);
    json["mode"] = ModeText(side.mode);
    json["id"] = side.id.ToHex();
  }
  return json;
}

std::string_view KindName(query::Change::Kind kind) {
  switch (kind) {
    case query::Change::Kind::kAdded:
      return "added";
    case query::Change::Kind::kDeleted:
      return "deleted";
    case query::Change::Kind::kRenamed:
      return "renamed";
    case query::Change::Kind::kTypeChanged:
      return "type_changed";
    case query::Change::Kind::kModified:
      break;
  }
  return "modified";
}

Result<query::Patch> PatchOf(query::Repo& repo, query::Attributes& attributes,
                             const query::Change& change) {
  query::Patch whole;
  for (const query::Change& part : query::SplitTypeChange(change)) {
    const query::Patch patch = QUORATE_TRY(query::MakePatch(repo, attributes, part, {}));
    whole.binary = whole.binary || patch.binary;
    whole.text += patch.text;
    whole.added += patch.added;
    whole.removed += patch.removed;
  }
  return whole;
}

// Sets `member` to the id, and describes the commit once in `commits`.
Status NameCommit(query::Repo& repo, const git::ObjectId& id, Json& member,
                  nlohmann::json& commits) {
  const std::string hex = id.ToHex();
  member = hex;
  if (!commits.contains(hex)) {
    Json commit = QUORATE_TRY(CommitJson(repo, id));
    commit.erase("message");
    commit.erase("message_cut");
    commits[hex] = commit;
  }
  return Ok();
}

query::Pathspec OnlyPath(const std::string& path) {
  return {.patterns = path.empty() ? std::vector<std::string>() : std::vector{path},
          .literal = true};
}

// The commit of each line, from "FIRST,LAST".
Result<std::vector<git::ObjectId>> BlameLines(query::Repo& repo, const git::ObjectId& commit,
                                              const query::BlameOptions& options) {
  std::vector<git::ObjectId> commits;
  bool is_header = true;  // Each line of the file follows a tab, and ends what is said about it.
  QUORATE_TRY(query::Blame(
      repo, {.tips = {{.id = commit}}}, options,
      query::RecordSplitter('\n', [&](std::string_view line) -> Status {
        if (std::exchange(is_header, line.starts_with('\t'))) {
          const auto id = git::ObjectId::FromHex(repo.format(), query::TakeLine(line, ' '));
          if (!id) {
            return Error(Code::kInternal, "git blame has written an unknown line");
          }
          commits.push_back(*id);
        }
        return Ok();
      })));
  return commits;
}

}  // namespace

Status ShowRefs(Browser& browser) {
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 1000, 10'000));
  const std::string prefix = QUORATE_TRY(browser.Parameter("prefix"));
  const std::optional<std::string> first = HexDecode(QUORATE_TRY(browser.Parameter("cursor")));
  if (!first) {
    return Error(Code::kInvalidArgument, "the cursor is not the member \"next\" of an answer");
  }
  query::Host& host = browser.repo().host();
  const std::string head = QUORATE_TRY(host.HeadTarget());
  Json refs = Json::array();
  Json next;
  QUORATE_TRY(
      query::UntilEnough(host.ForEachRef(prefix, *first, [&](const query::Ref& ref) -> Status {
        if (refs.size() == limit) {
          next = HexEncode(ref.name);
          return query::Enough();
        }
        Json& item = refs.emplace_back();
        SetName(item, "ref", ref.name);
        item["id"] = ref.id.ToHex();
        item["peeled"] = ref.peeled ? Json(ref.peeled->ToHex()) : Json();
        return Ok();
      })));
  browser.Answer({{"head", head.empty() ? Json() : Json(head)},
                  {"refs", std::move(refs)},
                  {"next", std::move(next)}});
  return Ok();
}

Status ShowTree(Browser& browser) {
  query::Repo& repo = browser.repo();
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 1000, 10'000));
  const std::string path = QUORATE_TRY(browser.Path());
  const Cursor start = QUORATE_TRY(browser.Start());
  const query::Entry folder = QUORATE_TRY(EntryAt(repo, start.commit, path));
  QUORATE_TRY(folder.is_folder() ? Ok() : WrongType(folder, "folder"));
  std::vector<query::Entry> entries = QUORATE_TRY(query::ListFolder(repo, folder.id, ""));
  std::ranges::stable_sort(entries, std::greater(), &query::Entry::is_folder);
  entries.erase(entries.begin(), entries.begin() + static_cast<std::ptrdiff_t>(
                                                       std::min(start.offset, entries.size())));
  const bool has_more = entries.size() > limit;
  entries.resize(std::min(entries.size(), limit));
  for (query::Entry& entry : entries) {
    entry.path = query::JoinPath(path, entry.path);
  }
  const std::vector<git::ObjectId> last =
      QUORATE_TRY(browser.Parameter("last_commits")) == "true"
          ? QUORATE_TRY(query::FindLastCommits(repo, start.commit, entries))
          : std::vector<git::ObjectId>();

  Json page = PageAt(start, path);
  Json list = Json::array();
  nlohmann::json commits = nlohmann::json::object();  // Finds a member quickly.
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const query::Entry& entry = entries[i];
    Json& item = list.emplace_back(Json{{"name", entry.name()}});
    SetName(item, "path", entry.path);
    item["type"] = TypeOf(entry);
    item["mode"] = ModeText(entry.mode);
    item["id"] = entry.id.ToHex();
    item["size"] = entry.is_blob() ? Json(QUORATE_TRY(repo.ReadInfo(entry.id)).size) : Json();
    QUORATE_TRY(last.empty() ? repo.Step()
                             : NameCommit(repo, last[i], item["last_commit"], commits));
  }
  page["entries"] = std::move(list);
  page["commits"] = commits;
  page["next"] = NextJson(start, entries.size(), has_more);
  browser.Answer(std::move(page));
  return Ok();
}

Status SendFileContent(Browser& browser) {
  constexpr std::uint64_t kAll = std::numeric_limits<std::uint64_t>::max();
  const std::uint64_t limit = QUORATE_TRY(browser.request().QueryNumber("bytes", kAll, 0, kAll));
  const std::string path = QUORATE_TRY(browser.Path());
  const git::ObjectId commit = QUORATE_TRY(browser.Start()).commit;
  const query::Entry file = QUORATE_TRY(FileAt(browser.repo(), commit, path));
  const std::uint64_t size = QUORATE_TRY(browser.repo().ReadInfo(file.id)).size;
  browser.BeginDownload(file.name(),
                        {{"Quorate-Commit", commit.ToHex()},
                         {"Quorate-Blob", file.id.ToHex()},
                         {"Quorate-Size", std::to_string(size)}},
                        std::min(size, limit));
  return query::StreamBlob(browser.repo(), file.id, size, std::min(size, limit),
                           [&browser](std::string_view bytes) { return browser.Write(bytes); });
}

Status ShowCommits(Browser& browser) {
  query::Repo& repo = browser.repo();
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 50, 500));
  const std::string path = QUORATE_TRY(browser.Path());
  const Cursor start = QUORATE_TRY(browser.Start());
  query::RevisionSet set{.tips = {{.id = start.commit}}};
  if (start.base) {
    set.tips.push_back({.id = *start.base, .excluded = true});
  }
  Json commits = Json::array();
  bool has_more = false;
  QUORATE_TRY(query::WalkCommits(
      repo, set, {.paths = OnlyPath(path), .skip = start.offset, .count_max = limit + 1},
      [&](const query::Walked& walked) -> Status {
        has_more = commits.size() == limit;
        if (!has_more) {
          commits.push_back(QUORATE_TRY(CommitJson(repo, walked.id)));
        }
        return Ok();
      }));
  Json page = PageAt(start, path);
  page["commits"] = std::move(commits);
  page["next"] = NextJson(start, limit, has_more);
  browser.Answer(std::move(page));
  return Ok();
}

Status ShowDiff(Browser& browser) {
  constexpr std::size_t kPatchBytesMax = 1 << 20;
  query::Repo& repo = browser.repo();
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 100, 1000));
  const std::string path = QUORATE_TRY(browser.Path());
  const Cursor start = QUORATE_TRY(browser.Start());
  const git::CommitLinks links = QUORATE_TRY(repo.ReadLinks(start.commit));
  const std::optional<git::ObjectId> base =
      start.base || links.parents.empty() ? start.base : links.parents.front();
  const git::ObjectId before = base ? QUORATE_TRY(repo.ReadLinks(*base)).tree : repo.empty_tree();
  const std::vector<query::Change> changes = QUORATE_TRY(query::FindChanges(
      repo, before, links.tree, {.paths = OnlyPath(path), .rename_score = query::kRenameScore}));
  query::Attributes attributes = QUORATE_TRY(query::Attributes::OfHead(repo));

  Json files = Json::array();
  for (std::size_t bytes = 0; start.offset + files.size() < changes.size() &&
                              files.size() < limit && bytes < kPageBytesMax;) {
    const query::Change& change = changes[start.offset + files.size()];
    const query::Patch patch = QUORATE_TRY(PatchOf(repo, attributes, change));
    const bool is_shown = !patch.binary && patch.text.size() <= kPatchBytesMax;
    bytes += patch.text.size();
    files.push_back({{"change", KindName(change.kind)},
                     {"old", SideJson(change.before)},
                     {"new", SideJson(change.after)},
                     {"binary", patch.binary},
                     {"added", patch.added},
                     {"removed", patch.removed},
                     {"patch", is_shown ? Json(patch.text) : Json()}});
  }
  Json next = NextJson(start, files.size(), start.offset + files.size() < changes.size());
  Json commit = QUORATE_TRY(CommitJson(repo, start.commit));
  browser.Answer({{"commit", std::move(commit)},
                  {"base", base ? Json(base->ToHex()) : Json()},
                  {"file_count", changes.size()},
                  {"files", std::move(files)},
                  {"next", std::move(next)}});
  return Ok();
}

Status ShowBlame(Browser& browser) {
  constexpr std::uint64_t kFileBytesMax = 8 << 20;
  query::Repo& repo = browser.repo();
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 2000, 10'000));
  const std::string path = QUORATE_TRY(browser.Path());
  const Cursor start = QUORATE_TRY(browser.Start());
  const query::Entry file = QUORATE_TRY(FileAt(repo, start.commit, path));
  const std::string content = QUORATE_TRY(query::ReadBlobStart(repo, file.id, kFileBytesMax + 1));
  if (content.size() > kFileBytesMax || query::LooksBinary(content)) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' has no blame, because it is {}", Printable(path),
                             content.size() > kFileBytesMax
                                 ? "larger than 8 MiB"
                                 : "binary to Git, like all files with NUL bytes"));
  }
  std::string_view rest = content;
  std::vector<std::string_view> lines;
  for (std::uint64_t passed = 0; !rest.empty() && lines.size() < limit; ++passed) {
    if (const std::string_view line = query::TakeLine(rest); passed >= start.offset) {
      lines.push_back(line);
    }
  }
  const std::vector<git::ObjectId> blamed =
      lines.empty()
          ? std::vector<git::ObjectId>()
          : QUORATE_TRY(BlameLines(
                repo, start.commit,
                {.path = path,
                 .lines = fmt::format("{},{}", start.offset + 1, start.offset + lines.size())}));
  if (blamed.size() != lines.size()) {
    return Error(Code::kInternal, "git blame has not named a commit for each line");
  }

  Json page = PageAt(start, path);
  Json runs = Json::array();
  nlohmann::json commits = nlohmann::json::object();
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (i == 0 || blamed[i] != blamed[i - 1]) {
      QUORATE_TRY(NameCommit(repo, blamed[i], runs.emplace_back()["commit"], commits));
      runs.back()["first_line"] = start.offset + i + 1;
    }
    runs.back()["lines"].push_back(lines[i]);
  }
  page["runs"] = std::move(runs);
  page["commits"] = commits;
  page["next"] = NextJson(start, lines.size(), !rest.empty());
  browser.Answer(std::move(page));
  return Ok();
}

Status SendArchive(Browser& browser) {
  // In the order of ArchiveOptions::Format.
  static constexpr std::array<std::string_view, 4> kFormats = {"tar", "tar.gz", "tar.bz2", "zip"};
  const std::string format = QUORATE_TRY(browser.Parameter("format", "tar.gz"));
  const auto* const known = std::ranges::find(kFormats, format);
  if (known == kFormats.end()) {
    return Error(Code::kInvalidArgument, "format must be tar, tar.gz, tar.bz2 or zip");
  }
  const std::string path = QUORATE_TRY(browser.Path());
  const git::ObjectId commit = QUORATE_TRY(browser.Start()).commit;
  QUORATE_TRY(EntryAt(browser.repo(), commit, path));
  const std::string& repository = browser.request().name;
  const std::string name =
      fmt::format("{}-{:.10}", repository.substr(repository.rfind('/') + 1), commit.ToHex());
  query::ArchiveOptions options{
      .format = static_cast<query::ArchiveOptions::Format>(known - kFormats.begin()),
      .prefix = name + "/"};
  if (!path.empty()) {
    options.pathspecs = {":(literal)" + path};
  }
  browser.BeginDownload(name + "." + format, {{"Quorate-Commit", commit.ToHex()}}, std::nullopt);
  return query::WriteArchive(browser.repo(), commit, options,
                             [&browser](std::string_view bytes) { return browser.Write(bytes); });
}

}  // namespace quorate::http
