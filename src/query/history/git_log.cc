#include "query/history/git_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "query/common/listing.h"
#include "query/files/attributes.h"
#include "query/history/mailmap.h"

namespace quorate::query {
namespace {

std::vector<std::string> LogArguments(const WalkOptions& options) {
  std::vector<std::string> arguments = {"log", "--format=%H",
                                        options.maps_authors ? "--mailmap" : "--no-mailmap"};
  const auto add = [&arguments](bool wanted, std::string argument) {
    if (wanted) {
      arguments.push_back(std::move(argument));
    }
  };
  // With --follow, Git would skip commits before it knows whether they count.
  const std::uint64_t skipped_here = options.follows_renames ? options.skip : 0;
  add(options.order == WalkOptions::Order::kTopological, "--topo-order");
  add(options.order == WalkOptions::Order::kDate, "--date-order");
  add(options.first_parent, "--first-parent");
  add(options.parents_max.has_value(),
      fmt::format("--max-parents={}", options.parents_max.value_or(0)));
  add(options.since.has_value(), fmt::format("--max-age={}", options.since.value_or(0)));
  add(options.until.has_value(), fmt::format("--min-age={}", options.until.value_or(0)));
  add(options.skip > skipped_here, fmt::format("--skip={}", options.skip));
  add(options.count_max.has_value(),
      fmt::format("--max-count={}",
                  std::min<std::uint64_t>(options.count_max.value_or(0) + skipped_here,
                                          std::numeric_limits<int>::max())));
  add(options.only_tips, "--no-walk");
  add(options.reverse, "--reverse");
  add(options.author.has_value(), "--author=" + options.author.value_or(""));
  for (const std::string& pattern : options.messages) {
    add(true, "--grep=" + pattern);
  }
  add(options.ignore_case, "--regexp-ignore-case");
  add(options.follows_renames, "--follow");
  add(options.with_totals, "--shortstat");
  add(options.with_path, "--name-status");
  add(options.with_path, "-z");
  add(true, "--stdin");
  return options.paths.Around(std::move(arguments));
}

// " 2 files changed, 1 insertion(+), 3 deletions(-)"
ChangeTotals ParseTotals(std::string_view line) {
  ChangeTotals totals;
  while (!line.empty()) {
    const std::string_view part = TakeLine(line, ',');
    std::uint64_t& number = part.ends_with("(+)")   ? totals.added
                            : part.ends_with("(-)") ? totals.removed
                                                    : totals.files;
    std::from_chars(part.data() + std::min<std::size_t>(part.size(), 1), part.data() + part.size(),
                    number);
  }
  return totals;
}

// Reads the records of --name-status: a letter, and then a path, or the old and the new one.
class FollowedPath {
 public:
  explicit FollowedPath(std::string path) : path_(std::move(path)) {}

  const std::string& path() const { return path_; }
  bool expects_path() const { return paths_left_ > 0; }

  void Take(std::string_view record) {
    if (paths_left_ == 0) {
      paths_left_ = record.find_first_of("RC") != std::string_view::npos ? 2 : 1;
      former_ = path_;
    } else if (--paths_left_ == 1) {
      former_ = record;
    } else if (record == path_) {
      path_ = former_;
    }
  }

 private:
  std::string path_;
  std::string former_;
  int paths_left_ = 0;
};

}  // namespace

Status AskGitForLog(Repo& repo, const RevisionSet& set, const WalkOptions& options,
                    const Visit<Walked>& visit) {
  GitCommand command{.arguments = LogArguments(options), .input = set.ForGit()};
  QUORATE_TRY(options.maps_authors && options.author ? UseMailmap(repo, command) : Ok());
  QUORATE_TRY(options.with_totals ? UseAttributes(repo, command) : Ok());
  std::uint64_t to_skip = options.follows_renames ? options.skip : 0;
  std::optional<Walked> last;  // Its totals may follow.
  const auto pass_on = [&]() -> Status {
    if (!last) {
      return Ok();
    }
    return to_skip > 0 ? (--to_skip, Ok()) : visit(*last);
  };
  FollowedPath followed(options.with_path ? options.paths.patterns.front() : "");
  const Sink take = [&](std::string_view line) -> Status {
    const std::optional<ObjectId> id = ObjectId::FromHex(repo.format(), line);
    if (id && !followed.expects_path()) {
      QUORATE_TRY(pass_on());
      last = {.id = *id, .path = followed.path()};
    } else if (options.with_path) {
      followed.Take(line);
    } else if (last && line.starts_with(' ')) {
      last->totals = ParseTotals(line);
    }
    return Ok();
  };
  QUORATE_TRY(repo.RunGit(command, RecordSplitter(options.with_path ? '\0' : '\n', take)));
  return pass_on();
}

Result<std::string> AskGitForFormerPath(Repo& repo, const ObjectId& commit,
                                        const std::string& path) {
  const WalkOptions options{.paths = {.patterns = {path}, .literal = true},
                            .count_max = 1,
                            .follows_renames = true,
                            .with_path = true};
  FollowedPath followed(path);
  bool has_commit = false;
  const Sink take = [&](std::string_view record) {
    if (std::exchange(has_commit, true)) {
      followed.Take(record);
    }
    return Ok();
  };
  // Each later history of the file meets this commit again.
  return Memoize(repo, {"former path", commit.ToHex(), path}, [&]() -> Result<std::string> {
    QUORATE_TRY(repo.RunGit({.arguments = LogArguments(options), .input = commit.ToHex() + "\n"},
                            RecordSplitter('\0', take)));
    return followed.path();
  });
}

}  // namespace quorate::query
