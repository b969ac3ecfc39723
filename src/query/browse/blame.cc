#include "query/browse/blame.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "base/bytes.h"
#include "query/browse/pages.h"
#include "query/common/growing_charge.h"
#include "query/files/blob.h"
#include "query/files/decoding.h"
#include "query/history/ancestry.h"
#include "query/processes/git_tools.h"

namespace quorate::query {
namespace {

// The format is that of `git blame --ignore-revs-file`, which fails at the first bad line.
void ParseIgnoredRevisions(const Repo& repo, std::string_view text, IgnoredRevisions& ignored) {
  constexpr std::size_t kBadLinesMax = 10;
  for (std::uint64_t number = 1; !text.empty(); ++number) {
    std::string_view line = TakeLine(text);
    std::string hex = absl::AsciiStrToLower(std::string(TakeLine(line, '#')));
    absl::StripAsciiWhitespace(&hex);
    if (ObjectId::FromHex(repo.format(), hex)) {
      ignored.ids.append(hex).append("\n");
      ignored.count += 1;
    } else if (!hex.empty() && ignored.bad_lines.size() < kBadLinesMax) {
      ignored.bad_lines.push_back(number);
    }
  }
}

Result<std::optional<IgnoredRevisions>> IgnoredRevisionsIn(Repo& repo, const ObjectId& commit) {
  constexpr std::uint64_t kBytesMax = 1 << 20;
  const ObjectId tree =
      QUORATE_TRY(repo.Peel(commit, ObjectType::kTree)).value_or(repo.empty_tree());
  const std::optional<Entry> file =
      QUORATE_TRY(FindEntryCached(repo, tree, std::string(kIgnoredRevisionsPath)));
  if (!file || !file->is_blob()) {
    return std::optional<IgnoredRevisions>();
  }
  const std::uint64_t size = std::min(QUORATE_TRY(repo.ReadInfo(file->id)).size, kBytesMax);
  IgnoredRevisions ignored{.commit = commit,
                           .memory = QUORATE_TRY(repo.Charge(kDecodingMemoryFactor * size))};
  const std::string bytes = QUORATE_TRY(ReadBlobStart(repo, file->id, size));
  const std::optional<DecodedText> decoded = DecodeText(bytes, "");  // PowerShell writes UTF-16.
  ParseIgnoredRevisions(repo, decoded ? decoded->text : bytes, ignored);
  return std::optional(std::move(ignored));
}

struct FileToBlame {
  std::uint64_t lines = 0;  // For Git.
  Encoding encoding;
  std::string utf16_text{};  // Decoded. Only a file in UTF-16 has it.
  MemoryCharge memory{};
};

Result<FileToBlame> ReadFileToBlame(Repo& repo, const BlameRequest& request) {
  constexpr std::uint64_t kFileBytesMax = 8 << 20;
  const Entry& file = request.file;
  const auto refusal = [&file](std::string_view reason) {
    return Error(Code::kInvalidArgument,
                 fmt::format("'{}' has no blame, because it is {}", Printable(file.path), reason));
  };
  if (QUORATE_TRY(repo.ReadInfo(file.id)).size > kFileBytesMax) {
    return refusal("larger than 8 MiB");
  }
  const objects::SharedObject blob = QUORATE_TRY(repo.Read(file.id, ObjectType::kBlob));
  const std::optional<Encoding> encoding = FindEncoding(blob.content, request.declared_encoding);
  if (!encoding) {
    return refusal("binary to Git, like all files with NUL bytes");
  }
  FileToBlame read{.lines = static_cast<std::uint64_t>(std::ranges::count(blob.content, '\n')) +
                            (blob.content.empty() || blob.content.ends_with('\n') ? 0 : 1),
                   .encoding = *encoding};
  if (encoding->is_utf16()) {
    read.memory = QUORATE_TRY(repo.Charge(kDecodingMemoryFactor * blob.content.size()));
    read.utf16_text = Decoder(*encoding).Decode(blob.content);
  }
  return read;
}

// Reads the output of `git blame --porcelain`, and visits each line with the bytes of the file.
class PorcelainReader {
 public:
  PorcelainReader(Repo& repo, const Visit<BlamedLine>& visit) : repo_(repo), visit_(visit) {}

