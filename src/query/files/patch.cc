#include "query/files/patch.h"

#include <fmt/format.h>
#include <git2/diff.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "git/object/libgit2.h"
#include "query/files/blob.h"
#include "query/files/function_line.h"
#include "query/files/tree.h"

namespace quorate::query {
namespace {

// What `git diff` needs for each line that it compares.
constexpr std::uint64_t kGitBytesPerLine = 130;

struct Side {
  objects::SharedObject blob{};
  bool binary = false;
  std::string driver{};
  std::uint64_t size = 0;  // Of the blob that is to be read.
  bool is_text = false;    // Whatever it looks like.
};

Result<Side> DescribeSide(Repo& repo, Attributes& attributes, const FileVersion& version) {
  if (version.mode == git::kSubmoduleMode) {
    return Side{.blob = objects::SharedObject::Of(
                    ObjectType::kBlob, "Subproject commit " + version.id.ToHex() + "\n")};
  }
  const bool is_file = version.mode == 0 || (version.mode & git::kTypeMask) == git::kRegularMode;
  const Attribute diff = is_file ? QUORATE_TRY(attributes.Find(version.path, "diff")) : Attribute();
  Side side;
  side.binary = diff.state == Attribute::State::kUnset;
  side.driver = diff.value;
  if (version.id.IsZero() || version.id == repo.empty_blob() || side.binary) {
    return side;
  }
  side.size = QUORATE_TRY(repo.ReadInfo(version.id)).size;
  side.binary = side.size > kTextBytesMax;
  side.is_text = diff.state == Attribute::State::kSet;
  // Such a file is streamed, so that a binary one needs no charge.
  constexpr std::uint64_t kProbedBytesMin = 8 << 20;
  if (!side.binary && !side.is_text && side.size > kProbedBytesMin) {
    side.binary = LooksBinary(QUORATE_TRY(ReadBlobStart(repo, version.id, 8 << 10)));
  }
  return side;
}

Status LoadSide(Repo& repo, const ObjectId& id, const MemoryCharge& paid, Side& side) {
  if (side.size > 0) {
    side.blob = QUORATE_TRY(repo.Read(id, ObjectType::kBlob, paid));
    side.binary = !side.is_text && LooksBinary(side.blob.content);
  }
  return Ok();
}

std::string LabelOf(std::string_view prefix, const FileVersion& version) {
  return version.mode == 0 ? "/dev/null" : QuotedPath(std::string(prefix) + version.path);
}

// Receives the hunks and lines of libgit2.
struct HunkWriter {
  static int OnHunk(const git_diff_delta* /*delta*/, const git_diff_hunk* hunk, void* self) {
    auto& writer = *static_cast<HunkWriter*>(self);
    const auto range = [](int start, int count) {
      return count == 1 ? std::to_string(start) : fmt::format("{},{}", start, count);
    };
    const auto before = static_cast<std::size_t>(hunk->old_start - (hunk->old_lines > 0 ? 1 : 0));
    writer.is_within = writer.is_within || before > 0;
    if (writer.with_text) {
      const std::string_view quote = writer.functions.Before(before);
      writer.patch.text +=
          fmt::format("@@ -{} +{} @@{}{}\n", range(hunk->old_start, hunk->old_lines),
                      range(hunk->new_start, hunk->new_lines), quote.empty() ? "" : " ", quote);
    }
    return 0;
  }

  static int OnLine(const git_diff_delta* /*delta*/, const git_diff_hunk* /*hunk*/,
                    const git_diff_line* line, void* self) {
    auto& writer = *static_cast<HunkWriter*>(self);
    writer.patch.added += line->origin == GIT_DIFF_LINE_ADDITION ? 1 : 0;
    writer.patch.removed += line->origin == GIT_DIFF_LINE_DELETION ? 1 : 0;
    if (writer.with_text) {
      // The other kinds are the remark about a missing newline.
      const bool is_line = std::string_view(" +-").find(line->origin) != std::string_view::npos;
      writer.patch.text.append(is_line ? 1 : 0, line->origin)
          .append(line->content, line->content_len);
    }
    return 0;
  }

