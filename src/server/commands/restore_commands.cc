#include "server/commands/restore_commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "archive/restore/check_files.h"
#include "archive/restore/hook_positions.h"
#include "archive/restore/server_restore.h"
#include "archive/write/manifest_ages.h"
#include "base/shell_word.h"
#include "cli/common/terminal.h"
#include "server/data/local_node.h"
#include "server/data/restore_mark.h"

namespace quorate::server {
namespace {

struct Totals {
  std::size_t incomplete = 0;  // Repositories.
  std::size_t unplaced = 0;    // Of these, the ones in which a wrong clock hides the moment.
  std::size_t refused = 0;     // And the ones that --skip-failing has left because of the bucket.
  std::size_t changes = 0;
  std::int64_t newest = 0;
  std::set<std::string> packs_read;
};

void PrintServerDamage(const archive::ServerState& server) {
  for (const Error& damage : server.damage) {
    cli::Print("users and names: DAMAGED: {}\n", damage.message());
  }
  if (server.damage.empty()) {
    return;
  }
  cli::Print(
      "That file may have taken a right away, so no token, key, grant, administrator, webhook or "
      "hook is restored, and the server refuses all clients. Create them again through the admin "
      "socket. A repository that it deleted may be back.\n");
  if (server.complete_until != 0) {
    cli::Print("With --until '{}' everything of that earlier moment is restored.\n",
               MomentText(server.complete_until));
  }
}

// Prints a line for each repository that is not as it was.
Result<Totals> RestoreInto(const std::string& data, const archive::ArchiveFiles& files,
                           const archive::Contents& contents, archive::RestoreOptions options) {
  const std::unique_ptr<LocalNode> local = QUORATE_TRY(LocalNode::Open(data));
  options.with_consumers = true;
  if (::isatty(STDERR_FILENO) == 1) {
    options.on_step = [](std::string_view step) { fmt::print(stderr, "\x1b[K{}", step); };
  }
  Totals totals;
  const auto count = [&totals](const archive::ArchivedRepository& archived,
                               const archive::Restored& restored) {
    totals.changes += restored.changes;
    totals.newest = std::max(totals.newest, restored.unix_micros);
    totals.packs_read.insert(restored.packs_read.begin(), restored.packs_read.end());
    for (const std::string& warning : restored.warnings) {
      cli::Print("{}: warning: {}\n", archived.name, warning);
    }
    if (!restored.end) {
      ++totals.incomplete;
      totals.unplaced += restored.is_unplaced ? 1 : 0;
      const bool is_refused = archive::IsBucketFailure(restored.end.error());
      totals.refused += is_refused ? 1 : 0;
      const bool has_expired = restored.end.error().code() == Code::kNotFound;
      cli::Print("{}: {} after {} pushes: {}\n", archived.name,
                 has_expired || is_refused ? "INCOMPLETE" : "DAMAGED", restored.changes,
                 restored.end.error().message());
    }
  };
  QUORATE_TRY(archive::RestoreRepositories(files, contents, options, local->node(), count));
  QUORATE_TRY(archive::RestoreAccess(contents.server, local->node(), NowInMicroseconds()));
  PrintServerDamage(contents.server);
  if (contents.rights_unix_micros != 0) {
    cli::Print(
        "warning: users and rights are those of {} UTC, because the archive does not say when they "
        "changed before that\n",
        MomentText(contents.rights_unix_micros));
  }

  cli::Print("{} repositories with {} changes{}\n", contents.repositories.size(), totals.changes,
             totals.changes == 0
                 ? ""
                 : fmt::format("; the last one is of {} UTC", MomentText(totals.newest)));
  return totals;
}

// Manifests have the progress of the cluster from the version on that also lists the waiting events.
bool LacksWaitingEvents(const archive::ArchiveFiles& files, const archive::Contents& contents) {
  if (archive::ArchivedHooks(contents).empty()) {
    return false;
  }
  const auto progress = archive::ReadProgress(files, contents.server.last);
  return !progress || !progress->has_value();
}

void PrintAgeOfManifest(const archive::ManifestFileName& manifest) {
  if (manifest.digest.empty()) {
    cli::Print(
        "this archive has no manifest, so a repository whose files are all gone cannot be "
        "noticed\n");
    return;
  }
  if (manifest.unix_micros > NowInMicroseconds() + archive::kClockSlack) {
    cli::Print(
        "warning: the manifest is dated {} UTC, so the clock of the server or of this machine is "
        "wrong\n",
        MomentText(manifest.unix_micros));
    return;
  }
  const std::int64_t seconds =
      std::max<std::int64_t>((NowInMicroseconds() - manifest.unix_micros) / 1'000'000, 0);
  constexpr std::int64_t kMinute = 60;
  constexpr std::int64_t kHour = 3600;
  const std::string age = seconds < 2 * kMinute ? fmt::format("{} seconds", seconds)
                          : seconds < 2 * kHour ? fmt::format("{} minutes", seconds / kMinute)
                                                : fmt::format("{} hours", seconds / kHour);
  cli::Print("the manifest is of {} UTC, {} old{}\n", MomentText(manifest.unix_micros), age,
             seconds < 2 * kHour ? "" : "; a running server writes one each hour");
}

Status FailIfIncomplete(const Totals& totals, const archive::ServerState& server) {
  if (totals.incomplete > 0 && totals.unplaced == totals.incomplete) {
    return Error(Code::kInvalidArgument,
                 fmt::format("a clock was wrong, so that moment cannot be placed in {} "
                             "repositories; they have the changes that certainly precede it",
                             totals.unplaced));
  }
  if (totals.incomplete > 0 && totals.refused == totals.incomplete) {
    return Error(Code::kUnavailable, fmt::format("the bucket has not delivered some files of {} "
                                                 "repositories; what precedes them is there",
                                                 totals.refused));
  }
  if (totals.incomplete > 0) {
    return Error(
        Code::kCorruption,
        fmt::format(
            "the archive of {} repositories is damaged or has expired; what precedes that is there",
            totals.incomplete - totals.refused));
  }
  return server.damage.empty() ? Ok() : Status(server.damage.front());
}

// Returns how many of the damaged files the state needs.
Result<std::size_t> CheckOtherFiles(const archive::ArchiveFiles& files,
                                    const archive::Contents& contents, const archive::Until& until,
                                    const Totals& totals) {
  std::set<std::string> printed;
  for (const Error& damage : contents.server.damage) {
    printed.insert(damage.message());
  }
  std::size_t needed = 0;
  QUORATE_TRY(archive::CheckFiles(
      files, contents, until, totals.packs_read, [&](const archive::FileDamage& damage) {
        needed += damage.is_needed ? 1 : 0;
        if (printed.insert(damage.message).second) {
          cli::Print("{}{}\n", damage.is_needed ? "" : "warning: only other moments need ",
                     damage.message);
        }
      }));
  return needed;
}

}  // namespace

Status Restore(const ArchiveArguments& arguments) {
  env::PosixFileSystem files;
  archive::Until until = QUORATE_TRY(UntilOf(arguments));
  const archive::ArchiveFiles archived = QUORATE_TRY(OpenArchive(arguments, files));
  std::string what = "archive " + QUORATE_TRY(archived.ReadId());
  what += arguments.until.empty() ? "" : " --until " + ShellWord(arguments.until);
  what += arguments.approximate ? " --approximate" : "";
  what += arguments.repository.empty() ? "" : " --repository " + arguments.repository;
  what += arguments.lsn == 0 ? "" : fmt::format(" --lsn {}", arguments.lsn);
  const std::optional<archive::Until> begun =
      QUORATE_TRY(FindBegunRestore(arguments.data, what, files));
  until = begun.value_or(until);
  until.now_unix_micros = NowInMicroseconds();
  until.is_approximate = arguments.approximate;
  const archive::Contents contents = QUORATE_TRY(ChooseContents(archived, until, arguments));
  if (begun) {
    cli::Print("continuing the restore into {}{}\n", arguments.data,
               contents.newest_unix_micros != until.manifest_unix_micros
                   ? fmt::format(", with the repositories and users of {} UTC",
                                 MomentText(contents.server.last.unix_micros))
                   : "");
  } else {
    until.manifest_unix_micros = contents.newest_unix_micros;
    QUORATE_TRY(BeginRestore(arguments.data, what, until, files));
  }
  const Result<Totals> totals = RestoreInto(arguments.data, archived, contents,
                                            {.until = until, .gives_up = arguments.skip_failing});
  if (!totals) {
    return Error(totals.error().code(), totals.error().message() +
                                            ". Repeat the command to resume. If one repository "
                                            "fails each time, add --skip-failing");
  }
  QUORATE_TRY(EndRestore(arguments.data, files));
  cli::Print("entries have new numbers{}{}\n",
             LacksWaitingEvents(archived, contents)
                 ? "; this archive does not say which webhook events were waiting, so send those "
                   "with `quorate webhook redeliver --from`"
                 : "",
             contents.server.last.digest.empty()
                 ? "; this archive has no consumers, so create them again"
                 : "");
  cli::Print("start it with: quorate serve --data {}\n", ShellWord(arguments.data));
  return FailIfIncomplete(*totals, contents.server);
}

Status BackupVerify(const ArchiveArguments& arguments) {
  env::PosixFileSystem files;
  const archive::Until until = QUORATE_TRY(UntilOf(arguments));
  const archive::ArchiveFiles archived = QUORATE_TRY(OpenArchive(arguments, files));
  const archive::Contents contents = QUORATE_TRY(ChooseContents(archived, until, arguments));
  const std::string scratch = QUORATE_TRY(MakeScratch(arguments));
  const Result<Totals> totals =
      RestoreInto(scratch, archived, contents, {.until = until, .is_trial = true});
  QUORATE_TRY(files.RemoveAll(scratch));
  if (!totals) {
    return totals.error();
  }
  const std::size_t damaged = QUORATE_TRY(CheckOtherFiles(archived, contents, until, *totals));
  PrintAgeOfManifest(contents.server.last);
  if (!contents.server.damage.empty()) {
    cli::Print(
        "the leader of partition 1 rewrites users and names when it starts: restart its node\n");
  }

  QUORATE_TRY(FailIfIncomplete(*totals, contents.server));
  if (damaged > 0) {
    return Error(Code::kCorruption,
                 "the last state can be restored, but files that lead to it are damaged; `quorate "
                 "repo archive` writes a new base of a repository");
  }
  cli::Print("everything in {} can be restored\n", arguments.archive.target);
  return Ok();
}

}  // namespace quorate::server
