#include "cli/import/repository_import.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/catch_exceptions.h"
#include "base/result.h"
#include "cli/import/destination.h"
#include "cli/import/history_scan.h"
#include "cli/import/lfs_sender.h"
#include "cli/import/plan.h"
#include "cli/import/ref_sender.h"
#include "cli/import/source.h"
#include "cli/import/source_locks.h"
#include "env/wait.h"
#include "git/config/purge_list_file.h"

namespace quorate::cli {
namespace {

// The pauses double up to the longest one. Together they outlast an election, and the restart of a node.
constexpr std::chrono::milliseconds kFirstImportPause(250);
constexpr std::chrono::milliseconds kLongestImportPause(4000);
constexpr int kImportAttemptsMax = 12;

// Without the deletion of the branch that HEAD points at, which must wait for HEAD. Unless its name is in the way.
std::vector<RefMove> MovesBeforeHead(const ImportPlan& plan, const StoredRepository& stored) {
  std::vector<RefMove> moves = plan.moves;
  std::erase_if(moves, [&](const RefMove& move) {
    const auto collides = [&move](const RefMove& other) {
      return other.name.starts_with(move.name + "/") || move.name.starts_with(other.name + "/");
    };
    return plan.moves_head && move.new_id.empty() &&
           stored.head == std::string(kSymbolicPrefix) + move.name &&
           std::ranges::none_of(plan.moves, collides);
  });
  return moves;
}

class RepositoryImport {
 public:
  RepositoryImport(ApiClient& client, const ImportSource& source, const ImportOptions& options,
                   const ShowProgress& progress, ImportReport& report)
      : source_(source),
        options_(options),
        progress_(progress),
        report_(report),
        destination_(client, report.name, options.fsck),
        refs_(source, destination_, report, progress),
        files_(source, options.lfs_folder, options.allows_missing_lfs, destination_, report,
               progress) {}

  Status Run(std::atomic<bool>& server_is_gone);

 private:
  Status Attempt();
  Result<std::vector<LfsFile>> ChooseLfsFiles(const ImportPlan& plan);
  Status TestOne(const ImportPlan& plan);
  Status Open();
  Result<std::vector<std::string>> FindUnlisted();
  Status CopyPurgeList();
  Status CopyDescription();
  Status Hide(const ImportPlan& plan);
  Status CheckStaysHidden(const ImportPlan& plan, const HideRules& here,
                          std::string_view cause) const;
  Result<bool> SendRefs(std::vector<RefMove> moves);
  Status SendAll(const ImportPlan& plan);
  Status Compare();
  void NoteLeftOut(const ImportPlan& plan);
  void NoteRef(const std::string& name, std::string reason, bool is_missing);