  FunctionLines functions;
  bool with_text = true;
  Patch patch{};
  bool is_within = false;  // Some hunk has lines before it.
};

Status CompareLines(std::string_view before, std::string_view after, const PatchOptions& options,
                    HunkWriter& writer) {
  using Whitespace = PatchOptions::Whitespace;
  git::StartLibgit2();
  git_diff_options settings;
  git_diff_options_init(&settings, GIT_DIFF_OPTIONS_VERSION);
  settings.flags = GIT_DIFF_FORCE_TEXT | GIT_DIFF_INDENT_HEURISTIC;
  settings.flags |=
      options.whitespace == Whitespace::kIgnored ? std::uint32_t{GIT_DIFF_IGNORE_WHITESPACE} : 0;
  settings.flags |= options.whitespace == Whitespace::kAmountIgnored
                        ? std::uint32_t{GIT_DIFF_IGNORE_WHITESPACE_CHANGE}
                        : 0;
  if (git_diff_buffers(before.data(), before.size(), nullptr, after.data(), after.size(), nullptr,
                       &settings, nullptr, nullptr, HunkWriter::OnHunk, HunkWriter::OnLine,
                       &writer) != 0) {
    return Error(Code::kInternal, "compare two files: " + git::Libgit2Message());
  }
  return Ok();
}

// A file that is all new or all gone needs no comparison.
Patch WholeFile(std::string_view content, char mark, bool with_text) {
  const bool ends_line = content.ends_with('\n');
  const std::uint64_t lines =
      static_cast<std::uint64_t>(std::ranges::count(content, '\n')) + (ends_line ? 0 : 1);
  Patch patch{.added = mark == '+' ? lines : 0, .removed = mark == '+' ? 0 : lines};
  if (with_text) {
    const std::string range = lines == 1 ? "1" : fmt::format("1,{}", lines);
    patch.text = mark == '+' ? fmt::format("@@ -0,0 +{} @@\n", range)
                             : fmt::format("@@ -{} +0,0 @@\n", range);
    while (!content.empty()) {
      patch.text.append(1, mark).append(TakeLine(content)).append("\n");
    }
    patch.text += ends_line ? "" : "\\ No newline at end of file\n";
  }
  return patch;
}

std::uint64_t CountLines(std::string_view one, std::string_view other) {
  return static_cast<std::uint64_t>(std::ranges::count(one, '\n') +
                                    std::ranges::count(other, '\n'));
}

// libgit2 can be neither paused nor cancelled, so a process does what may take more than some milliseconds. Equal lines at
// both ends cost little time.
bool IsCostly(std::string_view one, std::string_view other) {
  constexpr std::uint64_t kLinesMax = 100'000;
  constexpr std::uint64_t kComparedLinesMax = 10'000;
  if (const std::uint64_t lines = CountLines(one, other);
      lines <= kComparedLinesMax || lines > kLinesMax) {
    return lines > kLinesMax;
  }
  const auto head = static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin());
  one.remove_prefix(head);
  other.remove_prefix(head);
  const auto tail = static_cast<std::size_t>(
      std::mismatch(one.rbegin(), one.rend(), other.rbegin(), other.rend()).first - one.rbegin());
  one.remove_suffix(tail);
  other.remove_suffix(tail);
  return CountLines(one, other) > kComparedLinesMax;
}

// The words of a file that is all new or all gone: each line is one run, without the white space at the ends of the text.
Patch WordsOfWholeFile(const Patch& lines) {
  std::string_view rest = lines.text;
  Patch words{.text = std::string(TakeLine(rest)) + "\n"};
  const char mark = lines.added > 0 ? '+' : '-';
  std::string text;
  while (!rest.empty()) {
    const std::string_view line = TakeLine(rest);
    text.append(line.starts_with(mark) ? line.substr(1) : "")
        .append(line.starts_with(mark) ? "\n" : "");
  }
  const auto write = [&words, mark](std::string_view part, char prefix) {
    while (!part.empty()) {
      const bool ends_line = part.contains('\n');
      if (const std::string_view run = TakeLine(part); !run.empty()) {
        words.text.append(1, prefix).append(run).append("\n");
        (mark == '+' ? words.added : words.removed) += prefix == mark ? 1 : 0;
      }
      words.text += ends_line ? "~\n" : "";
    }
  };
  const std::string_view all = text;
  const std::size_t begin =
      mark == '-' ? 0 : std::min(all.find_first_not_of(" \t\r\n"), all.size());
  const std::size_t end =
      mark == '-' ? all.size() : std::max(begin, all.find_last_not_of(" \t\r\n") + 1);
  write(all.substr(0, begin), ' ');
  write(all.substr(begin, end - begin), mark);
  write(all.substr(end), ' ');
  return words;
}

// The arguments of `command` name the two versions.
Result<Patch> AskGitForPatch(Repo& repo, GitCommand command, const PatchOptions& options) {
  using Whitespace = PatchOptions::Whitespace;
  std::vector<std::string>& arguments = command.arguments;
  if (options.whitespace != Whitespace::kCounts) {
    arguments.emplace(arguments.begin(), options.whitespace == Whitespace::kIgnored
                                             ? "--ignore-all-space"
                                             : "--ignore-space-change");
  }
  arguments.insert(arguments.begin(),
                   {"diff", "--text", "--no-ext-diff", "--no-textconv",
                    options.words ? "--word-diff=porcelain" : "--word-diff=none"});
  Patch patch;
  bool in_hunks = false;
  const Status ran = repo.RunGit(
      command, RecordSplitter('\n', [&](std::string_view line) -> Status {
        in_hunks = in_hunks || line.starts_with("@@");
        patch.added += in_hunks && line.starts_with('+') ? 1 : 0;
        patch.removed += in_hunks && line.starts_with('-') ? 1 : 0;
        if (in_hunks && options.with_text && patch.text.size() <= options.text_bytes_max) {
          patch.text.append(line.substr(0, options.text_bytes_max - patch.text.size()))
              .append("\n");
        }
        return Ok();
      }));
  // With --no-index the process fails without a message if the files differ.
  const std::string* const refusal = ran ? nullptr : GitRefusalOf(ran.error());
  QUORATE_TRY(!command.file.empty() && refusal != nullptr && refusal->empty() ? Ok() : ran);
  patch.memory = QUORATE_TRY(
      repo.Charge(patch.text.size()));  // So far the charge of the process has covered it.
  return patch;
}

// "Subproject commit ID" differs in its last word.
Patch WordsOfSubmodule(const Change& change) {
  return {.text = fmt::format("@@ -1 +1 @@\n Subproject commit \n-{}\n+{}\n~\n",
                              change.before.id.ToHex(), change.after.id.ToHex()),
          .added = 1,
          .removed = 1};
}

}  // namespace

