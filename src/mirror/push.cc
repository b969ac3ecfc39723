#include "mirror/push.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "git/object/parsed_object.h"
#include "mirror/leases.h"
#include "mirror/lfs_files.h"
#include "query/history/ancestry.h"
#include "service/read/repository_reader.h"
#include "service/repository_settings.h"

namespace quorate::mirror {
namespace {

constexpr std::string_view kPushed = "source.git";

service::ScratchRepository::Job PushJobOf(std::span<const RefPush> pushes) {
  service::ScratchRepository::Job job{.repository = kPushed,
                                      .arguments = {"push", "--quiet", "--porcelain", "origin"},
                                      .config = {{"advice.pushUpdateRejected", "false"}}};
  for (const RefPush& push : pushes) {
    job.arguments.push_back(fmt::format("--force-with-lease={}:{}", push.name, push.theirs));
    job.arguments.push_back(fmt::format("{}:{}", push.ours, push.name));
  }
  return job;
}

// What a failed `git push --porcelain` reports.
struct PushReport {
  std::set<std::string> taken{};
  std::vector<std::string> refused{};  // By the target, each with its reason.
  std::vector<std::string>
      failed{};  // For example because the target has changed since it was listed.

  // FLAG TAB FROM:TO TAB SUMMARY
  Status Add(std::string_view line) {
    const std::string_view flag = TakeLine(line, '\t');
    if (flag.size() != 1) {
      return Ok();
    }
    TakeLine(line, ':');
    const std::string_view name = TakeLine(line, '\t');
    if (flag != "!") {
      taken.emplace(name);
    } else {
      constexpr std::size_t kReasonBytesMax = 2000;
      auto& list = git::TakePrefix(line, "[remote rejected] ") ? refused : failed;
      list.push_back(fmt::format("{} {}", name, line.substr(0, kReasonBytesMax)));
    }
    return Ok();
  }
};

// Without the names that the mirror leaves alone. Their leases stay stored.
struct ComparedRefs {
  RefValues ours{};
  RefValues theirs{};
  RefValues leases{};
  std::string warning{};
  std::string left_out{};

  bool is_current() const { return std::ranges::includes(theirs, ours) && leases == ours; }
};

Result<ComparedRefs> ReadCompared(Run& run, const Listing& theirs,
                                  const service::RepositoryView& view) {
  const git::SharedSettings settings = QUORATE_TRY(service::ReadSettings(view));
  ComparedRefs refs{.theirs = theirs.refs};
  refs.ours = QUORATE_TRY(run.ListOwn(view));
  refs.leases = QUORATE_TRY(ReadLeases(view.snapshot, run.mirror().id));
  refs.warning = WarnOfUnmatched(run.mirror(), refs.ours);
  for (RefValues* side : {&refs.theirs, &refs.leases}) {
    std::erase_if(*side,
                  [&](const auto& ref) { return settings->hidden_from_fetches.Hides(ref.first); });
  }
  std::vector<std::string> skipped;
  for (const auto& [name, ref] : theirs.symbolic) {  // A push would move the branch that it names.
    const std::string ours = ValueIn(refs.ours, name);
    const std::string sent = ValueIn(refs.ours, ref.target);
    if (!ours.empty() && ours != (sent.empty() ? ref.id : sent)) {
      skipped.push_back(name);
    }
    refs.leases.erase(name);
    refs.ours.erase(name);
  }
  if (!skipped.empty()) {
    refs.left_out =
        fmt::format("symbolic at the target, and so not sent: {}; change the target or \"refs\"",
                    NameSome(skipped));
  }
  return refs;
}

Result<std::optional<git::ObjectId>> FindCommit(query::Repo& repo, const std::string& hex) {
  const std::optional<git::ObjectId> id = git::ObjectId::FromHex(repo.format(), hex);
  if (!id || !QUORATE_TRY(repo.FindInfo(*id))) {
    return std::optional<git::ObjectId>();
  }
  return repo.Peel(*id, git::ObjectType::kCommit);
}

Result<bool> IsForward(query::Repo& repo, const std::string& from, const std::string& to) {
  const std::optional<git::ObjectId> before = QUORATE_TRY(FindCommit(repo, from));
  const std::optional<git::ObjectId> after = QUORATE_TRY(FindCommit(repo, to));
  if (!before || !after) {
    return false;
  }
  return query::IsAncestor(repo, *before, *after);
}

std::string DescribeDiverged(const PushPlan& plan) {
  return fmt::format("others have changed {} at the target; \"force\" overwrites that{}{}",
                     NameSome(plan.diverged),
                     plan.foreign.empty() ? "" : ", and deletes what only the target has: ",
                     NameDeleted({plan.foreign.begin(), plan.foreign.end()}));
}

// The part of a push that needs the open repository.
class Pusher {
 public:
  Pusher(Run& run, const Listing& theirs, service::RepositoryHandle repository)
      : run_(run), theirs_(theirs), repository_(std::move(repository)) {}

