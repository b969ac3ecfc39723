#include "http/api/text_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/field_error.h"
#include "http/api/browse_json.h"
#include "http/api/named_entry.h"
#include "http/transport/uri.h"
#include "query/browse/entry_targets.h"
#include "query/browse/readme.h"
#include "query/browse/search.h"
#include "query/files/blob.h"
#include "query/files/decoding.h"
#include "service/read/markdown_process.h"

namespace quorate::http {
namespace {

constexpr std::uint64_t kShownTextBytes = 1 << 20;

// The members about the text, if there is none.
Json NoTextJson() {
  return {{"text", nullptr}, {"encoding", nullptr}, {"encoding_guessed", false}, {"cut", false}};
}

struct FileStart {
  std::string bytes;
  bool is_cut = false;
};

Result<FileStart> ReadFileStart(Browser& browser, const query::Entry& entry,
                                const std::optional<git::LfsPointer>& lfs,
                                std::uint64_t bytes_max) {
  query::Repo& repo = browser.repo();
  if (!lfs) {
    const bool is_cut = QUORATE_TRY(repo.ReadInfo(entry.id)).size > bytes_max;
    return FileStart{QUORATE_TRY(query::ReadBlobStart(repo, entry.id, bytes_max)), is_cut};
  }
  const service::DownloadSource source = DownloadSourceOf(browser);
  QUORATE_TRY(source.CheckHasLfsFile(*lfs, entry.path));
  FileStart start{.bytes = {}, .is_cut = lfs->size > bytes_max};
  const std::uint64_t end = std::min(lfs->size, bytes_max);
  const query::MemoryCharge paid = QUORATE_TRY(repo.Charge(end));
  QUORATE_TRY(source.StreamLfsFile(*lfs, 0, end, [&start](std::string_view piece) {
    start.bytes += piece;
    return Ok();
  }));
  return start;
}

// `lfs` is the file that replaces the entry's pointer.
Result<Json> DecodedTextJson(Browser& browser, const git::ObjectId& commit,
                             const query::Entry& entry, std::uint64_t bytes_max,
                             const std::optional<git::LfsPointer>& lfs = {}) {
  if (!entry.is_blob()) {
    return NoTextJson();
  }
  query::DeclaredEncodings declared = QUORATE_TRY(EncodingsAt(browser, commit));
  const auto [bytes, is_cut] = QUORATE_TRY(ReadFileStart(browser, entry, lfs, bytes_max));
  const query::MemoryCharge paid =
      QUORATE_TRY(browser.repo().Charge(query::kDecodingMemoryFactor * bytes.size()));
  const std::string label = query::IsPlainUtf8(bytes) ? "" : QUORATE_TRY(declared.Find(entry.path));
  std::optional<query::DecodedText> decoded = query::DecodeText(bytes, label, is_cut);
  if (!decoded) {
    return NoTextJson();
  }
  return Json{{"text", std::move(decoded->text)},
              {"encoding", decoded->encoding.name},
              {"encoding_guessed", decoded->encoding.is_guessed},
              {"cut", is_cut}};
}

// The file that the parameter `path` leads to, or the README of that folder.
Result<std::optional<query::Entry>> DocumentAt(Browser& browser, const git::ObjectId& commit) {
  query::Repo& repo = browser.repo();
  const git::ObjectId top = QUORATE_TRY(repo.ReadLinks(commit)).tree;
  const query::Entry named = QUORATE_TRY(EntryAt(browser, commit));
  std::optional<query::Entry> entry = QUORATE_TRY(query::FollowLinks(repo, top, named.path));
  if (entry && entry->is_folder()) {
    return query::FindReadme(repo, top, *entry);
  }
  return entry;
}

// Replaces the member `text` with `html`, or sets `problem`.
Status RenderDocument(Browser& browser, std::string_view path, Json& page) {
  const std::string refusal = "The file is shown as text, because ";
  if (page["cut"].get<bool>()) {
    page["problem"] = refusal + "it is larger than 1 MiB.";
    return Ok();
  }
  service::RenderedMarkdown rendered = QUORATE_TRY(service::RenderMarkdown(
      browser.worker(), browser.repo(), page["text"].get_ref<const std::string&>(),
      path.substr(0, path.rfind('/') + 1)));
  if (!rendered.problem.empty()) {
    page["problem"] = refusal + rendered.problem + ".";
    return Ok();
  }
  page["text"] = nullptr;
  page["html"] = std::move(rendered.html);
  return ChargeJson(browser, page["html"]);
}

Result<query::SearchOptions> SearchOptionsOf(const Browser& browser, const Cursor& start) {
  const std::string in = QUORATE_TRY(browser.Parameter("in", "content"));
  if (in != "content" && in != "names") {
    return Error(Code::kInvalidArgument,
                 fmt::format("the parameter 'in' is content or names, not '{}'", Printable(in)));
  }
  query::SearchOptions options{.wanted = FindFormValue(browser.request().query, "q").value_or(""),
                               .in_names = in == "names",
                               .offset = start.offset};
  if (options.wanted.empty()) {
    return Error(Code::kInvalidArgument, "the parameter 'q' must have the text to find");
  }
  options.match_case = QUORATE_TRY(browser.Flag("match_case"));
  options.is_pattern = QUORATE_TRY(browser.Flag("regex"));
  options.lines_max =
      QUORATE_TRY(browser.request().QueryNumber("lines", options.lines_max, 0, 1000));
  QUORATE_TRY(AboutField("q", query::CheckSearch(options)));
  return options;
}

// Adds the size of its texts to `bytes`.
Json FoundFileJson(const query::FoundFile& file, std::size_t& bytes) {
  constexpr std::size_t kBytesPerLine = 200;
  Json item;
  SetName(item, "path", file.entry.path);
  bytes += file.entry.path.size();
  item["type"] = TypeOf(file.entry);
  item["line_count"] = file.line_count;
  Json& lines = item["lines"] = Json::array();
  for (const query::FoundLine& line : file.lines) {
    bytes += kBytesPerLine + line.before.size() + line.match.size() + line.after.size();
    lines.push_back({{"number", line.number},
                     {"before", line.before},
                     {"match", line.match},
                     {"after", line.after},
                     {"cut", line.cut}});
  }
  return item;
}

}  // namespace

Status ShowText(Browser& browser) {
  const std::uint64_t bytes =
      QUORATE_TRY(browser.request().QueryNumber("bytes", kShownTextBytes, 1, kBrowsedBytesMax));
  const Cursor start = QUORATE_TRY(browser.Start());
  const query::Entry entry = QUORATE_TRY(EntryAt(browser, start.commit));
  Json page = QUORATE_TRY(EntryJson(browser.repo(), entry));
  page["commit"] = start.commit.ToHex();
  QUORATE_TRY(AddEntryDetails(browser.repo(), start.commit, entry, page));
  const bool with_lfs = QUORATE_TRY(browser.Flag("lfs"));
  const std::optional<git::LfsPointer> lfs =
      with_lfs ? QUORATE_TRY(LfsFileAt(browser, start.commit, entry)) : std::nullopt;
  page.update(QUORATE_TRY(DecodedTextJson(browser, start.commit, entry, bytes, lfs)));
  QUORATE_TRY(ChargeJson(browser, page));
  browser.Answer(std::move(page));
  return Ok();
}

Status ShowMarkdown(Browser& browser) {
  const Cursor start = QUORATE_TRY(browser.Start());
  Json page = {{"commit", start.commit.ToHex()},
               {"path", nullptr},
               {"path_escaped", nullptr},
               {"html", nullptr},
               {"problem", nullptr}};
  page.update(NoTextJson());
  if (const std::optional<query::Entry> file = QUORATE_TRY(DocumentAt(browser, start.commit))) {
    const query::Entry& entry = *file;
    SetName(page, "path", entry.path);
    page.update(QUORATE_TRY(DecodedTextJson(browser, start.commit, entry, kShownTextBytes)));
    QUORATE_TRY(ChargeJson(browser, page));
    if (page["text"].is_string() && query::HasMarkdownName(entry.path)) {
      QUORATE_TRY(RenderDocument(browser, entry.path, page));
    }
  }
  browser.Answer(std::move(page));
  return Ok();
}

Status ShowSearch(Browser& browser) {
  const std::uint64_t limit = QUORATE_TRY(browser.request().QueryNumber("limit", 50, 1, 1000));
  const Cursor start = QUORATE_TRY(browser.Start());
  const query::SearchOptions options = QUORATE_TRY(SearchOptionsOf(browser, start));
  const query::Entry within = QUORATE_TRY(EntryAt(browser, start.commit));
  Json files = Json::array();
  std::size_t bytes = 0;
  const auto add = [&](const query::FoundFile& file) -> Status {
    return files.size() == limit || bytes >= kBrowsedBytesMax
               ? query::Enough()
               : ChargeJson(browser, files.emplace_back(FoundFileJson(file, bytes)));
  };
  query::DeclaredEncodings declared = QUORATE_TRY(EncodingsAt(browser, start.commit));
  const query::SearchEnd end =
      QUORATE_TRY(query::SearchFiles(browser.repo(), within, declared, options, add));
  Json page = PageAt(start, within.path);
  page["skipped"] = end.skipped;
  page["next"] = end.next ? Json(Cursor{start.commit, *end.next}.ToText()) : Json();
  page["files"] = std::move(files);
  browser.Answer(std::move(page));
  return Ok();
}

}  // namespace quorate::http
