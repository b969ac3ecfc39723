#include "http/api/browse_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/field_error.h"
#include "git/object/parsed_object.h"
#include "http/api/browse_json.h"
#include "http/api/named_entry.h"
#include "http/transport/uri.h"
#include "query/browse/author_filter.h"
#include "query/browse/blame.h"
#include "query/browse/pages.h"
#include "query/browse/text_finder.h"
#include "query/browse/text_patch.h"
#include "query/files/attributes.h"
#include "query/files/changes.h"
#include "query/files/decoding.h"
#include "query/files/tree.h"
#include "query/history/ancestry.h"
#include "query/history/walk.h"

namespace quorate::http {
namespace {

Result<std::uint64_t> LimitOf(const Browser& browser, std::uint64_t fallback, std::uint64_t max) {
  return browser.request().QueryNumber("limit", fallback, 1, max);
}

// Null if nothing follows the `count` items of this page.
Json NextJson(Cursor cursor, std::uint64_t count, bool has_more) {
  cursor.offset += count;
  return has_more ? Json(cursor.ToText()) : Json();
}

// One more item shows whether another page follows.
query::ListPageRange RangeOf(const Cursor& start, std::uint64_t limit) {
  return {.start = {.offset = start.offset}, .count = limit + 1};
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

Result<Json> BriefCommitJson(query::Repo& repo, const git::ObjectId& id) {
  Json commit = QUORATE_TRY(CommitJson(repo, id));
  commit.erase("message");
  commit.erase("message_cut");
  return commit;
}

// Sets `member` to the id, and describes the commit once in `commits`.
Status NameCommit(Browser& browser, const git::ObjectId& id, Json& member,
                  nlohmann::json& commits) {
  const std::string hex = id.ToHex();
  member = hex;
  if (!commits.contains(hex)) {
    Json commit = QUORATE_TRY(BriefCommitJson(browser.repo(), id));
    QUORATE_TRY(ChargeJson(browser, commit));
    commits[hex] = commit;
  }
  return Ok();
}

// The library's conversion would compare each id with all before it.
Json OrderedCommits(const nlohmann::json& commits) {
  Json::object_t members;
  members.reserve(commits.size());
  for (auto commit = commits.begin(); commit != commits.end(); ++commit) {
    members.emplace_back(commit.key(), *commit);
  }
  return members;
}

query::Pathspec OnlyPath(const std::string& path) {
  return {.patterns = path.empty() ? std::vector<std::string>() : std::vector{path},
          .literal = true};
}

Result<bool> HistoryHas(query::Repo& repo, const query::RevisionSet& set, const std::string& path) {
  bool found = false;
  QUORATE_TRY(query::UntilEnough(query::PageCommits(repo, set, {.paths = OnlyPath(path)}, {},
                                                    [&found](const query::Walked&) -> Status {
                                                      found = true;
                                                      return query::Enough();
                                                    })));
  return found;
}

Result<std::optional<query::AuthorFilter>> AuthorFilterOf(Browser& browser) {
  const std::string text = FindFormValue(browser.request().query, "author").value_or("");
  if (text.empty()) {
    return std::optional<query::AuthorFilter>();
  }
  return std::optional(
      QUORATE_TRY(AboutField("author", query::AuthorFilter::For(browser.repo(), text))));
}

Result<std::optional<std::int64_t>> TimeParameter(const Browser& browser, std::string_view key) {
  constexpr std::uint64_t kLastSecond = 253'402'300'799;  // Of the year 9999.
  if (QUORATE_TRY(browser.Parameter(key)).empty()) {
    return std::optional<std::int64_t>();
  }
  return std::optional(static_cast<std::int64_t>(
      QUORATE_TRY(AboutField(key, browser.request().QueryNumber(key, 0, 0, kLastSecond)))));
}

// A walk with a base reads all its commits for the first page, so the node's cache has them by now.
Result<std::uint64_t> CountListedCommits(query::Repo& repo, const query::RevisionSet& set,
                                         const query::WalkOptions& options,
                                         const std::optional<query::AuthorFilter>& author) {
  std::uint64_t count = 0;
  QUORATE_TRY(
      query::PageCommits(repo, set, options, {}, [&](const query::Walked& walked) -> Status {
        count += !author || QUORATE_TRY(author->Selects(walked.id)) ? 1U : 0U;
        return Ok();
      }));
  return count;
}

// Git follows only files.
Result<query::WalkOptions> HistoryOptionsOf(query::Repo& repo, const git::ObjectId& commit,
                                            const std::string& path, bool follows) {
  if (follows) {
    const git::ObjectId top = QUORATE_TRY(repo.ReadLinks(commit)).tree;
    const std::optional<query::Entry> entry = QUORATE_TRY(query::FindEntryCached(repo, top, path));
    follows = !entry || !entry->is_folder();
  }
  return query::WalkOptions{
      .paths = OnlyPath(path), .follows_renames = follows, .with_path = follows};
}

// With `merge_base`, that commit replaces `base`. A cursor has it already.
Result<Cursor> StartOfDiff(Browser& browser) {
  Cursor start = QUORATE_TRY(browser.Start());
  const bool from_merge_base = QUORATE_TRY(browser.Flag("merge_base"));
  if (!from_merge_base || start.offset > 0) {
    return start;
  }
  if (!start.base) {
    return Error(Code::kInvalidArgument, "the parameter 'merge_base' needs 'base'");
  }
  const git::ObjectId base = *start.base;
  const auto bases = QUORATE_TRY(query::FindMergeBases(browser.repo(), base, {start.commit}));
  if (bases.empty()) {
    return Error(Code::kInvalidArgument, "the two revisions have no common history");
  }
  start.base = bases.front();
  return start;
}

Json ChangedFileJson(const query::Change& change) {
  return {{"change", KindName(change.kind)},
          {"old", SideJson(change.before)},
          {"new", SideJson(change.after)}};
}

void AddEncoding(const query::Encoding& encoding, Json& side) {
  if (encoding.name != "utf-8") {
    side.update({{"encoding", encoding.name}, {"encoding_guessed", encoding.is_guessed}});
  }
}

// Two lines that differ only in their encoding look alike, so the answer lists those that were converted.
void AddPatch(const query::TextPatch& patch, Json& file) {
  file.update({{"binary", patch.binary},
               {"too_large", patch.too_large},
               {"added", patch.added},
               {"removed", patch.removed},
               {"windows_1252_lines", patch.converted_lines},
               {"patch", patch.binary || patch.too_large ? Json() : Json(patch.text)}});
  AddEncoding(patch.before, file["old"]);
  AddEncoding(patch.after, file["new"]);
}

Json IgnoredRevisionsJson(const std::optional<query::IgnoredRevisions>& ignored) {
  if (!ignored) {
    return nullptr;
  }
  return {{"commit", ignored->commit.ToHex()},
          {"path", query::kIgnoredRevisionsPath},
          {"count", ignored->count},
          {"bad_lines", ignored->bad_lines}};
}

// REQUIRES: the file has a blame, so it is a text of limited size.
Result<query::Encoding> EncodingOfBlamedFile(query::Repo& repo,
                                             const query::BlameRequest& request) {
  const auto find = [&]() -> Result<std::string> {
    const objects::SharedObject blob =
        QUORATE_TRY(repo.Read(request.file.id, git::ObjectType::kBlob));
    const query::Encoding found =
        query::FindEncoding(blob.content, request.declared_encoding).value_or(query::Encoding());
    return (found.is_guessed ? "?" : "=") + found.name;
  };
  const std::string cached = QUORATE_TRY(
      query::Memoize(repo, {"encoding", request.file.id.ToHex(), request.declared_encoding}, find));
  return query::Encoding{.name = cached.substr(1), .is_guessed = cached.starts_with('?')};
}

// Adds what a client needs to go to the run's commit, and to the blame before it.
void AddOrigin(const query::BlamedLine& line, Json& run) {
  SetName(run, "path", line.origin.path);
  run["original_line"] = line.original_line;
  Json& previous = run["previous"];
  if (line.origin.previous) {
    previous["commit"] = line.origin.previous->ToHex();
    SetName(previous, "path", line.origin.previous_path);
  }
}

// No reference has a colon in its name.
Result<std::set<std::string>> NamedRefsOf(const Browser& browser) {
  const std::string text = QUORATE_TRY(browser.Parameter("names"));
  std::set<std::string> names;
  for (std::string_view rest = text; !rest.empty();) {
    names.emplace(TakeLine(rest, ':'));
  }
  return names;
}

Result<Json> ListedRefJson(query::Repo& repo, const query::Ref& ref, bool with_details) {
  Json item;
  SetName(item, "ref", ref.name);
  item["id"] = ref.id.ToHex();
  item["peeled"] = ref.peeled ? Json(ref.peeled->ToHex()) : Json();
  if (with_details) {
    const auto commit = QUORATE_TRY(repo.Peel(ref.id, git::ObjectType::kCommit));
    item["commit"] = commit ? QUORATE_TRY(BriefCommitJson(repo, *commit)) : Json();
    item["tag"] = ref.peeled ? QUORATE_TRY(TagJson(repo, ref.id)) : Json();
  }
  return item;
}

// Unlike query::FindDecorations(), it needs memory only for the commits of one page.
Status AddRefsToCommits(Browser& browser, Json& commits) {
  constexpr std::size_t kRefsOfCommitMax = 10;
  std::map<std::string, Json*> by_id;
  for (Json& commit : commits) {
    commit.update({{"refs", Json::array()}, {"ref_count", 0}});
    by_id[commit["id"].get<std::string>()] = &commit;
  }
  const auto add = [&](const query::Ref& ref) -> Status {
    if (const auto found = by_id.find(ref.peeled.value_or(ref.id).ToHex()); found != by_id.end()) {
      Json& commit = *found->second;
      commit["ref_count"] = commit["ref_count"].get<std::uint64_t>() + 1;
      if (Json& refs = commit["refs"]; refs.size() < kRefsOfCommitMax) {
        SetName(refs.emplace_back(), "ref", ref.name);
        QUORATE_TRY(ChargeJson(browser, refs.back()));
      }
    }
    return browser.repo().Step();
  };
  QUORATE_TRY(browser.repo().host().ForEachRef("refs/heads/", "", add));
  return browser.repo().host().ForEachRef("refs/tags/", "", add);
}

}  // namespace

Status ShowRefs(Browser& browser) {
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 1000, 10'000));
  const std::string prefix = QUORATE_TRY(browser.Parameter("prefix"));
  const std::optional<std::string> first = HexDecode(QUORATE_TRY(browser.Parameter("cursor")));
  if (!first) {
    return Error(Code::kInvalidArgument, "the cursor is not the member \"next\" of an answer");
  }
  const std::string filter = QUORATE_TRY(browser.Parameter("filter"));
  const query::TextFinder finder =
      QUORATE_TRY(query::TextFinder::For(filter, /*match_case=*/false));
  const std::set<std::string> names = QUORATE_TRY(NamedRefsOf(browser));
  const bool with_details = QUORATE_TRY(browser.Flag("details"));
  Json refs = Json::array();
  Json next;
  const auto add = [&](const query::Ref& ref) -> Status {
    if (!names.empty() && !names.contains(ref.name)) {
      return ref.name > *names.rbegin() ? query::Enough() : browser.repo().Step();
    }
    if (!filter.empty() && !finder.FindIn(std::string_view(ref.name).substr(prefix.size()))) {
      return browser.repo().Step();
    }
    if (refs.size() == limit) {
      next = HexEncode(ref.name);
      return query::Enough();
    }
    refs.push_back(QUORATE_TRY(ListedRefJson(browser.repo(), ref, with_details)));
    return ChargeJson(browser, refs.back());
  };
  const std::string from = names.empty() ? *first : std::max(*first, *names.begin());
  QUORATE_TRY(query::UntilEnough(browser.repo().host().ForEachRef(prefix, from, add)));
  browser.Answer({{"refs", std::move(refs)}, {"next", std::move(next)}});
  return Ok();
}

namespace {

// A page of a tree also ends when its paths are long.
Status ListEntries(Browser& browser, const query::Entry& folder, const Cursor& start,
                   std::uint64_t limit, const query::Visit<query::Entry>& visit, Json& next) {
  const bool is_recursive = QUORATE_TRY(browser.Flag("recursive"));
  std::size_t count = 0;
  std::size_t path_bytes = 0;
  bool has_more = false;
  const auto take = [&](const query::Entry& entry) -> Status {
    has_more = count == limit || (is_recursive && path_bytes >= kBrowsedBytesMax);
    if (has_more) {
      return query::Enough();
    }
    count += 1;
    path_bytes += entry.path.size();
    return visit(entry);
  };
  const auto read_page = is_recursive ? query::PageTree : query::PageFolder;
  QUORATE_TRY(query::UntilEnough(read_page(browser.repo(), folder, RangeOf(start, limit), take)));
  next = NextJson(start, count, has_more);
  return Ok();
}

Status ShowBareEntries(Browser& browser, const query::Entry& folder, const Cursor& start,
                       std::uint64_t limit) {
  std::string entries = R"(,"entries":[)";
  const auto append = [&](const query::Entry& entry) {
    entries += entries.ends_with('[') ? "" : ",";
    return AppendEntryJson(browser, entry, entries);
  };
  Json page = PageAt(start, folder.path);
  page["commits"] = Json::object();
  QUORATE_TRY(ListEntries(browser, folder, start, limit, append, page["next"]));
  browser.Answer(std::move(page), std::move(entries += ']'));
  return Ok();
}

}  // namespace

Status ShowTree(Browser& browser) {
  query::Repo& repo = browser.repo();
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 1000, 10'000));
  const Cursor start = QUORATE_TRY(browser.Start());
  const query::Entry folder = QUORATE_TRY(EntryAt(browser, start.commit));
  QUORATE_TRY(folder.is_folder() ? Ok() : WrongType(folder, "folder"));
  const bool with_details = QUORATE_TRY(browser.Flag("details"));
  const bool with_last_commits = QUORATE_TRY(browser.Flag("last_commits"));
  if (with_last_commits && QUORATE_TRY(browser.Flag("recursive"))) {
    return FieldError("last_commits", R"("last_commits" excludes "recursive")");
  }
  if (!with_details && !with_last_commits) {
    return ShowBareEntries(browser, folder, start, limit);
  }
  Json list = Json::array();
  Json next;
  const auto add_entry = [&](const query::Entry& entry) -> Status {
    Json& item = list.emplace_back(QUORATE_TRY(EntryJson(repo, entry)));
    QUORATE_TRY(with_details ? AddEntryDetails(repo, start.commit, entry, item) : Ok());
    return ChargeJson(browser, item);
  };
  QUORATE_TRY(ListEntries(browser, folder, start, limit, add_entry, next));

  nlohmann::json commits = nlohmann::json::object();  // Finds a member quickly.
  if (with_last_commits && !list.empty()) {
    std::size_t named = 0;
    const auto add_commit = [&](const git::ObjectId& id) -> Status {
      QUORATE_TRY(NameCommit(browser, id, list[named]["last_commit"], commits));
      return ++named == list.size() ? query::Enough() : Ok();
    };
    QUORATE_TRY(query::UntilEnough(
        query::PageLastCommits(repo, start.commit, folder, {{start.offset}, limit}, add_commit)));
  }
  Json page = PageAt(start, folder.path);
  page["entries"] = std::move(list);
  page["commits"] = OrderedCommits(commits);
  page["next"] = std::move(next);
  browser.Answer(std::move(page));
  return Ok();
}

Status ShowCommits(Browser& browser) {
  query::Repo& repo = browser.repo();
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 50, 500));
  const Cursor start = QUORATE_TRY(browser.Start());
  query::RevisionSet set{.tips = {{.id = start.commit}}};
  if (start.base) {
    set.tips.push_back({.id = *start.base, .excluded = true});
  }
  const std::string path =
      QUORATE_TRY(browser.Path([&](const std::string& one) { return HistoryHas(repo, set, one); }));
  const bool follows = QUORATE_TRY(browser.Flag("follow"));
  query::WalkOptions options = QUORATE_TRY(HistoryOptionsOf(repo, start.commit, path, follows));
  options.since = QUORATE_TRY(TimeParameter(browser, "since_unix"));
  options.until = QUORATE_TRY(TimeParameter(browser, "until_unix"));
  const std::optional<query::AuthorFilter> author = QUORATE_TRY(AuthorFilterOf(browser));
  Json commits = Json::array();
  std::uint64_t passed = 0;  // The cursor also counts the commits of other authors.
  bool has_more = false;
  const auto add = [&](const query::Walked& walked) -> Status {
    constexpr std::uint64_t kPassedMax = 100'000;
    const bool is_selected = !author || QUORATE_TRY(author->Selects(walked.id));
    has_more = (is_selected && commits.size() == limit) || passed == kPassedMax;
    if (has_more) {
      return query::Enough();
    }
    passed += 1;
    if (!is_selected) {
      return Ok();
    }
    Json& commit = commits.emplace_back(QUORATE_TRY(CommitJson(repo, walked.id)));
    if (follows) {
      SetName(commit, "path", options.with_path ? walked.path : path);
    }
    return ChargeJson(browser, commit);
  };
  QUORATE_TRY(
      query::UntilEnough(query::PageCommits(repo, set, options, RangeOf(start, limit), add)));
  if (QUORATE_TRY(browser.Flag("refs"))) {
    QUORATE_TRY(AddRefsToCommits(browser, commits));
  }
  Json page = PageAt(start, path);
  if (start.base && start.offset == 0) {
    page["commit_count"] = QUORATE_TRY(CountListedCommits(repo, set, options, author));
  }
  page["commits"] = std::move(commits);
  page["next"] = NextJson(start, passed, has_more);
  browser.Answer(std::move(page));
  return Ok();
}

