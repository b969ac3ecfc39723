#include "service/read/repository_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "git/complaints.h"
#include "git/pack/pack_stream_check.h"
#include "objects/damage_watch.h"
#include "service/authorize.h"
#include "service/read/query_child.h"
#include "service/read/tag_view.h"
#include "service/repository_settings.h"
#include "txn/git_view.h"

namespace quorate::service {
namespace {

// Whether the command prints only objects, which their reader hashes.
bool PrintsObjects(const query::GitCommand& command) {
  std::size_t at = 0;
  while (at + 2 < command.arguments.size() && command.arguments[at] == "-c") {
    at += 2;
  }
  return command.arguments[at] == "cat-file" || command.arguments[at] == "pack-objects";
}

std::optional<query::Ref> RefOf(const git::AdvertisedRef& shown) {
  return shown.id.IsZero()
             ? std::nullopt
             : std::optional(query::Ref{std::string(shown.name), shown.id, shown.peeled});
}

}  // namespace

RepositoryReader::RepositoryReader(Worker& worker, RepositoryHandle repository,
                                   const ReadOptions& options, bool hides)
    : worker_(worker),
      repository_(std::move(repository)),
      hides_(hides),
      in_quarantine_(options.quarantine != nullptr),
      own_objects_(options.objects != nullptr ? nullptr
                   : options.quarantine != nullptr
                       ? options.quarantine->NewSource(options.with_store)
                       : repository_->objects().NewQuerySource()),
      objects_(options.objects != nullptr ? *options.objects : *own_objects_),
      repo_(repository_->format(), objects_, *this, worker.services().query_caches) {
}

Result<std::unique_ptr<RepositoryReader>> RepositoryReader::Open(Worker& worker,
                                                                 const RequestContext& context,
                                                                 RepositoryHandle repository,
                                                                 const ReadOptions& options) {
  QUORATE_TRY(worker.cancelled().stop_requested() ? ClientGone() : Ok());
  cluster::Node& node = worker.services().deps.node;
  QUORATE_TRY(Authorize(node.access(), context, Action::kRead, repository->name()));
  const bool hides = !context.is_gitlab &&
                     !Authorize(node.access(), context, Action::kSeeHiddenRefs, repository->name());
  // A follower of a new fork may not have applied the removal of its inherited objects yet.
  const bool skips_barrier =
      options.may_skip_barrier &&
      (options.quarantine != nullptr ||
       (node.membership().CheckContact() && !repository->objects().has_inherited_objects()));
  auto reader = std::make_unique<RepositoryReader>(worker, std::move(repository), options, hides);
  if (options.snapshot != nullptr) {
    QUORATE_TRY(reader->Adopt(*options.snapshot));
  } else if (!skips_barrier) {
    QUORATE_TRY(reader->CatchUp());
  }
  // GitLab's repositories are not imported in this way.
  if (!context.is_gitlab && !options.allows_import) {
    QUORATE_TRY(reader->CatchUp());
    QUORATE_TRY(CheckNotImporting(*QUORATE_TRY(ReadSettings(*reader->view_))));
  }
  return reader;
}

Result<std::unique_ptr<RepositoryReader>> RepositoryReader::OpenShared(Worker& worker,
                                                                       RepositoryHandle repository,
                                                                       txn::Snapshot snapshot) {
  auto reader = std::make_unique<RepositoryReader>(worker, std::move(repository), ReadOptions(),
                                                   /*hides=*/true);
  QUORATE_TRY(reader->Adopt(std::move(snapshot)));
  return reader;
}

Status RepositoryReader::Adopt(txn::Snapshot snapshot) {
  view_ = QUORATE_TRY(ViewOf(*repository_, std::move(snapshot)));
  if (hides_) {
    hidden_ = QUORATE_TRY(ReadSettings(*view_))->hidden_from_fetches;
  }
  return Ok();
}

Result<bool> RepositoryReader::CatchUp() {
  if (view_) {
    return false;
  }
  QUORATE_TRY(Adopt(QUORATE_TRY(worker_.CurrentSnapshot(repository_->transactions()))));
  return true;
}

std::string RepositoryReader::ObjectsKey() {
  return fmt::format("{} {}", repository_->partition().value,
                     repository_->objects().newest_drop().value);
}

Result<std::optional<std::string>> RepositoryReader::SnapshotKey() {
  if (in_quarantine_ || own_objects_ == nullptr) {
    return std::optional<std::string>();
  }
  QUORATE_TRY(CatchUp());
  const Position position = view_->snapshot.position();
  return std::optional(fmt::format("{} {} {}", position.lsn.value, position.term.value, hides_));
}

Result<std::optional<query::Ref>> RepositoryReader::FindRef(std::string_view name) {
  QUORATE_TRY(CatchUp());
  const std::optional<txn::RefValue> value =
      name == "HEAD" ? view_->info.head
                     : QUORATE_TRY(view_->snapshot.FindRef(view_->info.id, name));
  if (!value || hidden_.Hides(name)) {
    return std::optional<query::Ref>();
  }
  return RefOf(QUORATE_TRY(txn::ShowRef(view_->snapshot, view_->info, name, *value)));
}

Status RepositoryReader::ForEachRef(std::string_view prefix, std::string_view first,
                                    const query::Visit<query::Ref>& visit) {
  QUORATE_TRY(CatchUp());
  return txn::ShowRefs(view_->snapshot, view_->info, {.prefix = prefix, .first = first}, hidden_,
                       [&visit](const git::AdvertisedRef& shown) {
                         const std::optional<query::Ref> ref = RefOf(shown);
                         return ref ? visit(*ref) : Ok();
                       });
}

Result<std::string> RepositoryReader::HeadTarget() {
  QUORATE_TRY(CatchUp());
  return hidden_.Hides("HEAD") ? "" : view_->info.head.symref;
}

Result<std::optional<git::ObjectId>> RepositoryReader::RecentHead() {
  const RepositoryView view =
      view_ ? *view_
            : QUORATE_TRY(
                  ViewOf(*repository_, QUORATE_TRY(repository_->transactions().LocalSnapshot())));
  const git::ObjectId id =
      QUORATE_TRY(txn::ShowRef(view.snapshot, view.info, "HEAD", view.info.head)).id;
  return id.IsZero() ? std::nullopt : std::optional(id);
}

Result<query::GitOutcome> RepositoryReader::RunGit(const query::GitCommand& command,
                                                   const query::Sink& output) {
  QUORATE_TRY(PrintsObjects(command) ? Ok() : repository_->objects().damage().CheckMayTrustGit());
  const bool is_first = !grant_;
  if (is_first) {
    const WorkClass work = in_quarantine_        ? WorkClass::kQuarantineProcess
                           : command.is_download ? WorkClass::kDownloadProcess
                                                 : WorkClass::kQueryProcess;
    grant_.emplace(QUORATE_TRY(worker_.Admit(work, command.memory_bytes)));
  }
  Result<query::GitOutcome> outcome = RunWatched(command, output);
  if (is_first) {
    grant_.reset();
  }
  // The process may have lost its files, and then its refusal says nothing about the repository.
  QUORATE_TRY(outcome && outcome->status != 0 ? Pace() : Ok());
  return outcome;
}

// `git pack-objects --stdout` copies a damaged object without noticing. Other commands name it, and may still succeed.
Result<query::GitOutcome> RepositoryReader::RunWatched(const query::GitCommand& command,
                                                       const query::Sink& output) {
  objects::DamageWatch& damage = repository_->objects().damage();
  std::optional<git::PackStreamCheck> pack;
  if (command.arguments.front() == "pack-objects" &&
      std::ranges::count(command.arguments, "--stdout") > 0 && command.then.empty()) {
    pack.emplace(repository_->format(), damage.NewIdCheck());
  }
  const query::Sink checked = [&](std::string_view bytes) {
    return !pack || pack->Update(bytes)
               ? output(bytes)
               : damage.Reported(Status(Error(Code::kCorruption, "a stored object is damaged")));
  };
  Result<query::GitOutcome> outcome = RunAdmitted(command, grant_->limits, checked);
  if (outcome && (outcome->status > 1 || git::Complains(outcome->errors, git::Complaint::kError))) {
    damage.Examine(outcome->errors);
  }
  return outcome;
}

Result<query::GitOutcome> RepositoryReader::RunAdmitted(const query::GitCommand& command,
                                                        const env::ChildLimits& limits,
                                                        const query::Sink& output) {
  if (!command.sees_tags) {
    return RunQueryChild(worker_, objects_, command, limits, output);
  }
  QUORATE_TRY(CatchUp());
  QUORATE_CHECK(view_.has_value());
  const auto tags = QUORATE_TRY(MakeTagView(worker_.services(), *view_));
  query::GitCommand on_view = command;
  on_view.environment.push_back("GIT_DIR=" + tags->path());
  return RunQueryChild(worker_, objects_, on_view, limits, output);
}

Status RepositoryReader::Pace() {
  QUORATE_TRY(worker_.Pace());
  return repository_->closing().stop_requested()
             ? Error(Code::kUnavailable, "the repository is being closed")
             : Ok();
}

}  // namespace quorate::service