  const ImportSource& source_;
  const ImportOptions& options_;
  const ShowProgress& progress_;
  ImportReport& report_;
  Destination destination_;
  RefSender refs_;
  LfsSender files_;
  StoredRepository stored_;
  std::vector<LfsFile> stored_files_;  // Those of the source that the server had at the last look.
  bool tried_to_open_ = false;
  std::set<std::string> noted_;  // References that are in the report.
};

Status RepositoryImport::Run(std::atomic<bool>& server_is_gone) {
  for (int failures = 0;;) {
    const std::uint64_t before = refs_.steps() + report_.lfs_files_sent;
    Status done = Attempt();
    if (done || done.error().code() != Code::kUnavailable) {
      server_is_gone = false;
      return done;
    }
    failures =
        refs_.steps() + report_.lfs_files_sent > before && !options_.dry_run ? 1 : failures + 1;
    if (failures == kImportAttemptsMax || server_is_gone) {
      server_is_gone = true;
      return done;
    }
    progress_("trying again: " + done.error().message());
    env::Sleep(std::min(kFirstImportPause * (1 << (failures - 1)), kLongestImportPause));
  }
}

Status RepositoryImport::Attempt() {
  report_.left_out = source_.left_out;
  noted_.clear();
  stored_ = QUORATE_TRY(destination_.Read());
  if (stored_.exists && stored_.format != source_.format) {
    return Error(
        Code::kAlreadyExists,
        fmt::format(
            "the repository exists already with the object format {}, and the source has {}",
            stored_.format, source_.format));
  }
  const ImportPlan plan = PlanImport(source_.listing, stored_);
  QUORATE_TRY(CheckPlan(plan, source_.listing, stored_, options_.update));
  NoteLeftOut(plan);
  report_.is_new = report_.is_new || stored_.is_new();
  report_.moved_head = report_.moved_head || plan.moves_head;
  if (options_.dry_run) {
    return TestOne(plan);
  }
  QUORATE_TRY(Open());
  QUORATE_TRY(CopyPurgeList());
  QUORATE_TRY(Hide(plan));
  stored_files_ = QUORATE_TRY(files_.Send(QUORATE_TRY(ChooseLfsFiles(plan))));
  QUORATE_TRY(SendAll(plan));
  QUORATE_TRY(CopyDescription());
  std::ranges::move(ListSourceLocks(source_), std::back_inserter(report_.left_out));
  return Compare();
}

// A reference may have been rewritten here to purge a file. So a file that only refused references need is left out,
// unless the history on the server points to it, too.
Result<std::vector<LfsFile>> RepositoryImport::ChooseLfsFiles(const ImportPlan& plan) {
  std::vector<LfsFile> files = source_.lfs_files;
  if (files.empty() || plan.refused.empty()) {
    return files;
  }
  RefListing followed = source_.listing;
  for (const std::string& name : plan.refused) {
    followed.Skip(name, "", /*is_missing=*/false);
  }
  std::set<std::string> wanted = QUORATE_TRY(destination_.ListMissingLfsFiles());
  const HistoryScan scan = QUORATE_TRY(ScanHistory(source_.folder, followed));
  for (const LfsFile& file : scan.lfs_files) {
    wanted.insert(file.id);
  }
  std::erase_if(files, [&wanted](const LfsFile& file) { return !wanted.contains(file.id); });
  return files;
}

Status RepositoryImport::TestOne(const ImportPlan& plan) {
  report_.refs_sent = static_cast<std::uint64_t>(
      std::ranges::count_if(plan.moves, [](const RefMove& move) { return !IsCarrier(move.name); }));
  report_.lfs_files_sent = 0;
  return files_.Count(QUORATE_TRY(ChooseLfsFiles(plan)), stored_.exists);
}

Status RepositoryImport::Open() {
  if (!stored_.is_new() || stored_.import == StoredRepository::Import::kUnfinished) {
    return Ok();
  }
  const bool repeats = std::exchange(tried_to_open_, true);
  Result<StoredRepository> opened =
      stored_.exists ? destination_.Begin() : destination_.Create(source_.format);
  if (!opened && repeats && opened.error().code() == Code::kAlreadyExists) {
    return Error(Code::kUnavailable, opened.error().message());  // The first request may still run.
  }
  stored_ = QUORATE_TRY(std::move(opened));
  report_.warning = stored_.warning;
  return Ok();
}

// Returns the ids of the source's purge list that the server does not refuse.
Result<std::vector<std::string>> RepositoryImport::FindUnlisted() {
  const std::set<std::string> listed = QUORATE_TRY(destination_.ReadPurgeList());
  std::vector<std::string> ids = source_.purged;
  std::erase_if(ids, [&listed](const std::string& id) { return listed.contains(id); });
  return ids;
}

// Only a new repository is purged. An existing one may have the objects, or its administrator may have lifted the purge.
Status RepositoryImport::CopyPurgeList() {
  if (source_.purged.empty()) {
    return Ok();
  }
  Result<std::vector<std::string>> unlisted = FindUnlisted();
  if (unlisted && !unlisted->empty() && stored_.is_new()) {
    QUORATE_TRY(destination_.Purge(*unlisted));
    unlisted = FindUnlisted();
  }
  if (!unlisted && unlisted.error().code() != Code::kPermissionDenied) {
    return unlisted.error();
  }
  if (unlisted && unlisted->empty()) {
    return Ok();
  }
  std::string_view cause = "only an administrator of the repository can copy the purge list";
  if (unlisted) {
    cause = stored_.is_new() ? "the server has no purge lists until its upgrade is final"
                             : "an update does not change the purge list";
  }
  report_.left_out.push_back(
      {.kind = Omission::Kind::kSettings,
       .name = git::kPurgeListFile,
       .reason =
           fmt::format("{}. `quorate repo purge` with the ids in this file refuses them", cause),
       .is_missing = stored_.is_new()});
  return Ok();
}

Status RepositoryImport::CopyDescription() {
  if (source_.description.empty()) {
    return Ok();
  }
  const Result<std::string> here = destination_.OfferDescription(source_.description);
  if (!here && here.error().code() == Code::kUnavailable) {
    return here.error();
  }
  if (!here || *here != source_.description) {
    const std::string cause = here ? "the repository has another one" : here.error().message();
    report_.left_out.push_back({.kind = Omission::Kind::kSettings,
                                .name = "description",
                                .reason = cause + "; `quorate repo set --description` changes it"});
  }
  return Ok();
}

// The rules must be there before the references, because a repository that is updated serves clients meanwhile.
Status RepositoryImport::Hide(const ImportPlan& plan) {
  if (source_.hide_rules.empty()) {
    return Ok();
  }
  const HideRules before = QUORATE_TRY(destination_.ReadHideRules());
  const HideRules after = MergeHideRules(before, source_.hide_rules);
  QUORATE_TRY(CheckStaysHidden(plan, after, "the hideRefs settings here show it; change them"));
  Status written = after == before ? Ok() : destination_.WriteConfig(before, after);
  if (written || written.error().code() != Code::kPermissionDenied) {
    return written;
  }
  const std::string cause = "only an administrator of the repository can copy hideRefs";
  report_.left_out.push_back(
      {.kind = Omission::Kind::kSettings, .name = "hideRefs", .reason = cause});
  return CheckStaysHidden(plan, before, cause);
}

Status RepositoryImport::CheckStaysHidden(const ImportPlan& plan, const HideRules& here,
                                          std::string_view cause) const {
  const git::HiddenRefs at_source = HiddenFromFetches(source_.hide_rules);
  const git::HiddenRefs at_server = HiddenFromFetches(here);
  for (const RefMove& move : plan.moves) {
    if (!move.new_id.empty() && !IsCarrier(move.name) && at_source.Hides(move.name) &&
        !at_server.Hides(move.name)) {
      return Error(Code::kPermissionDenied,
                   fmt::format("the source hides {}, but {}", move.name, cause));
    }
  }
  return Ok();
}

// Returns whether the server has taken all.
Result<bool> RepositoryImport::SendRefs(std::vector<RefMove> moves) {
  const bool sends = !moves.empty();
  Destination::Refusals refusals = QUORATE_TRY(refs_.Send(std::move(moves), stored_));
  if (sends) {  // Until its pointer had arrived, nothing kept a file from being pruned.
    stored_files_ = QUORATE_TRY(files_.Send(stored_files_));
  }
  if (const auto kept = refusals.extract(std::string(kStepCarrier))) {
    NoteRef(kept.key(), "it was temporary, but the server refuses to delete it: " + kept.mapped(),
            /*is_missing=*/false);
  }
  for (const auto& [name, reason] : refusals) {
    NoteRef(name, "the server refuses it: " + reason, /*is_missing=*/true);
  }
  return refusals.empty();
}

Status RepositoryImport::SendAll(const ImportPlan& plan) {
  const bool is_unfinished = stored_.import == StoredRepository::Import::kUnfinished;
  const bool is_taken = QUORATE_TRY(SendRefs(MovesBeforeHead(plan, stored_)));
  if (!is_taken && is_unfinished) {
    return Error(Code::kPermissionDenied,
                 "the server refuses references, so the import stays unfinished");
  }
  if (!is_taken || (!is_unfinished && !plan.moves_head)) {
    stored_ = QUORATE_TRY(destination_.Read());
    return Ok();
  }
  stored_ = QUORATE_TRY(destination_.Finish(stored_.head_changed_here ? "" : plan.head));
  // The former default branch, or the carrier of a detached HEAD.
  if (std::vector<RefMove> rest = PlanImport(source_.listing, stored_).moves; !rest.empty()) {
    QUORATE_TRY(SendRefs(std::move(rest)));
    stored_ = QUORATE_TRY(destination_.Read());
  }
  return Ok();
}

Status RepositoryImport::Compare() {
  Result<RefListing> now = source_.ListAgain();
  if (!now) {
    return std::move(now).error().Wrap("compare with the source");
  }
  now->skipped.insert(source_.listing.skipped.begin(), source_.listing.skipped.end());
  ImportPlan rest = PlanImport(*now, stored_);
  if (rest.moves_head) {
    rest.refused.emplace_back("HEAD");
  }
  for (const RefMove& move : rest.moves) {
    if (!IsCarrier(move.name)) {
      rest.refused.push_back(move.name);
    }
  }
  for (const std::string& name : rest.refused) {
    NoteRef(name,
            "it differs from the source; one side changed during the import, so run it again with "
            "--update",
            /*is_missing=*/true);
  }
  return Ok();
}

void RepositoryImport::NoteLeftOut(const ImportPlan& plan) {
  if (HasDanglingHead(source_.listing)) {
    report_.left_out.push_back(
        {.kind = Omission::Kind::kReference,
         .name = "HEAD",
         .reason = fmt::format("the source lacks its branch {}; here it is '{}', which `quorate "
                               "repo set --default-branch` changes",
                               source_.listing.head.substr(kSymbolicPrefix.size()), plan.head)});
  }
  for (const auto& [name, skipped] : source_.listing.skipped) {
    NoteRef(name, skipped.reason, skipped.is_missing);
  }
  for (const std::string& name : plan.refused) {
    NoteRef(name, "refused, because it was changed here and differs from the source",
            /*is_missing=*/true);
  }
  for (const std::string& name : plan.only_here) {
    NoteRef(name, "it was changed here and stays, although the source does not have it",
            /*is_missing=*/false);
  }
}

// The first reason for a name counts.
void RepositoryImport::NoteRef(const std::string& name, std::string reason, bool is_missing) {
  if (noted_.insert(name).second) {
    report_.left_out.push_back({.kind = Omission::Kind::kReference,
                                .name = name,
                                .reason = std::move(reason),
                                .is_missing = is_missing});
  }
}

}  // namespace

ImportReport ImportRepository(ApiClient& client, const ImportTask& task,
                              const ImportOptions& options, const ShowProgress& progress,
                              std::atomic<bool>& server_is_gone) {
  ImportReport report{.name = task.name, .source = task.source.text, .error = task.error};
  const auto run = [&]() -> Status {
    const ImportSource source =
        QUORATE_TRY(ImportSource::Open(task.source, client.url(), progress));
    report.refs = source.listing.refs.size();
    report.lfs_files = source.lfs_files.size();
    return RepositoryImport(client, source, options, progress, report).Run(server_is_gone);
  };
  // The JSON library throws for an answer of another shape.
  if (const Status done = task.error.empty() ? CatchExceptions(run) : Ok(); !done) {
    report.error = done.error().message();
  }
  return report;
}

}  // namespace quorate::cli