Status ShowDiff(Browser& browser) {
  query::Repo& repo = browser.repo();
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 100, 1000));
  const Cursor start = QUORATE_TRY(StartOfDiff(browser));
  const git::CommitLinks links = QUORATE_TRY(repo.ReadLinks(start.commit));
  const std::optional<git::ObjectId> base =
      start.base || links.parents.empty() ? start.base : links.parents.front();
  const git::ObjectId before = base ? QUORATE_TRY(repo.ReadLinks(*base)).tree : repo.empty_tree();
  const std::string path = QUORATE_TRY(browser.Path([&](const std::string& one) -> Result<bool> {
    return QUORATE_TRY(TreeHas(repo, links.tree, one)) ? true : TreeHas(repo, before, one);
  }));
  query::TextPatcher patcher{.repo = repo,
                             .attributes = QUORATE_TRY(query::Attributes::OfHead(repo)),
                             .declared_before = QUORATE_TRY(EncodingsAt(browser, base)),
                             .declared_after = QUORATE_TRY(EncodingsAt(browser, start.commit)),
                             .ignores_whitespace = QUORATE_TRY(browser.Flag("ignore_whitespace")),
                             .decodes_utf16 = QUORATE_TRY(browser.Flag("utf16"))};
  const bool with_patches = QUORATE_TRY(browser.Flag("patches", /*fallback=*/true));

  Json files = Json::array();
  std::size_t bytes = 0;
  const auto add = [&](const query::Change& change) -> Status {
    Json& file = files.emplace_back(ChangedFileJson(change));
    if (with_patches) {
      const query::TextPatch patch = QUORATE_TRY(patcher.Make(change));
      bytes += patch.too_large ? kBrowsedBytesMax / 4 : patch.text.size();  // It was costly.
      AddPatch(patch, file);
    }
    QUORATE_TRY(ChargeJson(browser, file));
    return files.size() == limit || bytes >= kBrowsedBytesMax ? query::Enough() : Ok();
  };
  const query::ChangeOptions options{.paths = OnlyPath(path), .rename_score = query::kRenameScore};
  const std::uint64_t count = QUORATE_TRY(
      query::PageChanges(repo, before, links.tree, options, RangeOf(start, limit), add));
  Json next = NextJson(start, files.size(), start.offset + files.size() < count);
  Json commit = QUORATE_TRY(CommitJson(repo, start.commit));
  browser.Answer({{"commit", std::move(commit)},
                  {"base", base ? Json(base->ToHex()) : Json()},
                  {"file_count", count},
                  {"files", std::move(files)},
                  {"next", std::move(next)}});
  return Ok();
}