  // Each line of the file follows a tab, and ends what is said about it.
  Status Take(std::string_view line) {
    if (std::exchange(expects_header_, line.starts_with('\t'))) {
      return TakeHeader(line);
    }
    if (expects_header_) {
      count_ += 1;
      line_.text = line.substr(1);
      return visit_(line_);
    }
    if (git::TakePrefix(line, "previous ")) {
      described_.previous = ObjectId::FromHex(repo_.format(), TakeLine(line, ' '));
      described_.previous_path = TakeQuotedPath(line).value_or(std::string(line));
    } else if (git::TakePrefix(line, "filename ")) {  // The last line of a description.
      described_.commit = line_.origin.commit;
      described_.path = TakeQuotedPath(line).value_or(std::string(line));
      line_.origin = std::exchange(described_, {});
      return Remember(line_.origin);
    }
    return Ok();
  }

  std::uint64_t count() const { return count_; }

 private:
  // "COMMIT ORIGINAL_LINE LINE [COUNT]". Git describes a commit only once, unless it has several paths.
  Status TakeHeader(std::string_view line) {
    const std::optional<ObjectId> id = ObjectId::FromHex(repo_.format(), TakeLine(line, ' '));
    if (!id || !absl::SimpleAtoi(std::string(TakeLine(line, ' ')), &line_.original_line)) {
      return Error(Code::kInternal, "git blame has written an unknown line");
    }
    if (line_.origin.commit != *id) {
      const auto known = origins_.find(*id);
      line_.origin = known == origins_.end() ? BlameOrigin{.commit = *id} : known->second;
    }
    return Ok();
  }

  Status Remember(const BlameOrigin& origin) {
    constexpr std::size_t kNodeBytes = 256;
    const bool is_new = origins_.insert_or_assign(origin.commit, origin).second;
    return is_new
               ? charge_.Add(repo_, kNodeBytes + origin.path.size() + origin.previous_path.size())
               : Ok();
  }