  Result<Outcome> Finish();

 private:
  Result<PushPlan> Prepare();
  Status ListLfsRevisions(query::Repo& repo, const PushPlan& plan);
  Status Send(std::vector<RefPush> pushes);
  Status SendTogether(std::span<const RefPush> pushes);
  Result<bool> SendInParts(std::span<const RefPush> pushes);
  Status Record(std::span<const RefPush> pushes, std::string RefPush::*lease);

  Run& run_;
  const Listing& theirs_;
  const service::RepositoryHandle repository_;
  Outcome outcome_;
  ComparedRefs refs_;
  std::string head_;
  std::string basis_;
  std::string new_history_;  // For the search of LFS files: ID and ^ID, one a line.
  std::string whole_history_;
  std::vector<std::string> deleted_;
  std::vector<std::string> refused_;
  std::string refusal_;    // The words of the target.
  Status failure_ = Ok();  // Of a push after which the others could continue.
  int splits_of_deletions_ = 0;
  int splits_of_updates_ = 0;
  std::unique_ptr<service::ScratchRepository> scratch_;
};

Result<Outcome> Pusher::Finish() {
  scratch_ = QUORATE_TRY(run_.OpenScratch(*repository_));
  PushPlan plan = QUORATE_TRY(Prepare());
  QUORATE_TRY(run_.CheckStillWanted());
  QUORATE_TRY(WriteLeases(*repository_, run_.mirror().id, plan.settled, refs_.leases));
  if (!whole_history_.empty() || run_.missing().count > 0) {
    const auto feed = [this](bool is_whole, const query::Sink& input) {
      return input(is_whole ? whole_history_ : new_history_);
    };
    QUORATE_TRY(
        CopyLfsFiles(run_, *repository_, {*scratch_, kPushed, feed, theirs_.refs}, outcome_));
  }
  QUORATE_TRY(Send(std::move(plan.pushes)));
  std::erase_if(deleted_,
                [&plan](const std::string& name) { return !plan.foreign.contains(name); });
  if (!deleted_.empty()) {
    outcome_.ref_warning =
        JoinReasons(outcome_.ref_warning,
                    "the forced run has deleted " + NameDeleted(deleted_) + " at the target");
  }
  if (!plan.diverged.empty()) {
    outcome_.basis = outcome_.refs == 0 && outcome_.left_out.empty() ? basis_ : "";
    outcome_.left_out = JoinReasons(DescribeDiverged(plan), outcome_.left_out);
  }
  outcome_.left_out = JoinReasons(outcome_.left_out, refs_.left_out);
  if (!refused_.empty()) {
    outcome_.left_out = JoinReasons(
        outcome_.left_out, JoinReasons("the target refuses " + NameSome(refused_), refusal_));
    outcome_.basis.clear();  // It may accept them later.
  }
  return outcome_;
}

// Copies what the run needs of a snapshot.
Result<PushPlan> Pusher::Prepare() {
  const service::RepositoryView view = QUORATE_TRY(run_.ReadCurrent(*repository_));
  run_.WatchObjects(repository_, view.snapshot.lsn());
  QUORATE_TRY(run_.RecallMissing(view));
  outcome_ = run_.Unchanged(view);
  head_ = view.info.head.symref;
  basis_ = run_.BasisOf(theirs_, view);
  const auto reader = QUORATE_TRY(service::RepositoryReader::Open(
      run_.worker(), run_.context(), repository_, {.snapshot = &view.snapshot}));
  query::Repo& repo = reader->repo();
  refs_ = QUORATE_TRY(ReadCompared(run_, theirs_, view));
  outcome_.ref_warning = refs_.warning;
  PushPlan plan = QUORATE_TRY(PlanPush({refs_.ours, refs_.theirs, refs_.leases}, run_.is_forced(),
                                       std::bind_front(IsForward, std::ref(repo))));
  QUORATE_TRY(
      scratch_->AddRepository(kPushed, repo, service::ScratchRepository::Contents::kObjects));
  // A repository that never had an LFS file has none to send, but may have pointers.
  if (run_.searches_all() || run_.missing().count > 0 ||
      QUORATE_TRY(view.snapshot.HasHadLfsFiles())) {
    QUORATE_TRY(ListLfsRevisions(repo, plan));
  }
  return plan;
}

Status Pusher::ListLfsRevisions(query::Repo& repo, const PushPlan& plan) {
  for (const RefPush& push : plan.pushes) {
    new_history_ += push.ours.empty() ? "" : push.ours + "\n";
  }
  whole_history_ = new_history_;
  for (const auto& [name, id] : theirs_.refs) {
    whole_history_ += ValueIn(refs_.ours, name) == id ? id + "\n" : "";
    if (QUORATE_TRY(FindCommit(repo, id))) {
      new_history_ += fmt::format("^{}\n", id);
    }
  }
  return Ok();
}

Status Pusher::Send(std::vector<RefPush> pushes) {
  constexpr std::size_t kRefsAtOnce = 200;
  // Values that an earlier run has offered go last, so that they do not use up the splits.
  std::stable_partition(pushes.begin(), pushes.end(), [this](const RefPush& push) {
    return push.ours.empty() || !ValueIn(refs_.leases, push.name).starts_with(push.ours);
  });
  // Many servers make the first branch that they get their default branch.
  std::stable_partition(pushes.begin(), pushes.end(), [this](const RefPush& push) {
    return push.ours.empty() || push.name == head_;
  });
  for (std::span<const RefPush> rest = pushes; !rest.empty();) {
    const bool goes_alone = theirs_.refs.empty() && rest.front().name == head_;
    const std::span<const RefPush> some =
        rest.first(goes_alone ? 1 : std::min(kRefsAtOnce, rest.size()));
    rest = rest.subspan(some.size());
    QUORATE_TRY(Record(some, &RefPush::lease));
    QUORATE_TRY(SendTogether(some));
  }
  return failure_;
}

Status Pusher::SendTogether(std::span<const RefPush> pushes) {
  const service::ScratchRepository::Job job = PushJobOf(pushes);
  PushReport report;
  const query::GitOutcome sent = QUORATE_TRY(scratch_->Try(
      job,
      query::RecordSplitter('\n', [&report](std::string_view line) { return report.Add(line); })));
  std::vector<RefPush> taken(pushes.begin(), pushes.end());
  if (sent.status != 0) {
    std::erase_if(taken,
                  [&report](const RefPush& push) { return !report.taken.contains(push.name); });
  }
  outcome_.refs += taken.size();
  for (const RefPush& push : taken) {
    if (push.ours.empty()) {
      deleted_.push_back(push.name);
    }
  }
  QUORATE_TRY(Record(taken, &RefPush::ours));
  if (taken.size() + report.refused.size() < pushes.size()) {
    failure_ = service::ScratchRepository::FailureOf(
        job, {.status = sent.status, .errors = sent.errors + NameSome(report.failed)});
    return report.failed.empty() ? failure_ : Ok();
  }
  if (report.refused.empty() || (taken.empty() && QUORATE_TRY(SendInParts(pushes)))) {
    return Ok();
  }
  if (refused_.empty()) {
    refusal_ = service::ScratchRepository::FailureOf(job, sent).message();
  }
  refused_.insert(refused_.end(), report.refused.begin(), report.refused.end());
  return Ok();
}

// A pre-receive hook refuses a whole push for one reference. Returns false if the push cannot be split further.
Result<bool> Pusher::SendInParts(std::span<const RefPush> pushes) {
  constexpr int kSplitsMax = 16;
  auto first = static_cast<std::size_t>(
      std::ranges::count_if(pushes, [](const RefPush& push) { return push.ours.empty(); }));
  if (first == 0 || first == pushes.size()) {
    int& splits = first == 0 ? splits_of_updates_ : splits_of_deletions_;
    if (pushes.size() == 1 || splits == kSplitsMax) {
      return false;
    }
    ++splits;
    first = pushes.size() / 2;
  }
  QUORATE_TRY(SendTogether(pushes.first(first)));
  QUORATE_TRY(SendTogether(pushes.subspan(first)));
  return true;
}

Status Pusher::Record(std::span<const RefPush> pushes, std::string RefPush::*lease) {
  RefValues changes;
  for (const RefPush& push : pushes) {
    changes.emplace(push.name, push.*lease);
  }
  return WriteLeases(*repository_, run_.mirror().id, changes, refs_.leases);
}

}  // namespace

// The snapshot is taken after the listing. So it is at least as new as any value that another node has sent by then, and
// the target refuses the push if it has got a newer one since.
Result<Outcome> Push(Run& run) {
  const Listing theirs = QUORATE_TRY(run.ListRemote());
  if (const Result<service::RepositoryView> stored = run.ReadStored();
      stored && run.RecallMissing(*stored) && !run.searches_all()) {
    const ComparedRefs refs = QUORATE_TRY(ReadCompared(run, theirs, *stored));
    Outcome known = run.Repeat(theirs, *stored);
    if (!known.left_out.empty() || refs.is_current()) {
      known.ref_warning = refs.warning;
      known.left_out = known.left_out.empty() ? refs.left_out : known.left_out;
      return known;
    }
  }
  service::RepositoryHandle repository = QUORATE_TRY(run.OpenRepository());
  return Pusher(run, theirs, std::move(repository)).Finish();
}

}  // namespace quorate::mirror
