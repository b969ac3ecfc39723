#include "server/commands/restore_commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/restore/check_files.h"
#include "archive/restore/hook_positions.h"
#include "archive/restore/repeated_moves.h"
#include "archive/restore/revocations.h"
#include "archive/restore/server_restore.h"
#include "archive/write/manifest_ages.h"
#include "base/shell_word.h"
#include "cli/common/flag_names.h"
#include "cli/common/terminal.h"
#include "server/commands/offline_bucket.h"
#include "server/data/local_node.h"
#include "server/data/restore_mark.h"

namespace quorate::server {
namespace {

struct ChangeLine {
  std::int64_t unix_micros = 0;
  std::string text{};  // Empty: there is no such change.
};

struct Totals {
  std::size_t incomplete = 0;  // Repositories.
  std::size_t unplaced = 0;    // Of these, the ones in which a wrong clock hides the moment.
  std::size_t refused = 0;     // And the ones that --skip-failing has left because of the bucket.
  std::size_t behind = 0;      // And the ones whose last changes were never archived.
  std::string inexact;         // About the first other repository that is not as it was.
  std::size_t changes = 0;
  ChangeLine last_taken;
  ChangeLine first_omitted;
  std::set<std::string> packs_read;
  std::vector<std::string> revoked;
};

void NoteBoundary(const std::string& name, const archive::Restored& restored, Totals& totals) {
  if (restored.changes > 0 && restored.unix_micros >= totals.last_taken.unix_micros) {
    totals.last_taken = {.unix_micros = restored.unix_micros,
                         .text = fmt::format("entry {} of {}, of {} UTC", restored.last.value, name,
                                             MomentText(restored.unix_micros))};
  }
  const std::optional<archive::OmittedChange>& omitted = restored.omitted;
  if (omitted && (totals.first_omitted.text.empty() ||
                  omitted->unix_micros < totals.first_omitted.unix_micros)) {
    totals.first_omitted = {
        .unix_micros = omitted->unix_micros,
        .text = fmt::format("entry {} of {}, of {} UTC, by {}: {}", omitted->lsn.value, name,
                            MomentText(omitted->unix_micros), omitted->actor, omitted->summary)};
  }
}

// Prints a line if the repository is not as it was.
void NoteRestored(const std::string& name, const archive::Restored& restored, Totals& totals) {
  totals.changes += restored.changes;
  totals.packs_read.insert(restored.packs_read.begin(), restored.packs_read.end());
  totals.revoked.insert(totals.revoked.end(), restored.revoked.begin(), restored.revoked.end());
  NoteBoundary(name, restored, totals);
  for (const std::string& warning : restored.warnings) {
    cli::Print("{}: warning: {}\n", name, warning);
  }
  if (restored.end) {
    if (const std::string why = restored.DescribeInexact();
        !why.empty() && totals.inexact.empty()) {
      totals.inexact = fmt::format("{}: {}", name, why);
    }
    return;
  }
  const bool is_refused = archive::IsBucketFailure(restored.end.error());
  const bool has_expired = restored.end.error().code() == Code::kNotFound;
  ++totals.incomplete;
  totals.unplaced += restored.is_unplaced ? 1 : 0;
  totals.refused += is_refused ? 1 : 0;
  totals.behind += restored.is_behind && !is_refused ? 1 : 0;
  cli::Print("{}: {} after {} pushes: {}\n", name,
             has_expired || is_refused || restored.is_behind ? "INCOMPLETE" : "DAMAGED",
             restored.changes, cli::NameFlags(restored.end.error().message()));
}

void PrintBoundary(const Totals& totals) {
  const auto text_of = [](const ChangeLine& line) {
    return line.text.empty() ? std::string("none in these repositories") : line.text;
  };
  cli::Print("last change taken: {}\nfirst change left out: {}\n", text_of(totals.last_taken),
             text_of(totals.first_omitted));
}

void PrintRevocations(const archive::Revocations& revocations, bool revives) {
  for (const std::string& right : revocations.rights) {
    cli::Print("revoked later, {}: {}\n", revives ? "but restored" : "not restored", right);
  }
  if (!revives && !revocations.rights.empty()) {
    cli::Print("to get these too, restore into a new directory with --revive-access\n");
  }
  if (revocations.may_be_more) {
    cli::Print(
        "a later manifest is damaged, and may have revoked {}\n",
        revives ? "more of what is restored" : "any right. With --revive-access it does not count");
  }
}

void PrintNextSteps(const ArchiveArguments& arguments, const archive::ServerState& server) {
  const std::string& data = arguments.data;
  cli::Print("start it with: quorate serve --data {}{}\n", ShellWord(data),
             arguments.config_file.empty() ? "" : " --config " + ShellWord(arguments.config_file));
  if (archive::LacksAdministrator(server, NowInMicroseconds())) {
    cli::Print(
        "no administrator can sign in, so then create one: quorate user create NAME --admin "
        "--server {}\nif server.socket is set, name that socket instead\n",
        ShellWord("unix:" + data + "/admin.sock"));
  }
}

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
    cli::Print(
        "With --until '{}' --revive-access everything of that earlier moment is restored, also "
        "what was revoked since.\n",
        MomentText(server.complete_until));
  }
}

