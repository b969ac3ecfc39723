#include "mirror/pull.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/shell_word.h"
#include "git/config/mirror_marks.h"
#include "git/object/source_faults.h"
#include "mirror/lfs_files.h"
#include "mirror/own_refs.h"
#include "service/import/import_pack.h"
#include "service/push/commit_rules.h"
#include "service/push/protections.h"
#include "service/quota_guard.h"
#include "service/read/repository_reader.h"
#include "service/remote/fetch_remote.h"
#include "service/repository_settings.h"

namespace quorate::mirror {
namespace {

using service::RefMove;
using service::ScratchResults;

// A default branch that a user has set stays for as long as that branch does.
Result<bool> KeepsHead(const access::Mirror& mirror, const Listing& theirs,
                       const service::RepositoryView& view) {
  const std::string& head = view.info.head.symref;
  const auto kept = QUORATE_TRY(view.snapshot.FindConfig(view.info.id, git::kKeptHeadVariable));
  if (kept.empty() || kept.back() != head) {
    return false;
  }
  return mirror.Covers(head) ? theirs.refs.contains(head)
                             : QUORATE_TRY(view.snapshot.FindRef(view.info.id, head)).has_value();
}

Result<std::optional<std::string>> NewHeadOf(const access::Mirror& mirror, const Listing& theirs,
                                             const service::RepositoryView& view) {
  const bool stays = theirs.head.empty() || theirs.head == view.info.head.symref ||
                     QUORATE_TRY(KeepsHead(mirror, theirs, view));
  return stays ? std::nullopt : std::optional(theirs.head);
}

Result<bool> NeedsAgreement(const access::Mirror& mirror, const Listing& theirs,
                            const service::RepositoryView& view) {
  return !theirs.refs.empty() &&
         !QUORATE_TRY(ReadAgreement(view.snapshot, view.info.id)).IsOf(mirror);
}

// Git refuses a full name that the source lacks, but prunes it if a pattern matches it.
service::RemoteFetchOptions FetchOptionsOf(const access::Mirror& mirror, const Listing& theirs) {
  service::RemoteFetchOptions options{.force = true, .prune = true};
  for (const std::string& pattern : mirror.refs) {
    const bool is_missing = !pattern.contains('*') && !theirs.refs.contains(pattern);
    options.refspecs.push_back(fmt::format("+{0}{1}:{0}{1}", pattern, is_missing ? "*" : ""));
  }
  return options;
}

Error WithAdviceOnFlaws(const Error& refusal, const std::string& repository) {
  std::string advice;
  for (const std::string_view flaw : git::AdmissibleFlawsIn(refusal.message())) {
    advice += fmt::format("; `quorate repo config set {} receive.fsck.{} warn` admits that",
                          ShellWord(repository), flaw);
  }
  return advice.empty() ? refusal : Error(refusal.code(), refusal.message() + advice);
}

std::set<std::string_view> MovedBy(const ScratchResults& results) {
  std::set<std::string_view> moved;
  for (const RefMove& move : results.moves()) {
    moved.insert(move.name);
  }
  return moved;
}

std::vector<std::string> DeletedBy(const ScratchResults& results) {
  std::vector<std::string> names;
  for (const RefMove& move : results.moves()) {
    if (move.value.IsZero()) {
      names.push_back(move.name);
    }
  }
  return names;
}

std::string StopForEmptySource(const RefValues& ours) {
  std::vector<std::string> names;
  names.reserve(ours.size());
  for (const auto& [name, id] : ours) {
    names.push_back(name);
  }
  return "the source is empty, and so lacks " + NameDeleted(names);
}

// Whether one of `names` is a directory of `name`, or the other way round.
bool CollidesWithAny(const std::set<std::string>& names, const std::string& name) {
  for (auto slash = name.find('/'); slash != std::string::npos; slash = name.find('/', slash + 1)) {
    if (names.contains(name.substr(0, slash))) {
      return true;
    }
  }
  const auto below = names.lower_bound(name + "/");
  return below != names.end() && below->starts_with(name + "/");
}

void DropWithColliding(ScratchResults& results, const std::set<std::string>& names) {
  results.DropMoves([&names](const RefMove& move) {
    return names.contains(move.name) || CollidesWithAny(names, move.name);
  });
}

std::string DescribeSpared(const std::vector<std::string>& rewound,
                           const std::vector<std::string>& deleted) {
  std::string deeds = rewound.empty() ? "" : "overwrites " + NameDeleted(rewound);
  if (!deleted.empty()) {
    deeds += fmt::format("{}deletes {}", deeds.empty() ? "" : ", and ", NameDeleted(deleted));
  }
  return deeds.empty() ? ""
                       : "references that were set here differ from the source, and stay; "
                         "\"force\" " +
                             deeds;
}

// The mirror's rights on protected references. It may force-push or delete one only if every writer may.
// It may fast-forward one if the user who added the mirror may push to it, or may change the rule.
service::Protections::Writer WriterOfMirror(const access::AccessTable& table,
                                            const access::Mirror& mirror) {
  using Holders = git::RefProtection::Holders;
  return {.is_among = [](const Holders& /*holders*/) { return false; },
          .may_push_anyway =
              [&table, &mirror](const std::string& prefix, const Holders& holders) {
                const access::Caller user{.user = mirror.added_by};
                return prefix.empty() || mirror.calls_any_host || table.IsAmong(user, holders) ||
                       table.LevelOnScope(user, prefix) == access::Level::kAdmin;
              }};
}

// The part of a pull that needs the open repository.
class Puller {
 public:
  Puller(Run& run, const Listing& theirs, service::RepositoryHandle repository)
      : run_(run), theirs_(theirs), repository_(std::move(repository)) {}

