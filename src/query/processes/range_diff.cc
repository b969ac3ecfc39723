#include "query/processes/range_diff.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "query/files/attributes.h"
#include "query/history/mailmap.h"
#include "query/history/revision.h"

namespace quorate::query {
namespace {

Result<std::string> PinnedCommit(Repo& repo, std::string_view name) {
  return QUORATE_TRY(Require(repo, name.empty() ? "HEAD" : name, ObjectType::kCommit)).ToHex();
}

// A..B, A...B, A^! or A^-N, with ids in place of names.
Result<std::string> PinnedRange(Repo& repo, std::string_view range) {
  if (const std::size_t dots = range.find(".."); dots != std::string_view::npos) {
    const std::string_view mark = range.substr(dots).starts_with("...") ? "..." : "..";
    std::string pinned = QUORATE_TRY(PinnedCommit(repo, range.substr(0, dots)));
    return pinned.append(mark) + QUORATE_TRY(PinnedCommit(repo, range.substr(dots + mark.size())));
  }
  const std::size_t caret = std::min(range.rfind('^'), range.size());
  const std::string_view suffix = range.substr(caret);
  const bool names_parent = suffix.starts_with("^-") &&
                            suffix.find_first_not_of("0123456789", 2) == std::string_view::npos;
  if (suffix != "^!" && !names_parent) {
    return UnknownRevision(range);
  }
  return QUORATE_TRY(PinnedCommit(repo, range.substr(0, caret))).append(suffix);
}

std::string_view TakeColumn(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
  return TakeLine(line, ' ');
}

// "1:  ID ! 1:  ID TITLE". The numbers of a long series are padded on the left.
std::optional<CommitPair> ParseCommitPair(std::string_view line, std::size_t id_size) {
  std::array<std::string_view, 5> columns;
  for (std::string_view& column : columns) {
    column = TakeColumn(line);
  }
  const auto is_side = [id_size](std::string_view number, std::string_view id) {
    return number.ends_with(':') && number.find_first_not_of("-0123456789") == number.size() - 1 &&
           id.size() == id_size;
  };
  if (!is_side(columns[0], columns[1]) || columns[2].size() != 1 ||
      !is_side(columns[3], columns[4])) {
    return std::nullopt;
  }
  return CommitPair{.before = std::string(columns[1]),
                    .relation = columns[2].front(),
                    .after = std::string(columns[4]),
                    .title = std::string(line)};
}

}  // namespace

Status WriteRangeDiff(Repo& repo, const std::vector<std::string>& arguments, const Sink& sink) {
  // Git 2.39 ignores --abbrev here.
  GitCommand command{.arguments = {"-c", "core.abbrev=no", "range-diff", "--no-color"}};
  for (const std::string& argument : arguments) {
    command.arguments.push_back(QUORATE_TRY(arguments.size() < 3 ? PinnedRange(repo, argument)
                                                                 : PinnedCommit(repo, argument)));
  }
  QUORATE_TRY(UseAttributes(repo, command));
  QUORATE_TRY(UseMailmap(repo, command));
  return repo.RunGit(command, sink);
}

Status VisitRangeDiff(Repo& repo, const std::vector<std::string>& arguments,
                      const Visit<CommitPair>& visit, const Sink& diff_line) {
  constexpr std::string_view kIndentation = "    ";
  const auto on_line = [&](std::string_view line) -> Status {
    if (line.starts_with(kIndentation)) {
      return diff_line(line.substr(kIndentation.size()));
    }
    const std::optional<CommitPair> pair = ParseCommitPair(line, 2 * git::RawSize(repo.format()));
    return pair ? visit(*pair) : Error(Code::kInternal, "git range-diff wrote an unknown line");
  };
  return WriteRangeDiff(repo, arguments, RecordSplitter('\n', on_line));
}

}  // namespace quorate::query