Status ShowBlame(Browser& browser) {
  query::Repo& repo = browser.repo();
  const std::uint64_t limit = QUORATE_TRY(LimitOf(browser, 2000, 10'000));
  const Cursor start = QUORATE_TRY(browser.Start());
  const query::Entry file = QUORATE_TRY(FileAt(browser, start.commit));
  const bool ignores = QUORATE_TRY(browser.Flag("ignore_revs", /*fallback=*/true));
  const std::optional<query::IgnoredRevisions> ignored =
      ignores ? QUORATE_TRY(query::ReadIgnoredRevisions(repo, start.commit)) : std::nullopt;
  query::DeclaredEncodings declared = QUORATE_TRY(EncodingsAt(browser, start.commit));
  const query::BlameRequest request{.commit = start.commit,
                                    .file = file,
                                    .declared_encoding = QUORATE_TRY(declared.Find(file.path)),
                                    .ignored_ids = ignored ? ignored->ids : std::string_view()};
  Json runs = Json::array();
  nlohmann::json commits = nlohmann::json::object();
  std::uint64_t count = 0;
  std::optional<query::BlameOrigin> last;
  const auto add = [&](const query::BlamedLine& line) -> Status {
    if (++count > limit) {
      return query::Enough();
    }
    if (last != line.origin) {
      last = line.origin;
      QUORATE_TRY(NameCommit(browser, line.origin.commit, runs.emplace_back()["commit"], commits));
      runs.back()["first_line"] = start.offset + count;
      AddOrigin(line, runs.back());
      QUORATE_TRY(ChargeJson(browser, runs.back()));
    }
    return ChargeJson(browser, runs.back()["lines"].emplace_back(line.text));
  };
  QUORATE_TRY(query::UntilEnough(query::PageBlame(repo, request, RangeOf(start, limit), add)));
  Json page = PageAt(start, file.path);
  AddEncoding(QUORATE_TRY(EncodingOfBlamedFile(repo, request)), page);
  page["ignored_revs"] = IgnoredRevisionsJson(ignored);
  page["runs"] = std::move(runs);
  page["commits"] = OrderedCommits(commits);
  page["next"] = NextJson(start, limit, count > limit);
  browser.Answer(std::move(page));
  return Ok();
}

}  // namespace quorate::http
