#include "server/restore_commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "archive/restore.h"
#include "cli/answers.h"
#include "cli/storage_commands.h"
#include "cli/terminal.h"
#include "cluster/disk/data_directory.h"
#include "hooks/webhook_state.h"
#include "server/local_node.h"

namespace quorate::server {
namespace {

using std::filesystem::path;

std::int64_t Now() {
  return env::PosixClock().WallUnix() / std::chrono::seconds(1);
}

Result<archive::Until> UntilOf(const RestoreArguments& arguments) {
  archive::Until until;
  if (!arguments.until.empty()) {
    until.unix_micros = QUORATE_TRY(cli::LastMicrosecondOf(arguments.until));
  }
  if (arguments.lsn > 0) {
    until.lsn = Lsn{arguments.lsn};
  }
  return until;
}

// Opens the archive, which must be one.
Result<archive::ArchiveFiles> OpenArchive(const RestoreArguments& arguments,
                                          env::FileSystem& files) {
  archive::ArchivePlace place = arguments.archive;
  if (!archive::IsBucket(place.target)) {
    place.target = std::filesystem::absolute(place.target).lexically_normal().string();
  }
  archive::ArchiveFiles archived = QUORATE_TRY(archive::ArchiveFiles::Open(place, files));
  const std::string id = QUORATE_TRY(archived.ReadId());
  if (id.empty()) {
    return Error(Code::kNotFound, fmt::format("{} has no archive", place.target));
  }
  return archived;
}

Result<std::shared_ptr<cluster::Repository>> Create(cluster::Node& node,
                                                    const archive::ArchivedRepository& archived) {
  std::promise<Result<std::shared_ptr<cluster::Repository>>> made;
  node.CreateRepository(
      {.name = archived.name, .format = archived.format, .default_branch = archived.default_branch},
      [&made](auto created) { made.set_value(std::move(created)); });
  return made.get_future().get();
}

// Prints a line for each repository. Returns how many are damaged.
Result<std::size_t> RestoreAll(const archive::ArchiveFiles& archived_files,
                               const archive::Until& until, const std::string& only,
                               cluster::Node& node) {
  auto repositories = QUORATE_TRY(archive::ListRepositories(archived_files, until));
  if (!only.empty()) {
    std::erase_if(repositories, [&only](const auto& one) { return one.name != only; });
    if (repositories.empty()) {
      return Error(Code::kNotFound,
                   fmt::format("the archive has no repository {} at that time", only));
    }
    QUORATE_TRY(archive::CheckUntil(archived_files, repositories.front(), until));
  }
  const bool shows_steps = ::isatty(STDERR_FILENO) == 1;
  std::size_t damaged = 0;
  std::size_t changes = 0;
  std::int64_t newest = 0;
  for (const archive::ArchivedRepository& archived : repositories) {
    const auto repository = QUORATE_TRY(Create(node, archived));
    const auto skip = [&](Lsn upto) {
      return hooks::SkipChanges(node.access(), *repository, upto);
    };
    const archive::Restored restored = archive::RestoreRepository(
        archived_files, archived, until, *repository, skip, [shows_steps](std::string_view step) {
          if (shows_steps) {
            fmt::print(stderr, "{}", step);
          }
        });
    changes += restored.changes;
    newest = std::max(newest, restored.unix_micros);
    if (!restored.end) {
      ++damaged;
      cli::Print("{}: DAMAGED after {} pushes: {}\n", archived.name, restored.changes,
                 restored.end.error().message());
    }
  }
  QUORATE_TRY(archive::RestoreAccess(archived_files, until, node, (Now() + 1) * 1'000'000));
  if (until.unix_micros != archive::Until().unix_micros && changes == 0) {
    return Error(Code::kInvalidArgument, "the archive has no push of that time or before");
  }
  cli::Print("{} repositories with {} changes; the last one is of {} UTC\n", repositories.size(),
             changes, cli::TimeText(newest / 1'000'000));
  return damaged;
}

// As a shell takes it for one word.
std::string ShellWord(const std::string& text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+:@%";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string::npos) {
    return text;
  }
  std::string word = "'";
  for (const char c : text) {
    word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  }
  return word + "'";
}

Status FailIfDamaged(std::size_t damaged) {
  return damaged == 0 ? Ok()
                      : Status(Error(Code::kCorruption,
                                     fmt::format("the archive of {} repositories is damaged; what "
                                                 "precedes the damage is there",
                                                 damaged)));
}

}  // namespace

Status Restore(const RestoreArguments& arguments) {
  env::PosixFileSystem files;
  const archive::Until until = QUORATE_TRY(UntilOf(arguments));
  const archive::ArchiveFiles archived_files = QUORATE_TRY(OpenArchive(arguments, files));
  if (std::filesystem::exists(arguments.data) && !std::filesystem::is_empty(arguments.data)) {
    return Error(Code::kAlreadyExists,
                 fmt::format("{} is not empty; restore into a new directory", arguments.data));
  }
  const auto run = [&]() -> Result<std::size_t> {
    const std::unique_ptr<LocalNode> local = QUORATE_TRY(LocalNode::Open(arguments.data));
    return RestoreAll(archived_files, until, arguments.repository, local->node());
  };
  const Result<std::size_t> damaged = run();
  if (!damaged) {
    QUORATE_TRY(files.RemoveAll(
        arguments.data));  // It was empty before, and can be used for the next attempt.
    return damaged.error();
  }
  QUORATE_TRY(cluster::DataDirectory::MarkRestored(arguments.data, files));
  cli::Print("start it with: quorate serve --data {}\n", ShellWord(arguments.data));
  return FailIfDamaged(*damaged);
}

Status BackupVerify(const RestoreArguments& arguments) {
  env::PosixFileSystem files;
  const archive::Until until = QUORATE_TRY(UntilOf(arguments));
  const archive::ArchiveFiles archived_files = QUORATE_TRY(OpenArchive(arguments, files));
  const path parent =
      arguments.data.empty() ? std::filesystem::temp_directory_path() : path(arguments.data);
  std::string scratch = parent / "quorate-verify.XXXXXX";
  if (::mkdtemp(scratch.data()) == nullptr) {
    return Error(Code::kInvalidArgument,
                 fmt::format("no directory can be made in {}", parent.string()));
  }
  const auto run = [&]() -> Result<std::size_t> {
    const std::unique_ptr<LocalNode> local = QUORATE_TRY(LocalNode::Open(scratch));
    return RestoreAll(archived_files, until, "", local->node());
  };
  const Result<std::size_t> damaged = run();
  QUORATE_TRY(files.RemoveAll(scratch));
  if (!damaged) {
    return damaged.error();
  }
  QUORATE_TRY(FailIfDamaged(*damaged));
  cli::Print("everything in {} can be restored\n", arguments.archive.target);
  return Ok();
}

Status BackupList(const RestoreArguments& arguments) {
  env::PosixFileSystem files;
  const archive::Until until = QUORATE_TRY(UntilOf(arguments));
  const archive::ArchiveFiles archived_files = QUORATE_TRY(OpenArchive(arguments, files));
  for (const auto& repository : QUORATE_TRY(archive::ListRepositories(archived_files, until))) {
    cli::Print("{}\n", repository.name);
  }
  return Ok();
}

}  // namespace quorate::server