using RepeatedMoves = std::vector<archive::RepeatedMove>;

// Lists the moves among the revocations. Returns those that the restore repeats.
RepeatedMoves RepeatMoves(bool revives, archive::Revocations& revocations,
                          archive::Contents& contents) {
  RepeatedMoves moves = archive::PlanMoves(contents, revocations.later_names);
  for (const archive::RepeatedMove& move : moves) {
    revocations.rights.push_back(move.Describe(revives));
  }
  if (revives) {
    return {};
  }
  archive::ApplyMoves(moves, contents);
  return moves;
}

std::string MovesFileOf(const std::string& data) {
  return data + "/restoring-moves";
}

// A resumed restore finds its repositories by name. With other moves it would keep a copy in an open prefix, or continue
// the wrong repository, so it fails with kAlreadyExists.
Status PinMoves(const std::string& data, const RepeatedMoves& moves,
                const cluster::RepositoryManager& repositories) {
  env::PosixFileSystem files;
  const std::string path = MovesFileOf(data);
  std::string lines;
  for (const archive::RepeatedMove& move : moves) {
    lines += fmt::format("{}\t{}\n", move.from, move.to);
  }
  const std::string pinned = files.Exists(path) ? QUORATE_TRY(files.ReadFile(path)) : std::string();
  if (lines == pinned) {
    return Ok();
  }
  if (!QUORATE_TRY(repositories.List()).empty()) {
    return Error(
        Code::kAlreadyExists,
        fmt::format(
            "the restore into {} began with other names for its repositories, because one was "
            "renamed since. Empty the directory, and restore again",
            data));
  }
  QUORATE_TRY(files.WriteFile(path, lines));
  QUORATE_TRY(files.Sync(path));
  return files.Sync(data);
}

