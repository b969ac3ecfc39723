#include "query/write/plain_diff.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "git/object/parsed_object.h"
#include "query/files/tree.h"
#include "query/write/file_actions.h"
#include "query/write/tree_editor.h"

namespace quorate::query {
namespace {

struct DiffedFile {
  std::string path;
  bool is_new = false;
  bool is_deleted = false;
  std::optional<std::uint32_t> mode{};
};

std::optional<std::uint32_t> RegularModeOf(std::string_view text) {
  return text == "100644"   ? std::optional(kPlainFileMode)
         : text == "100755" ? std::optional(kExecutableFileMode)
                            : std::nullopt;
}

// Git quotes other paths, ends them with a tab, or may take them for a spelling of ".git".
bool IsPlainDiffPath(std::string_view path) {
  const Result<std::string> clean = CheckFilePath(path);
  return clean && *clean == path && std::ranges::all_of(path, [](char c) {
           return c > ' ' && c < '~' && c != '"' && c != '\\' && c != ':';
         });
}

// Removes the lines before the first hunk from `diff`.
std::optional<DiffedFile> TakeDiffHeader(std::string_view& diff) {
  std::string_view names = TakeLine(diff);
  if (!git::TakePrefix(names, "diff --git a/")) {
    return std::nullopt;
  }
  DiffedFile file{.path = std::string(TakeLine(names, ' '))};
  file.is_new = git::TakePrefix(diff, "new file mode ");
  file.is_deleted = !file.is_new && git::TakePrefix(diff, "deleted file mode ");
  const bool has_mode_line = file.is_new || file.is_deleted;
  std::string_view mode = has_mode_line ? TakeLine(diff) : "";
  if (git::TakePrefix(diff, "index ")) {
    std::string_view rest = TakeLine(diff);
    TakeLine(rest, ' ');
    if (has_mode_line && !rest.empty()) {
      return std::nullopt;
    }
    mode = has_mode_line ? mode : rest;
  }
  file.mode = RegularModeOf(mode);
  const std::string sides =
      fmt::format("--- {}\n+++ {}\n", file.is_new ? "/dev/null" : "a/" + file.path,
                  file.is_deleted ? "/dev/null" : "b/" + file.path);
  const bool is_plain = names == "b/" + file.path && IsPlainDiffPath(file.path) &&
                        (file.mode || (mode.empty() && !has_mode_line)) &&
                        git::TakePrefix(diff, sides);
  return is_plain ? std::optional(std::move(file)) : std::nullopt;
}

struct HunkRange {
  std::uint64_t lines_before = 0;
  std::uint64_t count = 0;
};

// Parses "FIRST,COUNT" or "FIRST". With lines of context, only the range of an empty file is empty.
std::optional<HunkRange> ParseHunkRange(std::string_view text) {
  const bool has_count = text.contains(',');
  const std::optional<std::uint64_t> first = ParseNumber<std::uint64_t>(TakeLine(text, ','));
  const std::optional<std::uint64_t> count = has_count ? ParseNumber<std::uint64_t>(text) : 1;
  if (!first || !count || (*first == 0) != (*count == 0)) {
    return std::nullopt;
  }
  return HunkRange{.lines_before = std::max<std::uint64_t>(*first, 1) - 1, .count = *count};
}

// Applies the hunks of one file. Each function returns false if the diff is not plain, or does not fit.
class HunkApplier {
 public:
  HunkApplier(std::string_view content, std::string_view& diff) : unread_(content), diff_(diff) {}

  std::optional<std::string> Run() {
    do {
      if (!ApplyHunk()) {
        return std::nullopt;
      }
    } while (diff_.starts_with("@@ -"));
    return Append(unread_) ? std::optional(std::move(result_)) : std::nullopt;
  }

 private:
  static std::string_view TakeWholeLine(std::string_view& text) {
    const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    return line;
  }

  bool ApplyHunk() {
    std::string_view header = TakeLine(diff_);
    if (!git::TakePrefix(header, "@@ -")) {
      return false;
    }
    const std::optional<HunkRange> before = ParseHunkRange(TakeLine(header, ' '));
    const std::optional<HunkRange> after =
        git::TakePrefix(header, "+") ? ParseHunkRange(TakeLine(header, ' ')) : std::nullopt;
    return before && after && header.starts_with("@@") && CopyUntil(before->lines_before) &&
           written_ == after->lines_before && ApplyLines(before->count, after->count);
  }

