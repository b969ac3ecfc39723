#include "query/processes/git_tools.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/digest.h"
#include "git/command.h"
#include "git/object/parsed_object.h"
#include "query/files/attributes.h"
#include "query/files/patch.h"
#include "query/files/tree.h"
#include "query/history/mailmap.h"
#include "query/history/revision.h"
#include "query/history/walk.h"

namespace quorate::query {
namespace {

Result<GitCommand> DiffCommand(Repo& repo, std::vector<std::string> arguments) {
  GitCommand command{.arguments = std::move(arguments)};
  command.arguments.insert(command.arguments.begin(),
                           {"-c", fmt::format("core.bigFileThreshold={}", kTextBytesMax)});
  QUORATE_TRY(UseAttributes(repo, command));
  return command;
}

// The same object by an id. The path stays, because a diff of blobs shows it.
Result<std::string> Pinned(Repo& repo, std::string_view revision) {
  const std::size_t colon = std::min(revision.find(':'), revision.size());
  const std::optional<ObjectId> id = QUORATE_TRY(Resolve(repo, revision.substr(0, colon)));
  if (!id) {
    return UnknownRevision(revision);
  }
  return id->ToHex().append(revision.substr(colon));
}

Result<GitCommand> DiffOf(Repo& repo, std::string_view before, std::string_view after,
                          int context) {
  const std::string left = QUORATE_TRY(Pinned(repo, before));
  const std::string right = QUORATE_TRY(Pinned(repo, after));
  return DiffCommand(
      repo, {"diff", "--full-index", fmt::format("--unified={}", context), left, right, "--"});
}

void AppendTips(const RevisionSet& set, GitCommand& command) {
  const std::string lines = set.ForGit();
  for (std::string_view rest = lines; !rest.empty();) {
    command.arguments.emplace_back(TakeLine(rest));
  }
}

}  // namespace

Status CheckFitsIndex(Repo& repo, const ObjectId& id, const Visit<Entry>& visit) {
  constexpr std::size_t kEntriesMax = 2'000'000;
  constexpr std::size_t kPathBytesMax = 256 << 20;
  const ObjectId tree = QUORATE_TRY(repo.Peel(id, ObjectType::kTree)).value_or(repo.empty_tree());
  std::size_t entries = 0;
  std::size_t bytes = 0;
  return WalkTree(repo, tree, "", [&](const Entry& entry) -> Result<bool> {
    bytes += entry.path.size();
    if (++entries > kEntriesMax || bytes > kPathBytesMax) {
      return Error(Code::kResourceExhausted,
                   "the request needs a commit with at most 2,000,000 paths of 256 MiB together");
    }
    QUORATE_TRY(visit ? visit(entry) : Ok());
    return true;
  });
}

Result<RevisionSet> FindBlameStart(Repo& repo, const RevisionSet& set, const std::string& path) {
  RevisionSet start = set;
  if (set.tips.size() != 1 || set.tips.front().excluded || CleanPath(path) != path) {
    return start;
  }
  // Git's refusal of another path names the commit.
  const ObjectId tree =
      QUORATE_TRY(repo.Peel(set.tips.front().id, ObjectType::kTree)).value_or(repo.empty_tree());
  const std::optional<Entry> file = QUORATE_TRY(FindEntry(repo, tree, path));
  if (!file || file->is_folder() || file->mode == git::kSubmoduleMode) {
    return start;
  }
  const WalkOptions options{
      .first_parent = true, .paths = {.patterns = {path}, .literal = true}, .count_max = 1};
  QUORATE_TRY(WalkCommits(repo, set, options, [&start](const Walked& changed) {
    start.tips.front().id = changed.id;
    return Ok();
  }));
  return start;
}

Status Blame(Repo& repo, const RevisionSet& set, const BlameOptions& options, const Sink& sink) {
  GitCommand command{.arguments = {"blame", "--porcelain"}, .input = options.ignored.value_or("")};
  if (!options.lines.empty()) {
    command.arguments.push_back("-L" + options.lines);
  }
  if (options.ignored) {
    command.arguments.emplace_back("--ignore-revs-file=/dev/stdin");
  }
  AppendTips(QUORATE_TRY(FindBlameStart(repo, set, options.path)), command);
  command.arguments.insert(command.arguments.end(), {"--", options.path});
  QUORATE_TRY(UseMailmap(repo, command));
  command.memory_bytes = 24 << 20;  // For a file of some megabytes.
  return repo.RunGit(command, sink);
}

Status WriteArchive(Repo& repo, const ObjectId& id, const ArchiveOptions& options,
                    const Sink& sink) {
  static constexpr std::array<std::string_view, 4> kNames = {"tar", "tar.gz", "tar.bz2", "zip"};
  GitCommand command{
      .arguments = {"-c", "tar.tar.bz2.command=bzip2 -c", "-c", git::kFixedAbbreviation, "-c",
                    fmt::format("core.bigFileThreshold={}", kTextBytesMax), "archive",
                    fmt::format("--format={}", kNames.at(static_cast<std::size_t>(options.format))),
                    "--prefix=" + options.prefix, id.ToHex(), "--"},
      .is_download = true};
  if (options.with_attributes_of_head) {
    // There is no work tree, so only the file of the command counts.
    command.arguments.insert(command.arguments.end() - 2, "--worktree-attributes");
    QUORATE_TRY(UseAttributes(repo, command));
  }
  command.sees_tags = options.with_tags || command.attributes.contains("export-subst");
  if (!options.lfs_filter.empty()) {
    command.arguments.insert(
        command.arguments.begin(),
        {"-c", "filter.lfs.process=" + options.lfs_filter, "-c", "filter.lfs.required=true"});
    command.environment = options.filter_environment;
  }
  command.arguments.insert(command.arguments.end(), options.pathspecs.begin(),
                           options.pathspecs.end());
  return repo.RunGit(command, sink);
}

Status Grep(Repo& repo, const ObjectId& tree, std::string_view label, std::string_view pattern,
            const Sink& sink) {
  constexpr std::size_t kGroupBytesMax = 16 << 20;
  const std::string hex = tree.ToHex();
  const GitCommand command{.arguments = {"grep", "--ignore-case", "-I", "--line-number", "--null",
                                         "--context=2", "--perl-regexp", "-e", std::string(pattern),
                                         hex}};
  std::string group;
  bool matched = false;
  Status ran = repo.RunGit(command, RecordSplitter('\n', [&](std::string_view line) -> Status {
                             matched = true;
                             if (line != "--") {
                               const bool has_label = line.starts_with(hex);
                               group.append(has_label ? label : "")
                                   .append(line.substr(has_label ? hex.size() : 0))
                                   .append("\n");
                             }
                             return line == "--" || group.size() > kGroupBytesMax
                                        ? sink(std::exchange(group, {}))
                                        : Ok();
                           }));
  // Without a match the process fails and says nothing.
  if (!ran &&
      (matched || GitRefusalOf(ran.error()) == nullptr || !GitRefusalOf(ran.error())->empty())) {
    return ran;
  }
  return group.empty() ? Ok() : sink(group);
}

Status WriteDiff(Repo& repo, std::string_view before, std::string_view after, const Sink& sink) {
  GitCommand command = QUORATE_TRY(DiffOf(repo, before, after, 3));
  command.is_download = true;
  return repo.RunGit(command, sink);
}

Status WriteMailbox(Repo& repo, const RevisionSet& set, std::string_view signature,
                    const Sink& sink) {
  GitCommand command = QUORATE_TRY(
      DiffCommand(repo, {"format-patch", "--stdout", fmt::format("--signature={}", signature)}));
  AppendTips(set, command);
  command.arguments.emplace_back("--");
  command.is_download = true;
  return repo.RunGit(command, sink);
}

Result<std::string> FindPatchId(Repo& repo, std::string_view before, std::string_view after,
                                bool with_context) {
  GitCommand command = QUORATE_TRY(DiffOf(repo, before, after, with_context ? 3 : 0));
  command.then = {"patch-id", "--verbatim"};
  const std::string line = QUORATE_TRY(repo.AskGit(command));
  return line.substr(0, line.find(' '));
}

Result<std::string> HashWholeDiff(Repo& repo, std::string_view before, std::string_view after,
                                  bool with_context) {
  const GitCommand command = QUORATE_TRY(DiffOf(repo, before, after, with_context ? 3 : 0));
  Sha256Hasher hasher;
  std::string blobs;
  bool differs = false;
  // Each line of a file's content begins with a mark, so it never looks like a header.
  const Sink take = [&](std::string_view line) {
    differs = true;
    if (git::TakePrefix(line, "index ")) {  // "OLD..NEW MODE"
      blobs = TakeLine(line, ' ');
      std::erase(blobs, '.');
    } else if (line.starts_with("Binary files ")) {
      hasher.Update(blobs);
    } else if (!line.starts_with("@@ ")) {
      hasher.Update(line);
      hasher.Update("\n");
    }
    return Ok();
  };
  QUORATE_TRY(repo.RunGit(command, RecordSplitter('\n', take)));
  return differs ? hasher.Finish().ToHex() : std::string();
}

Result<std::uint64_t> MeasureObjects(Repo& repo, const RevisionSet& set) {
  const std::string line = QUORATE_TRY(repo.AskGit(
      {.arguments = {"rev-list", "--disk-usage", "--objects", "--stdin"}, .input = set.ForGit()}));
  std::uint64_t bytes = 0;
  std::from_chars(line.data(), line.data() + line.size(), bytes);
  return bytes;
}

}  // namespace quorate::query
