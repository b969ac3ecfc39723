#include "cluster/maintenance.h"

#include <fmt/format.h>

#include <utility>

#include "base/codes.h"
#include "cluster/common/archive_link.h"
#include "cluster/housekeeping/object_tasks.h"
#include "cluster/housekeeping/remember_purged.h"
#include "cluster/other_nodes.h"
#include "cluster/partition/history_age.h"
#include "env/wait.h"
#include "git/object/lfs_pointer.h"
#include "txn/blocking.h"
#include "txn/run_transaction.h"

namespace quorate::cluster {
namespace {

// These limit the attempts to become the leader.
constexpr std::chrono::seconds kLeadTimeout(10);
constexpr std::chrono::milliseconds kPause(200);

env::Retry RetryWhileOpen(Repository& repository) {
  const auto timeout = repository.transactions().pace().Extend(kLeadTimeout);
  return env::Retry({.pause = kPause,
                     .attempts = static_cast<int>(timeout / kPause),
                     .cancelled = env::OnStop(repository.closing())});
}

}  // namespace

// Changes of objects are not passed on to a leader.
Status Maintenance::TakeLead(Repository& repository) {
  for (env::Retry retry = RetryWhileOpen(repository);
       !repository.transactions().status().leading;) {
    // There may be no leader just now.
    static_cast<void>(deps_.ask_for_lead(repository.partition()));
    if (!retry.Pause()) {
      return Error(Code::kUnavailable,
                   fmt::format("this node cannot lead {} now; try again", repository.name()));
    }
  }
  return Ok();
}

// An election or an administrator may take the leadership away before or during the commit. The transaction is then
// staged again.
Status Maintenance::CommitAsLeader(Repository& repository, const std::string& actor,
                                   const std::function<Status(txn::Transaction&)>& stage) {
  QUORATE_TRY(TakeLead(repository));
  env::Retry retry = RetryWhileOpen(repository);
  const auto recovers = [&](const Error& error) {
    return WasInterrupted(error.code()) && retry.Pause() && TakeLead(repository);
  };
  return txn::StatusOf(txn::RunTransaction(repository.transactions(),
                                           {.actor = actor, .recovers = recovers}, stage));
}

Result<PruneReport> Maintenance::Prune(Repository& repository, PruneOptions options) {
  QUORATE_TRY(deps_.membership.CheckMayLead(repository.name()));
  if (!options.without_archive) {
    static_cast<void>(
        deps_.archive.CatchUp(repository.name()));  // Otherwise the report says that objects stay.
    options.archived = deps_.archive.ArchivedUpTo(repository.partition());
  }
  const bool counts_age =
      options.grace.count() > 0 && options.named.empty() && options.named_lfs_files.empty();
  if (counts_age) {
    const txn::Snapshot snapshot = QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
    options.last_old =
        QUORATE_TRY(FindLastOld(snapshot, deps_.metadata.running_time, options.grace));
  }
  std::optional<ChosenLeaders::Hold> hold;
  if (deps_.others != nullptr) {
    hold.emplace(deps_.others->services().chosen_leaders(), repository.partition());
  }
  bool may_have_removed = false;
  for (env::Retry retry = RetryWhileOpen(repository);;) {
    Result<PruneReport> report = repository.Prune(options);
    if (report) {
      const Result<txn::Snapshot> applied = txn::AwaitSnapshot(repository.transactions());
      QUORATE_TRY(report->entry == Lsn{} ? applied : txn::AfterCommit(applied));
      if (counts_age && !options.fork_is_complete) {
        report->waits_for_version = !deps_.metadata.running_time.ages_data();
        // The next call can then tell the age of today's changes. After a failure, housekeeping stamps them.
        static_cast<void>(StampChanges(repository.transactions(), deps_.metadata.running_time));
      }
      return report;
    }
    // The next leader may have replaced the entry. A new plan then finds the same objects.
    const bool is_unknown = report.error().code() == Code::kOutcomeUnknown;
    may_have_removed |= is_unknown;
    const bool needs_lead = is_unknown ? !repository.transactions().status().leading
                                       : report.error().code() == Code::kNotLeader;
    if (needs_lead) {
      // There may be no leader just now.
      static_cast<void>(deps_.ask_for_lead(repository.partition()));
    }
    if (!needs_lead || !retry.Pause()) {
      return may_have_removed ? Error(Code::kOutcomeUnknown, report.error().message())
                              : std::move(report).error();
    }
  }
}

Result<PurgeReport> Maintenance::Purge(Repository& repository,
                                       const std::vector<git::ObjectId>& objects,
                                       std::stop_token cancelled,
                                       const std::function<void(std::string_view)>& on_step,
                                       Erasure erasure, std::vector<Sha256Digest> lost_lfs_files) {
  QUORATE_TRY(deps_.membership.CheckMayLead(repository.name()));
  PruneOptions options{.grace = deps_.prune_grace,
                       .cancelled = std::move(cancelled),
                       .on_step = on_step,
                       .archived = deps_.archive.ArchivedUpTo(repository.partition()),
                       .without_archive = true};
  if (repository.objects().has_inherited_objects()) {
    QUORATE_TRY(Prune(repository, options));
  }
  for (const git::ObjectId& id : objects) {
    if (id.format() == repository.format()) {
      options.named.push_back(id);
    }
    if (const auto file = git::ParseLfsId(id.ToHex())) {
      options.named_lfs_files.push_back(*file);
    }
  }
  options.lost_lfs_files = std::move(lost_lfs_files);
  PurgeReport report{.removed = QUORATE_TRY(Prune(repository, options)), .missed = {}};
  if (report.removed.still_reached.empty() &&
      deps_.metadata.version.in_use() >= kVersionOfPurgedIds &&
      !QUORATE_TRY(RememberPurged(repository, objects, options.cancelled))) {
    report.removed = QUORATE_TRY(Prune(repository, options));  // No write brings them a third time.
  }
  if (report.removed.still_reached.empty()) {
    // Also if there was nothing to remove: an earlier call may have been cut off, or have missed a node.
    const Lsn entry = repository.transactions().status().applied;
    report.missed = deps_.object_tasks.Erase(repository, entry, erasure, on_step);
    if (deps_.others != nullptr) {
      deps_.others->services().missed_purges().Note(repository.partition(), entry, report.missed);
    }
  }
  return report;
}

Result<objects::RepackReport> Maintenance::Repack(Repository& repository,
                                                  const RepackOptions& options,
                                                  std::vector<NodeId>& missed) {
  Result<objects::RepackReport> report = objects::RepackReport();
  const auto here = [&] { report = repository.Repack(options); };
  if (options.unshares) {
    missed = deps_.object_tasks.Unshare(repository, here, options.cancelled);
  } else {
    here();
  }
  return report;
}

void Maintenance::OnErased(std::function<void()> forget) {
  deps_.object_tasks.OnErased(std::move(forget));
}

}  // namespace quorate::cluster