  Repo& repo_;
  const Visit<BlamedLine>& visit_;
  bool expects_header_ = true;
  BlamedLine line_;
  BlameOrigin described_;
  std::map<ObjectId, BlameOrigin> origins_;
  GrowingCharge charge_;
  std::uint64_t count_ = 0;
};

// Visits the lines from the offset `first` to `end`.
Status AskGitForBlame(Repo& repo, const BlameRequest& request, std::uint64_t first,
                      std::uint64_t end, const Visit<BlamedLine>& visit) {
  BlameOptions options{.path = request.file.path, .lines = fmt::format("{},{}", first + 1, end)};
  if (!request.ignored_ids.empty()) {
    options.ignored = request.ignored_ids;
  }
  PorcelainReader reader(repo, visit);
  const Sink take = [&reader](std::string_view line) { return reader.Take(line); };
  QUORATE_TRY(Blame(repo, {.tips = {{.id = request.commit}}}, options, RecordSplitter('\n', take)));
  return first + reader.count() == end
             ? Ok()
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
Status BlameUtf16(Repo& repo, const BlameRequest& request, const FileToBlame& read,
                  const Visit<BlamedLine>& visit) {
  const bool is_little = read.encoding.name == "utf-16le";
  std::string_view rest = read.utf16_text;
  std::uint64_t offset = 0;
  bool ends_line = false;  // Whether the piece before does, if its last letter is a newline.
  std::optional<BlamedLine> newest;
  const auto pass_line = [&] {
    if (rest.empty() || !newest) {
      return Ok();
    }
    BlamedLine line = *std::exchange(newest, std::nullopt);
    line.text = TakeLine(rest);
    return visit(line);
  };
  const auto take = [&](const BlamedLine& piece) -> Status {
    QUORATE_TRY(ends_line && (!is_little || piece.text.starts_with('\0')) ? pass_line() : Ok());
    if (!newest || QUORATE_TRY(IsLaterCommit(repo, piece.origin.commit, newest->origin.commit))) {
      newest = piece;
    }
    offset += piece.text.size() + 1;
    ends_line = is_little ? offset % 2 == 1 : offset % 2 == 0 && piece.text.ends_with('\0');
    return Ok();
  };
  QUORATE_TRY(AskGitForBlame(repo, request, 0, read.lines, take));
  return pass_line();
}

// An item of a blame has so many lines. Each is a tab, its text and a line end. A header precedes the first line, and each
// one that does not continue the lines before it in the origin.
constexpr std::uint64_t kBlamedLinesPerItem = 64;

// A path is left out if it is that of the blamed file.
std::string ListedBlameHeader(const Repo& repo, const BlamedLine& line, std::string_view path) {
  const BlameOrigin& origin = line.origin;
  std::string header = "@" + ListedModeAndId(line.original_line, origin.commit);
  header.append(origin.previous.value_or(repo.zero()).raw());
  header.append(origin.path == path ? "" : origin.path).push_back('\0');
  header.append(origin.previous_path == path ? "" : origin.previous_path).push_back('\0');
  return header;
}

BlamedLine TakeListedBlameHeader(const Repo& repo, std::string_view& value, std::string_view path) {
  const auto take_path = [&] {
    const std::string_view listed = TakeLine(value, '\0');
    return listed.empty() ? path : listed;
  };
  BlamedLine line;
  line.original_line = TakeListedNumber(value);
  line.origin.commit = TakeListedId(repo, value);
  const ObjectId previous = TakeListedId(repo, value);
  line.origin.previous = previous.IsZero() ? std::nullopt : std::optional(previous);
  line.origin.path = take_path();
  line.origin.previous_path = take_path();
  return line;
}

// Except for UTF-16 the texts come from Git, so the request holds no file while it waits for a process.
Status ListBlame(Repo& repo, const BlameRequest& request, ListWriter& writer) {
  const FileToBlame read = QUORATE_TRY(ReadFileToBlame(repo, request));
  const bool is_decoded = read.encoding.is_utf16() || read.encoding.name == "utf-8";
  Decoder decoder(read.encoding);
  std::string value;
  std::uint64_t count = 0;
  BlamedLine last;
  const auto flush = [&] {
    return value.empty() ? Ok() : writer.Add({.value = std::exchange(value, "")});
  };
  const auto add = [&](const BlamedLine& line) {
    if (value.empty() || ++last.original_line != line.original_line || last.origin != line.origin) {
      value += ListedBlameHeader(repo, line, request.file.path);
      last = line;
    }
    value.append("\t").append(is_decoded ? line.text : decoder.Decode(line.text)).append("\n");
    return ++count % kBlamedLinesPerItem == 0 ? flush() : Ok();
  };
  if (read.encoding.is_utf16()) {
    QUORATE_TRY(BlameUtf16(repo, request, read, add));
    return flush();
  }
  const std::uint64_t end =
      std::min(read.lines, writer.End().value_or(read.lines) * kBlamedLinesPerItem);
  const std::uint64_t first = writer.Seek() * kBlamedLinesPerItem;
  if (first >= end) {
    return Ok();
  }
  QUORATE_TRY(AskGitForBlame(repo, request, first, end, add));
  QUORATE_TRY(flush());
  return end < read.lines ? Enough() : Ok();
}

}  // namespace

Result<std::optional<IgnoredRevisions>> ReadIgnoredRevisions(Repo& repo, const ObjectId& commit) {
  std::optional<IgnoredRevisions> own = QUORATE_TRY(IgnoredRevisionsIn(repo, commit));
  const std::optional<Ref> head = own ? std::nullopt : QUORATE_TRY(repo.host().FindRef("HEAD"));
  return head ? IgnoredRevisionsIn(repo, head->id) : std::move(own);
}

Status PageBlame(Repo& repo, const BlameRequest& request, const ListPageRange& page,
                 const Visit<BlamedLine>& visit) {
  // Commits that do not change the file share one list.
  const RevisionSet start =
      QUORATE_TRY(FindBlameStart(repo, {.tips = {{.id = request.commit}}}, request.file.path));
  const Listing listing{{"blame", start.tips.front().id.ToHex(), request.file.path,
                         request.declared_encoding, std::string(request.ignored_ids)},
                        ReadAhead::kAllAfterFirstPage,
                        [&](ListWriter& writer) { return ListBlame(repo, request, writer); }};
  const std::uint64_t skipped = page.start.offset % kBlamedLinesPerItem;
  const ListPageRange items{.start = {.offset = page.start.offset / kBlamedLinesPerItem},
                            .count = (skipped + page.count) / kBlamedLinesPerItem + 1};
  std::uint64_t offset = page.start.offset - skipped;
  return ReadListing(repo, listing, items, [&](ListItem item) -> Status {
    for (BlamedLine line; !item.value.empty(); ++line.original_line, ++offset) {
      if (git::TakePrefix(item.value, "@")) {
        line = TakeListedBlameHeader(repo, item.value, request.file.path);
      }
      line.text = TakeLine(item.value).substr(1);
      line.text = offset == 0 ? WithoutByteOrderMark(line.text) : line.text;
      QUORATE_TRY(offset < page.start.offset ? Ok() : visit(line));
    }
    return Ok();
  });
}

}  // namespace quorate::query