  bool CopyUntil(std::uint64_t lines) {
    for (; read_ < lines && !unread_.empty(); ++read_, ++written_) {
      if (!Append(TakeWholeLine(unread_))) {
        return false;
      }
    }
    return read_ == lines;
  }

  bool ApplyLines(std::uint64_t old_count, std::uint64_t new_count) {
    const std::uint64_t first_read = read_;
    const std::uint64_t first_written = written_;
    bool has_change = false;
    char mark = ' ';
    while (read_ - first_read < old_count || written_ - first_written < new_count) {
      mark = diff_.empty() ? '\0' : diff_.front();
      has_change = has_change || mark != ' ';
      if (!ApplyLine(mark)) {
        return false;
      }
    }
    // Git puts a hunk that ends without context at the end of the file.
    return has_change && read_ - first_read == old_count && written_ - first_written == new_count &&
           (mark == ' ' || unread_.empty());
  }

  bool ApplyLine(char mark) {
    std::string_view line = TakeWholeLine(diff_);
    if ((mark != ' ' && mark != '-' && mark != '+') || !line.ends_with('\n')) {
      return false;
    }
    line.remove_prefix(1);
    line.remove_suffix(git::TakePrefix(diff_, "\\ No newline at end of file\n") ? 1 : 0);
    read_ += mark == '+' ? 0 : 1;
    written_ += mark == '-' ? 0 : 1;
    return !line.empty() && (mark == '+' || TakeWholeLine(unread_) == line) &&
           (mark == '-' || Append(line));
  }

  // Nothing may follow a line without its end.
  bool Append(std::string_view lines) {
    const bool may_follow = lines.empty() || result_.empty() || result_.ends_with('\n');
    result_ += lines;
    return may_follow;
  }

  std::string_view unread_;
  std::string_view& diff_;
  std::string result_;
  std::uint64_t read_ = 0;  // Both count lines.
  std::uint64_t written_ = 0;
};

// Returns false if the diff is not plain, or does not fit.
Result<bool> ApplyHunksOfFile(Repo& repo, TreeEditor& editor, const DiffedFile& file,
                              std::string_view& diff) {
  constexpr std::uint64_t kFileBytesMax = 8 << 20;
  const std::optional<Entry> old = QUORATE_TRY(editor.Find(file.path));
  if (old.has_value() == file.is_new) {
    return false;
  }
  const std::uint32_t mode = old ? old->mode : *file.mode;
  if ((mode != kPlainFileMode && mode != kExecutableFileMode) || mode != file.mode.value_or(mode)) {
    return false;
  }
  const std::uint64_t size = old ? QUORATE_TRY(repo.ReadInfo(old->id)).size : 0;
  if (size > kFileBytesMax) {
    return false;
  }
  const MemoryCharge paid = QUORATE_TRY(repo.Charge(3 * size));
  const objects::SharedObject blob =
      old ? QUORATE_TRY(repo.Read(old->id, ObjectType::kBlob, paid)) : objects::SharedObject();
  std::optional<std::string> content = HunkApplier(blob.content, diff).Run();
  if (!content || (file.is_deleted && !content->empty())) {
    return false;
  }
  const Status edited =
      file.is_deleted
          ? editor.Remove(file.path)
          : editor.Set({file.path, mode,
                        QUORATE_TRY(repo.objects().Write(ObjectType::kBlob, *std::move(content)))});
  return edited || edited.error().code() == Code::kAlreadyExists ? Result<bool>(edited.has_value())
                                                                 : edited.error();
}

}  // namespace

Result<std::optional<ObjectId>> ApplyPlainDiff(Repo& repo, const ObjectId& tree,
                                               std::string_view diff) {
  constexpr std::size_t kFilesMax = 1000;
  TreeEditor editor(repo, tree);
  std::set<std::string> paths;
  do {
    QUORATE_TRY(repo.host().Pace());
    const std::optional<DiffedFile> file = TakeDiffHeader(diff);
    if (!file || !paths.insert(file->path).second || paths.size() > kFilesMax ||
        !QUORATE_TRY(ApplyHunksOfFile(repo, editor, *file, diff))) {
      return std::optional<ObjectId>();
    }
  } while (!diff.empty());
  return std::optional(QUORATE_TRY(editor.Finish()));
}

}  // namespace quorate::query