Result<Patch> MakePatch(Repo& repo, Attributes& attributes, const Change& change,
                        const PatchOptions& options) {
  if (change.before.id == change.after.id) {
    return Patch();
  }
  Side before = QUORATE_TRY(DescribeSide(repo, attributes, change.before));
  Side after = QUORATE_TRY(DescribeSide(repo, attributes, change.after));
  const std::uint64_t bytes =
      (before.size + after.size) / 2 * 3;  // With a base of a delta, or the text.
  MemoryCharge paid;
  if (!before.binary && !after.binary) {
    paid = QUORATE_TRY(repo.Charge(bytes));
    QUORATE_TRY(LoadSide(repo, change.before.id, paid, before));
    QUORATE_TRY(before.binary ? Ok() : LoadSide(repo, change.after.id, paid, after));
  }
  if (before.binary || after.binary) {
    return Patch{.binary = true,
                 .text = fmt::format("Binary files {} and {} differ\n",
                                     LabelOf("a/", change.before), LabelOf("b/", change.after)),
                 .too_large = std::max(before.size, after.size) > kTextBytesMax};
  }
  const std::string& driver = before.driver.empty() ? after.driver : before.driver;
  const auto ask_git = [&] {
    const std::uint64_t lines = CountLines(before.blob.content, after.blob.content);
    before.blob = after.blob = {};  // A request that waits holds nothing.
    paid = nullptr;
    return AskGitForPatch(repo,
                          {.arguments = {change.before.id.ToHex(), change.after.id.ToHex()},
                           .attributes = driver.empty() ? "" : "* diff=" + driver + "\n",
                           .memory_bytes = bytes + lines * kGitBytesPerLine},
                          options);
  };
  const bool has_both = !before.blob.content.empty() && !after.blob.content.empty();
  if (options.words && has_both) {
    return change.after.mode == git::kSubmoduleMode ? WordsOfSubmodule(change) : ask_git();
  }
  if (before.blob.content.empty() != after.blob.content.empty()) {
    Patch whole = before.blob.content.empty()
                      ? WholeFile(after.blob.content, '+', options.with_text)
                      : WholeFile(before.blob.content, '-', options.with_text);
    if (options.words && !whole.text.empty()) {
      whole = WordsOfWholeFile(whole);
    }
    whole.memory = paid;
    return whole;
  }
  if (IsCostly(before.blob.content, after.blob.content)) {
    return ask_git();
  }
  const FunctionRule rule = FindFunctionRule(driver);
  HunkWriter writer{
      .functions = {before.blob.content, rule != nullptr ? rule : FindFunctionRule("")},
      .with_text = options.with_text};
  QUORATE_TRY(CompareLines(before.blob.content, after.blob.content, options, writer));
  QUORATE_TRY(repo.host().Pace());
  if (rule == nullptr && writer.is_within && options.with_text) {
    return ask_git();
  }
  writer.patch.memory = paid;
  return std::move(writer.patch);
}

Result<Patch> CompareTexts(Repo& repo, std::string_view before, std::string_view after,
                           const PatchOptions& options) {
  if (before.empty() != after.empty()) {
    return before.empty() ? WholeFile(after, '+', options.with_text)
                          : WholeFile(before, '-', options.with_text);
  }
  if (IsCostly(before, after)) {
    return AskGitForPatch(repo,
                          {.arguments = {"--no-index", "--", "-"},
                           .input = std::string(before),
                           .memory_bytes = before.size() + after.size() +
                                           CountLines(before, after) * kGitBytesPerLine,
                           .file = after},
                          options);
  }
  HunkWriter writer{.functions = {before, FindFunctionRule("")}, .with_text = options.with_text};
  QUORATE_TRY(CompareLines(before, after, options, writer));
  QUORATE_TRY(repo.host().Pace());
  return std::move(writer.patch);
}

std::vector<Change> SplitTypeChange(const Change& change) {
  if (change.kind != Change::Kind::kTypeChanged) {
    return {change};
  }
  const FileVersion none{.path = change.after.path, .id = ObjectId::Zero(change.after.id.format())};
  return {{Change::Kind::kDeleted, change.before, none},
          {Change::Kind::kAdded, none, change.after}};
}

}  // namespace quorate::query