Result<Totals> RestoreInto(const std::string& data, const archive::ArchiveFiles& files,
                           const archive::Contents& contents, archive::RestoreOptions options,
                           const RepeatedMoves& moves = {}, OfflineBucket* bucket = nullptr) {
  const std::unique_ptr<LocalNode> local = QUORATE_TRY(LocalNode::Open(data));
  QUORATE_TRY(PinMoves(data, moves, local->node().repositories()));
  if (bucket != nullptr) {
    Result<archive::WriteToBucket> writer = bucket->ClaimFor(local->node());
    // Another attempt needs another bucket, so the advice to resume would mislead.
    options.write_to_bucket = QUORATE_TRY(
        writer ? std::move(writer) : Error(Code::kAlreadyExists, writer.error().message()));
  } else {
    QUORATE_TRY(OfflineBucket::CheckIsNotNeeded(local->node()));
  }
  options.with_consumers = true;
  if (::isatty(STDERR_FILENO) == 1) {
    options.on_step = [](std::string_view step) { fmt::print(stderr, "\x1b[K{}", step); };
  }
  Totals totals;
  const auto count = [&totals](const archive::ArchivedRepository& archived,
                               const archive::Restored& restored) {
    NoteRestored(archived.name, restored, totals);
  };
  QUORATE_TRY(archive::RestoreRepositories(files, contents, options, local->node(), count));
  QUORATE_TRY(archive::RestoreAccess(contents.server, local->node().metadata(), NowInMicroseconds(),
                                     moves));
  PrintServerDamage(contents.server);
  if (contents.rights_unix_micros != 0) {
    cli::Print(
        "warning: users and rights are those of {} UTC, because the archive does not say when they "
        "changed before that\n",
        MomentText(contents.rights_unix_micros));
  }

  cli::Print("{} repositories with {} changes{}\n", contents.repositories.size(), totals.changes,
             totals.changes == 0 ? ""
                                 : fmt::format("; the last one is of {} UTC",
                                               MomentText(totals.last_taken.unix_micros)));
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
  if (totals.incomplete > 0 && totals.refused + totals.behind == totals.incomplete) {
    return Error(Code::kNotFound,
                 fmt::format("the last changes of {} repositories have not reached "
                             "the archive; what precedes them is there",
                             totals.behind));
  }
  if (totals.incomplete > 0) {
    return Error(
        Code::kCorruption,
        fmt::format(
            "the archive of {} repositories is damaged or has expired; what precedes that is there",
            totals.incomplete - totals.refused - totals.behind));
  }
  if (!server.damage.empty()) {
    return server.damage.front();
  }
  return totals.inexact.empty() ? Ok() : Status(Error(Code::kNotFound, totals.inexact));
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
  const std::unique_ptr<OfflineBucket> bucket =
      QUORATE_TRY(OfflineBucket::Open(arguments.config_file));
  std::string what = "archive " + QUORATE_TRY(archived.ReadId());
  what += arguments.until.empty() ? "" : " --until " + ShellWord(arguments.until);
  what += arguments.approximate ? " --approximate" : "";
  what += arguments.revive_access ? " --revive-access" : "";
  what += arguments.revive_purged ? " --revive-purged" : "";
  what += arguments.repository.empty() ? "" : " --repository " + arguments.repository;
  what += arguments.lsn == 0 ? "" : fmt::format(" --lsn {}", arguments.lsn);
  const std::optional<archive::Until> begun =
      QUORATE_TRY(FindBegunRestore(arguments.data, what, files));
  until = begun.value_or(until);
  until.now_unix_micros = NowInMicroseconds();
  until.is_approximate = arguments.approximate;
  archive::Contents contents = QUORATE_TRY(ChooseContents(archived, until, arguments));
  archive::Revocations revocations = QUORATE_TRY(archive::RepeatRevocations(
      archived, {.now_unix_micros = until.now_unix_micros, .revives = arguments.revive_access},
      contents.server));
  const RepeatedMoves moves = RepeatMoves(arguments.revive_access, revocations, contents);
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
                                            {.until = until,
                                             .gives_up = arguments.skip_failing,
                                             .revives_access = arguments.revive_access,
                                             .revives_purged = arguments.revive_purged},
                                            moves, bucket.get());
  if (!totals && totals.error().code() == Code::kAlreadyExists) {
    return totals.error();
  }
  if (!totals) {
    return Error(totals.error().code(), totals.error().message() +
                                            ". Repeat the command to resume. If one repository "
                                            "fails each time, add --skip-failing");
  }
  QUORATE_TRY(EndRestore(arguments.data, files));
  QUORATE_TRY(files.RemoveAll(MovesFileOf(arguments.data)));
  if (!arguments.until.empty() || arguments.lsn != 0) {
    PrintBoundary(*totals);
  }
  revocations.rights.insert(revocations.rights.end(), totals->revoked.begin(),
                            totals->revoked.end());
  PrintRevocations(revocations, arguments.revive_access);
  cli::Print("entries have new numbers{}{}\n",
             LacksWaitingEvents(archived, contents)
                 ? "; this archive does not say which webhook events were waiting, so send those "
                   "with `quorate webhook redeliver --from`"
                 : "",
             contents.server.last.digest.empty()
                 ? "; this archive has no consumers, so create them again"
                 : "");
  PrintNextSteps(arguments, contents.server);
  return FailIfIncomplete(*totals, contents.server);
}

Status BackupVerify(const ArchiveArguments& arguments) {
  env::PosixFileSystem files;
  const archive::Until until = QUORATE_TRY(UntilOf(arguments));
  const archive::ArchiveFiles archived = QUORATE_TRY(OpenArchive(arguments, files));
  archive::Contents contents = QUORATE_TRY(ChooseContents(archived, until, arguments));
  // The restore of a moment also needs the later manifests.
  QUORATE_TRY(archive::RepeatRevocations(archived, {.now_unix_micros = until.now_unix_micros},
                                         contents.server));
  const std::string scratch = QUORATE_TRY(MakeScratch(arguments));
  const Result<Totals> totals =
      RestoreInto(scratch, archived, contents, {.until = until, .is_restore_test = true});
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
