#include "server/commands/archive_arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <vector>

#include "cli/common/answers.h"
#include "cli/common/terminal.h"
#include "cli/repo/storage_commands.h"
#include "env/posix/clock.h"

namespace quorate::server {
namespace {

Result<archive::Contents> ReadNeededContents(const archive::ArchiveFiles& files,
                                             const archive::Until& until,
                                             const ArchiveArguments& arguments) {
  if (arguments.skip_failing) {
    return archive::ReadContents(files, until, archive::Unlisted::kFindOrPresume);
  }
  return arguments.repository.empty()
             ? archive::ReadContents(files, until)
             : archive::ReadContentsWith(files, until, arguments.repository);
}

}  // namespace

Result<archive::Until> UntilOf(const ArchiveArguments& arguments) {
  archive::Until until{.now_unix_micros = NowInMicroseconds(),
                       .is_approximate = arguments.approximate};
  if (!arguments.until.empty()) {
    until.unix_micros = QUORATE_TRY(cli::LastMicrosecondOf(arguments.until));
  }
  if (arguments.lsn > 0) {
    until.lsn = Lsn{arguments.lsn};
  }
  return until;
}

archive::ArchivePlace WithPatience(archive::ArchivePlace place) {
  if (!archive::IsBucket(place.target)) {
    place.target = std::filesystem::absolute(place.target).lexically_normal().string();
  }
  place.bucket.timeout = archive::kLongTimeout;
  place.bucket.on_retry = [](const Error& error) {
    fmt::print(stderr, "trying again: {}\n", cli::EscapeControls(error.message()));
  };
  return place;
}

Result<archive::ArchiveFiles> OpenArchive(const ArchiveArguments& arguments,
                                          env::FileSystem& files) {
  const archive::ArchivePlace place = WithPatience(arguments.archive);
  archive::ArchiveFiles archived = QUORATE_TRY(archive::ArchiveFiles::Open(place, files));
  if (QUORATE_TRY(archived.ReadId()).empty()) {
    return Error(Code::kNotFound, fmt::format("{} has no archive", place.target));
  }
  return archived;
}

Result<archive::Contents> ChooseContents(const archive::ArchiveFiles& files,
                                         const archive::Until& until,
                                         const ArchiveArguments& arguments) {
  const std::string& only = arguments.repository;
  archive::Contents contents = QUORATE_TRY(ReadNeededContents(files, until, arguments));
  if (!only.empty()) {
    const archive::ArchivedRepository* const found =
        QUORATE_TRY(archive::FindByName(files, contents, only));
    if (found == nullptr) {
      return Error(Code::kNotFound, fmt::format("the archive has no repository {} at that time; "
                                                "`quorate backup list` shows what it has",
                                                only));
    }
    contents.repositories = std::vector{archive::ForRestoreAlone(contents, *found)};
    QUORATE_TRY(archive::CheckUntil(files, contents.repositories.front(), until));
  }
  const auto has_push = [&](const archive::ArchivedRepository& one) {
    const Status checked = archive::CheckUntil(files, one, until);
    return checked || checked.error().code() != Code::kInvalidArgument ||
           archive::IsBucketFailure(checked.error());
  };
  if (until.unix_micros < contents.server.time.earliest &&
      std::ranges::none_of(contents.repositories, has_push)) {
    return Error(Code::kInvalidArgument, "the archive has no push of that time or before");
  }
  return contents;
}

Result<std::string> MakeScratch(const ArchiveArguments& arguments) {
  using std::filesystem::path;
  const path parent =
      arguments.data.empty() ? std::filesystem::temp_directory_path() : path(arguments.data);
  std::string scratch = parent / "quorate-verify.XXXXXX";
  if (::mkdtemp(scratch.data()) == nullptr) {
    return Error(Code::kInvalidArgument,
                 fmt::format("no directory can be made in {}", parent.string()));
  }
  return scratch;
}

std::int64_t NowInMicroseconds() {
  return env::PosixClock().WallUnix().count();
}

std::string MomentText(std::int64_t unix_micros) {
  return cli::TimeText(unix_micros / 1'000'000);
}

}  // namespace quorate::server