  Result<Outcome> Finish();

 private:
  Result<git::SharedSettings> CurrentSettings();
  Result<service::RefWalk> Prepare();
  Status CheckQuota();
  Status CheckDelivered(const ScratchResults& results) const;
  Status Guard(ScratchResults& results);
  Result<std::string> Spare(ScratchResults& results);
  Result<std::set<std::string>> FindForeign(std::set<std::string> names);
  Result<bool> LosesTooMuch(const std::vector<RefMove>& moves);
  Result<std::string> HoldBack(ScratchResults& results);
  Result<std::string> RefusalOf(const git::RepositorySettings& settings, const RefMove& move);
  Status ValidateCommits(const ScratchResults& results, objects::PackReceiver& pack);
  access::InheritedRules InheritedRules() {
    return run_.node().access().RulesOf(repository_->name());
  }
  Result<bool> DropsCommits(const RefMove& move);
  Status FeedRevisions(const ScratchResults& results, bool is_whole,
                       const query::Sink& input) const;
  Status Commit(const ScratchResults& results);
  Status CommitWithAgreement(const ScratchResults& results);

  Run& run_;
  const Listing& theirs_;
  const service::RepositoryHandle repository_;
  Outcome outcome_;
  RefValues ours_;
  std::string head_;
  std::optional<std::string> new_head_;
  std::string basis_;
  std::set<std::string> spared_;        // Others have set them, and the source lacks their commits.
  std::optional<Agreement> agreement_;  // To be stored after the commit.
  std::optional<service::QuotaGuard> quota_;  // During the download.
  std::unique_ptr<service::ScratchRepository> scratch_;
};

Result<Outcome> Puller::Finish() {
  // Commit() validates the objects, with the receiver of pushes and imports.
  const service::RemoteAccess::Config config = {{"fetch.fsckObjects", "false"}};
  scratch_ = QUORATE_TRY(run_.OpenScratch(*repository_, config, [this] { return CheckQuota(); }));
  service::RefWalk before = QUORATE_TRY(Prepare());
  if (theirs_.refs.empty() && !ours_.empty() && !run_.is_forced()) {
    outcome_.stop = StopForEmptySource(ours_);
    return outcome_;
  }
  if (!theirs_.refs.empty() &&
      !git::ObjectId::FromHex(repository_->format(), theirs_.refs.begin()->second)) {
    return Error(
        Code::kInvalidArgument,
        "the source has another object format; create the repository with that \"object_format\"");
  }
  quota_.emplace();
  ScratchResults results = QUORATE_TRY(service::FetchIntoScratch(
      *scratch_, *repository_, std::move(before), FetchOptionsOf(run_.mirror(), theirs_)));
  quota_.reset();
  results.DropMoves([this](const RefMove& move) { return !run_.mirror().Covers(move.name); });
  QUORATE_TRY(CheckDelivered(results));
  QUORATE_TRY(Guard(results));
  if (outcome_.stop.empty()) {
    const auto feed = [&](bool is_whole, const query::Sink& input) {
      return FeedRevisions(results, is_whole, input);
    };
    QUORATE_TRY(CopyLfsFiles(run_, *repository_, {*scratch_, service::kFetched, feed, theirs_.refs},
                             outcome_));
    QUORATE_TRY(CommitWithAgreement(results));
  }
  return outcome_;
}

Result<git::SharedSettings> Puller::CurrentSettings() {
  const service::RepositoryView view = QUORATE_TRY(run_.ReadCurrent(*repository_));
  return service::ReadSettings(view);
}

// Copies what the run needs of a snapshot.
Result<service::RefWalk> Puller::Prepare() {
  const service::RepositoryView view = QUORATE_TRY(run_.ReadCurrent(*repository_));
  run_.WatchObjects(repository_, view.snapshot.lsn());
  QUORATE_TRY(run_.RecallMissing(view));
  outcome_ = run_.Unchanged(view);
  outcome_.ref_warning = WarnOfUnmatched(run_.mirror(), theirs_.refs);
  ours_ = QUORATE_TRY(run_.ListOwn(view));
  head_ = view.info.head.symref;
  new_head_ = QUORATE_TRY(NewHeadOf(run_.mirror(), theirs_, view));
  basis_ = run_.BasisOf(theirs_, view);
  if (QUORATE_TRY(NeedsAgreement(run_.mirror(), theirs_, view))) {
    agreement_ = QUORATE_TRY(AgreementAfterRun(view.snapshot, view.info.id, run_.mirror()));
  }
  const auto reader = QUORATE_TRY(service::RepositoryReader::Open(
      run_.worker(), run_.context(), repository_, {.snapshot = &view.snapshot}));
  QUORATE_TRY(service::PrepareScratchFetch(*scratch_, reader->repo()));
  return service::CopyRefsOf(reader->repo());
}

Status Puller::CheckQuota() {
  if (!quota_) {
    return Ok();
  }
  env::FileSystem& files = run_.worker().services().deps.files;
  const std::string folder = scratch_->PathOf(service::kFetched) + "/objects/pack/";
  const std::vector<std::string> names = QUORATE_TRY(files.List(folder));
  std::uint64_t bytes = 0;
  for (const std::string& name : names) {
    // Git renames the pack at its end. Commit() checks the exact size.
    if (name.starts_with("tmp_pack_") || name.ends_with(".pack.temp")) {
      const Result<std::uint64_t> size = files.FileSize(folder + name);
      bytes += size ? *size : 0;
    }
  }
  return quota_->CheckPack(repository_->transactions(), bytes);
}

// Git only warns of a reference whose history is cut off.
Status Puller::CheckDelivered(const ScratchResults& results) const {
  for (const std::string& name : DeletedBy(results)) {
    if (theirs_.refs.contains(name)) {
      return Error(Code::kConflict,
                   fmt::format("the source has listed {}, but lacks it in the next answer", name));
    }
  }
  const std::set<std::string_view> moved = MovedBy(results);
  for (const auto& [name, id] : theirs_.refs) {
    if (ValueIn(ours_, name) != id && !moved.contains(name)) {
      return Error(
          Code::kUnavailable,
          fmt::format("the source lists {}, but has not sent it. Is it a shallow clone?", name));
    }
  }
  return Ok();
}

// It judges what was fetched, because the source may have changed since it was listed.
Status Puller::Guard(ScratchResults& results) {
  const std::size_t missing = DeletedBy(results).size();
  const std::string spared = run_.is_forced() ? "" : QUORATE_TRY(Spare(results));
  const bool loses_too_much = QUORATE_TRY(LosesTooMuch(results.moves()));
  const std::string left_out = JoinReasons(spared, QUORATE_TRY(HoldBack(results)));
  const std::vector<std::string> deleted = DeletedBy(results);
  if (run_.is_forced() && !deleted.empty()) {
    outcome_.ref_warning =
        JoinReasons(outcome_.ref_warning, "the forced run has deleted " + NameDeleted(deleted));
  }
  if (loses_too_much && !deleted.empty() && !run_.is_forced()) {
    outcome_.stop = JoinReasons(fmt::format("the source lacks {} of {} references ({})", missing,
                                            ours_.size(), NameDeleted(deleted)),
                                spared);
  } else if (!left_out.empty()) {
    outcome_.left_out = left_out;
    outcome_.basis = basis_;
    agreement_.reset();
  }
  // HEAD does not leave a spared branch, and does not go to a branch that was left out.
  if (new_head_ && (spared_.contains(head_) ||
                    (!ours_.contains(*new_head_) && !MovedBy(results).contains(*new_head_)))) {
    new_head_.reset();
  }
  return Ok();
}

// Drops the moves that would lose what others have set, and describes them.
Result<std::string> Puller::Spare(ScratchResults& results) {
  std::set<std::string> changed;
  for (const RefMove& move : results.moves()) {
    if (ours_.contains(move.name)) {
      changed.insert(move.name);
    }
  }
  const std::set<std::string> foreign = QUORATE_TRY(FindForeign(std::move(changed)));
  std::vector<std::string> rewound;
  std::vector<std::string> deleted;
  for (const RefMove& move : results.moves()) {
    if (foreign.contains(move.name) && (move.value.IsZero() || QUORATE_TRY(DropsCommits(move)))) {
      (move.value.IsZero() ? deleted : rewound).push_back(move.name);
      spared_.insert(move.name);
    }
  }
  DropWithColliding(results, spared_);
  return DescribeSpared(rewound, deleted);
}

// The snapshot may be newer than `ours_`. A move whose reference has changed since then fails in Commit().
Result<std::set<std::string>> Puller::FindForeign(std::set<std::string> names) {
  const txn::Snapshot snapshot = QUORATE_TRY(repository_->transactions().LocalSnapshot());
  return FindForeignRefs(snapshot, repository_->id(), run_.mirror(), std::move(names));
}

// Merging deletes branches, so some do not count while the default branch keeps its commits.
Result<bool> Puller::LosesTooMuch(const std::vector<RefMove>& moves) {
  constexpr std::size_t kMergedMax = 10;
  const std::size_t followed = ours_.size() - spared_.size();
  std::size_t deleted = 0;
  std::size_t branches = 0;
  for (const RefMove& move : moves) {
    deleted += move.value.IsZero() ? 1U : 0U;
    branches += move.value.IsZero() && move.name.starts_with("refs/heads/") ? 1U : 0U;
  }
  if (2 * deleted <= followed) {
    return false;
  }
  if (2 * (deleted - std::min(branches, kMergedMax)) > followed || !ours_.contains(head_) ||
      spared_.contains(head_)) {
    return true;
  }
  const auto head = std::ranges::find(moves, head_, &RefMove::name);
  return head != moves.end() && (head->value.IsZero() || QUORATE_TRY(DropsCommits(*head)));
}

// Drops the moves that a rule forbids, and describes them.
Result<std::string> Puller::HoldBack(ScratchResults& results) {
  const git::SharedSettings settings = QUORATE_TRY(CurrentSettings());
  service::CommitRules rules(InheritedRules(), {}, nullptr);
  std::set<std::string> held;
  std::set<std::string> reasons;
  for (const RefMove& move : results.moves()) {
    std::string refusal = QUORATE_TRY(RefusalOf(*settings, move));
    if (refusal.empty() && !ours_.contains(move.name)) {
      refusal = rules.RefusalOfNewRef(move.name);
    }
    if (!refusal.empty()) {
      held.insert(move.name);
      reasons.insert(std::move(refusal));
    }
  }
  DropWithColliding(results, held);
  if (held.empty()) {
    return std::string();
  }
  const access::Mirror& mirror = run_.mirror();
  const bool is_orphan = !mirror.calls_any_host && !run_.node().access().FindUser(mirror.added_by);
  return fmt::format(
      "changed at the source, but protected here: {} ({}){}", NameSome({held.begin(), held.end()}),
      NameSome({reasons.begin(), reasons.end()}),
      is_orphan ? "; the user who set up the mirror is deleted, and `mirror set` takes it over"
                : "");
}

Result<std::string> Puller::RefusalOf(const git::RepositorySettings& settings,
                                      const RefMove& move) {
  const git::RefAct act{.ref = move.name, .deletes = move.value.IsZero(), .forces = [&] {
                          return DropsCommits(move);
                        }};
  const service::Protections protections(settings.protections, InheritedRules());
  const service::Protections::Writer writer = WriterOfMirror(run_.node().access(), run_.mirror());
  // A tag takes nothing from a branch whose commits come from the same source. A protected tag does not follow the source.
  const auto has_other = [&](const std::string& ref) -> Result<bool> {
    const git::RefAct advance{.ref = ref, .forces = [] { return false; }};
    if (ref.starts_with("refs/heads/") && run_.mirror().Covers(ref) &&
        QUORATE_TRY(protections.ValidateOneRef(advance, writer)).empty()) {
      return false;
    }
    const txn::Snapshot snapshot = QUORATE_TRY(repository_->transactions().LocalSnapshot());
    return QUORATE_TRY(snapshot.FindRef(repository_->id(), ref)).has_value();
  };
  const service::Protections::Neighbors neighbors{.is_new = !ours_.contains(move.name),
                                                  .default_branch = new_head_ ? *new_head_ : head_,
                                                  .has = has_other};
  std::string refusal = QUORATE_TRY(protections.Validate(act, writer, neighbors));
  if (!refusal.empty() || !move.name.starts_with("refs/heads/")) {
    return refusal;
  }
  if (act.deletes) {
    return std::string(settings.deny_deletes ? "receive.denyDeletes" : "");
  }
  return std::string(settings.deny_non_fast_forwards && QUORATE_TRY(act.forces())
                         ? "receive.denyNonFastForwards"
                         : "");
}

// The repository's own rules for commits do not count, because its administrator has chosen the source.
Status Puller::ValidateCommits(const ScratchResults& results, objects::PackReceiver& pack) {
  const access::InheritedRules inherited = InheritedRules();
  if (!service::ValidatesCommits(inherited)) {
    return Ok();
  }
  if (repository_->objects().has_inherited_objects()) {  // Those would not count as new.
    return Error(Code::kUnavailable, "the fork is not ready yet; try again");
  }
  std::vector<git::ObjectId> tips;
  for (const RefMove& move : results.moves()) {
    if (!move.value.IsZero()) {
      tips.push_back(move.value);
    }
  }
  service::CommitRules rules(inherited, {.table = &run_.node().access()}, &pack);
  const std::string faults = QUORATE_TRY(rules.FindFaults(tips));
  return faults.empty()
             ? Ok()
             : Status(Error(Code::kInvalidArgument, "a commit of the source is refused: " +
                                                        service::FaultsInOneLine(faults)));
}

Result<bool> Puller::DropsCommits(const RefMove& move) {
  const std::string before = ValueIn(ours_, move.name);
  if (before.empty() || move.name.starts_with("refs/tags/")) {
    return !before.empty();
  }
  const service::ScratchRepository::Job job{
      .repository = service::kFetched,
      .arguments = {"merge-base", "--is-ancestor", before, move.value.ToHex()}};
  return QUORATE_TRY(scratch_->Try(job)).status != 0;
}

Status Puller::FeedRevisions(const ScratchResults& results, bool is_whole,
                             const query::Sink& input) const {
  QUORATE_TRY(results.FeedTips(/*excludes_old=*/false, input));
  const std::set<std::string_view> moved = MovedBy(results);
  for (const auto& [name, id] : ours_) {
    if (!is_whole || !moved.contains(name)) {
      QUORATE_TRY(input(fmt::format("{}{}\n", is_whole ? "" : "^", id)));
    }
  }
  return Ok();
}

// Each move expects its old value, so it overwrites no push that follows the removal of the mirror.
Status Puller::Commit(const ScratchResults& results) {
  outcome_.refs = results.moves().size();
  if (results.moves().empty() && !new_head_) {
    return Ok();
  }
  const auto send = [&results](const query::Sink& pack) { return results.SendPack(pack); };
  const auto plan = [&](query::Repo& /*repo*/) -> Result<service::RefPlan> {
    QUORATE_TRY(run_.CheckStillWanted());
    return service::RefPlan{.moves = results.moves(), .head = new_head_};
  };
  const git::SharedSettings settings = QUORATE_TRY(CurrentSettings());
  const auto validate = [&](objects::PackReceiver& pack) { return ValidateCommits(results, pack); };
  const Status imported = service::ImportPack(run_.worker(), run_.context(), repository_, send,
                                              plan, git::FsckRulesOf(*settings), validate);
  return imported ? Ok() : WithAdviceOnFlaws(imported.error(), repository_->name());
}

Status Puller::CommitWithAgreement(const ScratchResults& results) {
  QUORATE_TRY(spared_.empty() ? Ok() : PinAgreement(*repository_, run_.mirror()));
  QUORATE_TRY(Commit(results));
  return agreement_ ? WriteAgreement(*repository_, run_.mirror(), *agreement_) : Ok();
}

Result<bool> HasNoNews(Run& run, const Listing& theirs, const service::RepositoryView& stored) {
  return !QUORATE_TRY(NewHeadOf(run.mirror(), theirs, stored)) &&
         QUORATE_TRY(run.ListOwn(stored)) == theirs.refs &&
         !QUORATE_TRY(NeedsAgreement(run.mirror(), theirs, stored));
}

}  // namespace

Result<Outcome> Pull(Run& run) {
  const Listing theirs = QUORATE_TRY(run.ListRemote());
  if (const Result<service::RepositoryView> stored = run.ReadStored();
      stored && run.RecallMissing(*stored) && !run.searches_all()) {
    Outcome known = run.Repeat(theirs, *stored);
    if (!known.left_out.empty() || QUORATE_TRY(HasNoNews(run, theirs, *stored))) {
      NoteUncopiedFiles(run.missing(), known);
      known.ref_warning = WarnOfUnmatched(run.mirror(), theirs.refs);
      return known;
    }
  }
  service::RepositoryHandle repository = QUORATE_TRY(run.OpenRepository());
  return Puller(run, theirs, std::move(repository)).Finish();
}

}  // namespace quorate::mirror
