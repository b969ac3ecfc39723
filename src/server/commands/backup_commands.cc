#include "server/commands/backup_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <limits>
#include <string>
#include <vector>

#include "archive/contents/inventory.h"
#include "archive/write/expiry.h"
#include "cli/common/terminal.h"
#include "env/posix/clock.h"
#include "env/posix/file_system.h"
#include "server/config/config.h"
#include "server/data/restore_test_process.h"

namespace quorate::server {
namespace {

std::string DescribeLife(const archive::Inventory::Life& life) {
  std::string text = fmt::format("{}: from {}", life.name, MomentText(life.from));
  if (life.to) {
    text += fmt::format(", {} {}",
                        life.ended_with_timeline  ? "left behind with its timeline"
                        : life.renamed_to.empty() ? "deleted"
                                                  : "renamed to " + life.renamed_to,
                        MomentText(*life.to));
  }
  for (const auto& [recorded, position] : life.positions) {
    text += position.segment.timeline == 1
                ? "; "
                : fmt::format("; timeline {} from {} ", position.segment.timeline,
                              MomentText(recorded));
    text += fmt::format("up to entry {}", position.lsn().value);
    text += position.segment.written == 0
                ? ""
                : fmt::format(", archived {}", MomentText(position.segment.written * 1'000'000));
  }
  return text;
}

void PrintInventory(const archive::Inventory& inventory, bool in_full) {
  const auto print = [in_full](const std::string& line) {
    fmt::print(in_full ? stdout : stderr, "{}\n", cli::EscapeControls(line));
  };
  for (const archive::Inventory::Timeline& timeline : inventory.timelines) {
    print(fmt::format("timeline {}: {} to {} UTC", timeline.number, MomentText(timeline.from),
                      MomentText(timeline.to)));
  }
  for (const archive::Inventory::Life& life : inventory.repositories) {
    const bool has_timelines =
        !life.positions.empty() && life.positions.back().second.segment.timeline > 1;
    if (in_full || life.to || has_timelines) {
      print(DescribeLife(life));
    }
  }
  for (const Error& damage : inventory.damage) {
    print("DAMAGED: " + damage.message());
  }
  if (inventory.read_from) {
    print(fmt::format("--long also shows what was deleted before {}",
                      MomentText(*inventory.read_from)));
  }
}

// The disk may be that of a server, so it keeps the default reserve.
Result<archive::RestoreTestReport> TryInScratch(const ArchiveArguments& arguments,
                                                const archive::RestoreTestRequest& request) {
  const Config defaults;
  const std::string scratch = QUORATE_TRY(MakeScratch(arguments));
  Result<archive::RestoreTestReport> report = RestoreTestInChild(
      {.archive = arguments.archive,
       .directory = scratch + "/data",
       .reserve = {.bytes = static_cast<std::uint64_t>(defaults.free_disk_bytes),
                   .files = static_cast<std::uint64_t>(defaults.free_disk_files)}})(request);
  QUORATE_TRY(env::PosixFileSystem().RemoveAll(scratch));
  return report;
}

}  // namespace

Status BackupList(const ArchiveArguments& arguments) {
  constexpr std::size_t kRecentFiles = 1000;
  env::PosixFileSystem files;
  const archive::Until until = QUORATE_TRY(UntilOf(arguments));
  const archive::ArchiveFiles archived = QUORATE_TRY(OpenArchive(arguments, files));
  Status searched = Ok();
  if (!arguments.in_full) {
    Result<archive::Contents> contents = archive::ReadContents(archived, until);
    if (!contents) {  // A folder that cannot be read must not hide the others.
      searched = contents.error();
      contents =
          QUORATE_TRY(archive::ReadContents(archived, until, archive::Unlisted::kFindOrPresume));
    }
    for (const archive::ArchivedRepository& repository : contents->repositories) {
      cli::Print("{}\n", repository.name);
    }
    std::fflush(stdout);
  }
  const archive::Inventory inventory = QUORATE_TRY(archive::TakeInventory(
      archived, arguments.in_full ? std::numeric_limits<std::size_t>::max() : kRecentFiles,
      until.now_unix_micros));
  PrintInventory(inventory, arguments.in_full);
  QUORATE_TRY(searched);
  return inventory.damage.empty()
             ? Ok()
             : Status(Error(inventory.damage.front()).Wrap("the list may be incomplete"));
}

Status BackupExpire(const ArchiveArguments& arguments) {
  env::PosixFileSystem files;
  std::int64_t keep = QUORATE_TRY(archive::ParseKeep(arguments.keep)).count();
  archive::ArchiveFiles archived = QUORATE_TRY(OpenArchive(arguments, files));
  if (keep == 0) {
    const std::vector<archive::ManifestFileName> names =
        QUORATE_TRY(archive::ListManifestFiles(archived));
    keep = QUORATE_TRY(archive::LoadServerState(archived, names, archive::kLatest)).keep_seconds;
  }
  if (keep == 0) {
    cli::Print("nothing expires: the server has no [backup] keep, and --keep is not given\n");
    return Ok();
  }
  if (!QUORATE_TRY(archive::CanExpire(archived))) {
    cli::Print("nothing expires until `quorate cluster finalize` has raised the cluster version\n");
    return Ok();
  }
  std::optional<std::int64_t> since;
  std::size_t count = 0;
  std::uint64_t bytes = 0;
  const auto print = [&](const archive::ListedFile& file) {
    cli::Print("{}\n", file.name);
    ++count;
    bytes += file.bytes;
  };
  const archive::ExpiryWitnesses witnesses{
      .restore_test = [&arguments](const archive::RestoreTestRequest& request) {
        return TryInScratch(arguments, request);
      }};
  if (arguments.dry_run) {
    const archive::ExpiryPlan plan =
        QUORATE_TRY(archive::PlanExpiry(archived, std::chrono::seconds(keep), witnesses));
    since = plan.since;
    std::ranges::for_each(plan.files, print);
    for (const std::string& refusal : plan.refusals) {
      cli::Print("would keep the old files of {}\n", refusal);
    }
    QUORATE_TRY(plan.CheckRefusals());
  } else if (auto expired = archive::Expire(archived, std::chrono::seconds(keep), witnesses,
                                            env::PosixClock(), print)) {
    since = *expired;
  } else {
    return std::move(expired).error().Wrap("not all old files were deleted");
  }
  cli::Print("{} {} files with {:.1f} MB; {}\n", arguments.dry_run ? "would delete" : "deleted",
             count, static_cast<double>(bytes) / 1e6,
             since ? fmt::format("every moment since {} UTC stays", MomentText(*since))
                   : "every moment stays, because the server has not run for that long yet");
  return Ok();
}

}  // namespace quorate::server
