// The steps that a worker of the Archiver takes for one repository.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "archive/write/archiver.h"
#include "archive/write/expiry.h"
#include "archive/write/fork_sharing.h"
#include "archive/write/repository_writer.h"
#include "base/catch_exceptions.h"
#include "cluster/common/no_local_replica.h"
#include "cluster/common/replica_holds.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/rpc/wait_until_current.h"
#include "env/wait.h"

namespace quorate::archive {
namespace {

using Handle = std::shared_ptr<cluster::Repository>;

constexpr std::int64_t kPauseSeconds = 4;  // Between two segments of a repository.
constexpr std::int64_t kRetrySeconds = 10;
constexpr std::int64_t kOriginFirstSeconds = 600;
constexpr std::int64_t kHousekeepingPauseSeconds = 60;
constexpr std::chrono::seconds kCatchUpTimeout(10);
constexpr std::chrono::milliseconds kPoll(10);
constexpr std::chrono::seconds kTipsTrustedFor = std::chrono::minutes(10);

// Waits for a callback of the node, which may have no majority.
template <class T, class Begin>
Result<T> AwaitBriefly(const txn::Pace& pace, const std::stop_token& cancelled,
                       const Begin& begin) {
  const auto timeout = pace.Extend(std::chrono::seconds(5));
  return env::Await<Result<T>>({.timeout = timeout, .cancelled = env::OnStop(cancelled)}, begin)
      .value_or(Error(Code::kUnavailable, "the repository does not answer"));
}

Result<Handle> Open(cluster::Node& node, const std::string& name,
                    const std::stop_token& cancelled) {
  return AwaitBriefly<Handle>(node.meta().pace(), cancelled,
                              [&](auto done) { node.repositories().Find(name, std::move(done)); });
}

// With all that the group had committed before the call.
Result<txn::Snapshot> ReadCurrent(cluster::Repository& repository,
                                  const std::stop_token& cancelled) {
  return AwaitBriefly<txn::Snapshot>(repository.transactions().pace(), cancelled, [&](auto done) {
    repository.transactions().ReadSnapshot(std::move(done));
  });
}

Result<bool> HasChangeAfter(const cluster::StoredRepository& stored, Lsn lsn) {
  return QUORATE_TRY(stored.snapshot.FindChangeAfter(stored.id, lsn)).has_value();
}

}  // namespace

// `listed`: how far the archive was found to be. Otherwise the recorded position counts, if it is of this history.
Result<Archiver::Lag> Archiver::Measure(const cluster::StoredRepository& stored,
                                        std::optional<Lsn> listed) const {
  Lag lag{.archived = listed.value_or(Lsn{}), .is_certain = listed.has_value()};
  if (!listed) {
    const txn::Snapshot meta = QUORATE_TRY(deps_.node.meta().LocalSnapshot());
    if (const auto position = QUORATE_TRY(FindPosition(meta, stored.partition, identity_.id()))) {
      const auto own = QUORATE_TRY(FindStamp(stored, position->lsn()));
      lag.is_certain = own && own->transaction_id == position->transaction_id;
      lag.archived = lag.is_certain ? position->lsn() : Lsn{};
    }
  }
  const std::optional<Lsn> next =
      QUORATE_TRY(stored.snapshot.FindChangeAfter(stored.id, lag.archived));
  const auto first = next ? QUORATE_TRY(FindStamp(stored, *next)) : std::nullopt;
  if (first) {
    lag.oldest = first->time_unix_micros;
  }
  lag.is_certain = lag.is_certain || !first;
  return lag;
}

void Archiver::RunWorker() {
  MutexLock lock(mutex_);
  while (!ready_.empty() && !cancelled_.stop_requested()) {
    const PartitionId partition = ready_.front();
    ready_.pop_front();
    const auto found = entries_.find(partition);
    if (found == entries_.end() || found->second.running) {
      continue;
    }
    Entry& entry = found->second;
    Entry work = entry;  // Rounds continue changing the entry.
    entry.running = true;
    entry.due = entry.compares = entry.must_open = false;
    lock.Unlock();
    const Result<Next> next = CatchExceptions([&] { return Work(partition, work); });
    lock.Lock();
    FinishWork(partition, work, next);
  }
  --workers_;
}

void Archiver::FinishWork(PartitionId partition, const Entry& work, const Result<Next>& next) {
  Entry& entry = entries_.at(partition);
  entry.running = false;
  entry.archived_state =
      next ? work.archived_state
           : nullptr;  // After a failure, the archive may have more than is known.
  entry.timeline = entry.archived_state == nullptr ? 0 : entry.archived_state->timeline();
  entry.fits_position = false;
  entry.name = work.name;
  entry.term = work.term;
  entry.lag = work.lag;
  entry.seen = std::min(entry.seen, work.seen);  // The next round measures what has come since.
  entry.not_before = next ? work.not_before : Now() + kRetrySeconds;
  entry.recheck_at = std::max(entry.recheck_at, work.recheck_at);
  entry.housekeeping_at = work.housekeeping_at;
  entry.origin_until = work.origin_until;
  if (next && *next == Next::kNothing) {
    entry.unchecked = entry.unchecked && entry.compares;  // A round has asked again meanwhile.
    entry.due_since = Now();
  } else {
    entry.due = true;
    entry.compares = entry.compares || work.compares;
    entry.must_open = entry.must_open || work.must_open;
  }
  if (next && *next == Next::kAtOnce) {
    ready_.push_back(partition);
  } else if (next && *next == Next::kLater) {
    entry.not_before = std::max(entry.not_before, Now() + 1);
  }
  if (!next || *next != Next::kLater) {
    Note(entry.name, entry.failure, next ? Ok() : Status(next.error()));
  }
}

Result<Archiver::Next> Archiver::Work(PartitionId partition, Entry& work) {
  const auto leave = [&work] {
    work.lag = {.archived = work.lag.archived};
    work.archived_state = nullptr;
    return Next::kNothing;
  };
  const Result<cluster::StoredRepository> stored = deps_.node.repositories().ReadStored(partition);
  if (!stored && stored.error().code() == Code::kNotFound) {
    return leave();
  }
  QUORATE_TRY(stored);
  work.name = stored->name;
  if (work.urgent == 0 && !QUORATE_TRY(NeedsOpening(*stored, work))) {
    return Next::kNothing;
  }
  if (!work.led && work.urgent == 0 && Now() < work.wakes_at) {
    work.not_before = std::min(work.wakes_at, Now() + kPauseSeconds);
    return Next::kLater;
  }
  // The handle is held, because a crowded node may close the repository again before the next round.
  const Result<Handle> repository = Open(deps_.node, work.name, cancelled_.get_token());
  if (!repository) {
    // Another replica's node reports on it. A sole replica that is damaged is a failure.
    const bool is_others = repository.error().code() == Code::kNotFound ||
                           cluster::NoLocalReplicaOf(repository.error()) != nullptr;
    if (!is_others && repository.error().code() == Code::kCorruption) {
      return repository.error();
    }
    return is_others ? leave() : Next::kLater;
  }
  if ((*repository)->partition() != partition) {  // The name has just gone to another one.
    return Next::kLater;
  }
  const NodeId leader = work.urgent > 0
                            ? deps_.node.id()
                            : cluster::AwaitLeader((*repository)->transactions(), deps_.node.id());
  if (leader != deps_.node.id()) {
    return leader == NodeId{} ? Next::kLater : leave();
  }
  // A new leader would begin the same upload again. A replica that must leave does not wait, because the bucket may be down.
  return Write(
      QUORATE_TRY(cluster::HoldReplica(repository, cluster::ReplicaHolds::Kind::kLeadership)),
      *stored, work);
}

// Validates by the stored state, so that a sleeping repository sleeps on if the archive has all of it.
Result<bool> Archiver::NeedsOpening(const cluster::StoredRepository& stored, Entry& work) {
  work.seen = stored.snapshot.lsn();
  if (!work.led && QUORATE_INJECTED(cluster::injected_bugs, overlook_sleepers)) {
    work.lag = {};
    return false;
  }
  if (!work.led) {
    work.lag = QUORATE_TRY(Measure(stored, std::nullopt));
    if (!work.lag.oldest && !work.compares && !work.must_open && !work.archived_state) {
      return false;
    }
    if (work.lag.oldest && work.lag.is_certain && Now() < work.wakes_at) {
      return true;  // Its position may be on its way.
    }
  }
  QUORATE_TRY(Poll(stored, work, work.compares ? std::chrono::seconds(0) : kTipsTrustedFor));
  if (!QUORATE_TRY(work.archived_state->Fits(stored))) {
    return work.must_open || work.archived_state->HasConflictInAll(stored) ||
           QUORATE_TRY(HasChangeAfter(stored, Lsn{}));
  }
  QUORATE_TRY(NoteArchived(stored, work));
  const bool needs_housekeeping = (work.led && work.archived_state->IsLong()) ||
                                  QUORATE_TRY(NeedsBase(stored, *work.archived_state));
  if (needs_housekeeping && (Now() < work.housekeeping_at || keeps_up_)) {
    work.recheck_at = std::max(work.housekeeping_at, Now() + kPauseSeconds);
    return work.lag.oldest || work.must_open;
  }
  return work.lag.oldest || work.must_open || needs_housekeeping;
}

// Only the leader of a term knows that no other node has gone on.
Status Archiver::Poll(const cluster::StoredRepository& stored, Entry& work,
                      std::chrono::seconds trusted_for) {
  const Term term = stored.snapshot.position().term;
  if (work.archived_state != nullptr && work.led && work.term == term && !work.compares) {
    return Ok();
  }
  QUORATE_TRY(identity_.CheckMounted());
  if (!keeps_up_) {
    QUORATE_TRY(files_.RemoveUnfinished(FolderOf(stored.partition)));
  }
  const std::optional<WriterConflict> writer_conflict = QUORATE_TRY(ReadWriters()).writer_conflict;
  const TipMemory memory{.known = &known_tips_, .now = Now(), .trusted_for = trusted_for};
  work.archived_state = std::make_shared<ArchivedState>(
      QUORATE_TRY(ArchivedState::Read(files_, stored.partition, writer_conflict, memory)));
  work.term = term;
  // A missing LFS file must be found again if the new timeline cannot be written now.
  work.compares =
      work.compares && QUORATE_TRY(stored.snapshot.HasHadLfsFiles()) &&
      QUORATE_TRY(work.archived_state->LookForLfsFiles(files_, stored.partition, &known_tips_));
  return identity_.CheckMounted();
}

Result<Archiver::Next> Archiver::Write(const Handle& repository, cluster::StoredRepository stored,
                                       Entry& work) {
  // A segment behind a damaged one could not be restored.
  if (work.archived_state != nullptr && work.archived_state->is_remembered()) {
    work.archived_state = nullptr;
  }
  if (work.urgent > 0 || work.archived_state == nullptr) {
    QUORATE_TRY(Poll(stored, work, /*trusted_for=*/{}));
  }
  ArchivedState& archived_state = *work.archived_state;
  const std::int64_t now = WallMicros();
  const bool is_current = work.led && !work.must_open && QUORATE_TRY(archived_state.Fits(stored));
  Result<txn::Snapshot> snapshot = is_current ? repository->transactions().LocalSnapshot()
                                              : ReadCurrent(*repository, cancelled_.get_token());
  if (!snapshot) {
    return Next::kLater;
  }
  stored.snapshot = *std::move(snapshot);
  work.term = work.led ? work.term : stored.snapshot.position().term;
  work.must_open = false;
  // An empty repository displaces only a second writer's history. After a recovery the archive may be its only copy.
  if (archived_state.HasConflictInAll(stored) && !QUORATE_TRY(HasChangeAfter(stored, Lsn{}))) {
    QUORATE_TRY(CommitNeutralChanges(*repository, cancelled_.get_token()));
    return Next::kAtOnce;
  }
  if (!QUORATE_TRY(archived_state.Fits(stored)) && QUORATE_TRY(HasChangeAfter(stored, Lsn{}))) {
    work.lag = QUORATE_TRY(Measure(stored, Lsn{}));
    // If this server is a copy, the original learns of it by its manifest.
    if (deps_.node.meta().status().leading && !writer_epoch_.is_announced()) {
      return Next::kLater;
    }
    archived_state.BeginTimeline();
    deps_.logger.Warn("timeline begun",
                      {{"what", work.name}, {"timeline", archived_state.timeline()}});
  }
  bool all = true;
  if (QUORATE_TRY(HasChangeAfter(stored, archived_state.archived()))) {
    const RepositoryWriter writer({.files = files_,
                                   .metadata = deps_.node.metadata(),
                                   .repositories = deps_.node.repositories(),
                                   .repository = *repository,
                                   .stored = stored,
                                   .now_unix_micros = now,
                                   .cancelled = cancelled_.get_token(),
                                   .read_from_bucket = deps_.read_from_bucket});
    if (work.urgent == 0 && Now() < work.due_since + kOriginFirstSeconds &&
        QUORATE_TRY(writer.WaitsForOrigin(archived_state))) {
      return Next::kLater;
    }
    QUORATE_TRY(identity_.CheckMounted());
    all = QUORATE_TRY(writer.Append(archived_state));
    QUORATE_TRY(identity_.CheckMounted());
    segments_.Add();
    work.not_before = all ? Now() + kPauseSeconds : 0;
  }
  QUORATE_TRY(NoteArchived(stored, work));
  if (all) {
    QUORATE_TRY(BeginHousekeeping(repository, stored, now, work));
  }
  return all ? Next::kNothing : Next::kAtOnce;
}

Status Archiver::NoteArchived(const cluster::StoredRepository& stored, Entry& work) {
  const std::optional<Tip>& tip = work.archived_state->tip();
  const bool fits = QUORATE_TRY(work.archived_state->Fits(stored));
  work.lag = QUORATE_TRY(Measure(stored, fits ? work.archived_state->archived() : Lsn{}));
  work.seen = stored.snapshot.lsn();
  if (!tip || !fits) {
    return Ok();
  }
  ArchivedPosition position{
      .archive = identity_.id(),
      .segment = tip->name,
      .transaction_id = tip->transaction_id,
      .consumers = QUORATE_TRY(FindConsumers(stored.snapshot, stored.id, tip->lsn())),
      .hooks = QUORATE_TRY(FindWaitingHooks(deps_.node.metadata(), stored, tip->lsn()))};
  const txn::Snapshot meta = QUORATE_TRY(deps_.node.meta().LocalSnapshot());
  const auto recorded = QUORATE_TRY(FindPosition(meta, stored.partition, position.archive));
  // The consumers of a follower may be older than the recorded ones.
  const bool is_news =
      work.led || work.wakes_at == 0 || !recorded || recorded->lsn() < position.lsn();
  const MutexLock lock(mutex_);
  if (is_news && (!recorded || recorded->Encode() != position.Encode() ||
                  to_record_.contains(stored.partition))) {
    to_record_.insert_or_assign(stored.partition, std::move(position));
  }
  return Ok();
}

Result<bool> Archiver::NeedsBase(const cluster::StoredRepository& stored,
                                 const ArchivedState& archived_state) {
  if (keep_.count() == 0) {
    return false;
  }
  const std::int64_t purged =
      QUORATE_TRY(FindLastPurgeAround(deps_.node.metadata(), stored, archived_state.needs()));
  const std::int64_t now = WallSeconds();
  return archived_state.HasPurged(keep_, purged, now) || archived_state.HasAged(keep_, now);
}

// The wait is short, because the purged object expires only after the fork's base.
bool Archiver::WaitsForBaseOfOrigin(const cluster::StoredRepository& stored, Entry& work) {
  if (const Result<bool> is_due = IsBaseOfOriginDue(files_, deps_.node.metadata(),
                                                    deps_.node.repositories(), stored, keep_);
      !is_due || !*is_due) {
    return false;
  }
  if (work.origin_until == 0) {
    work.origin_until = Now() + std::min(kOriginFirstSeconds, SweepInterval(keep_).count());
    MeasureOne(stored.identity.forked_from,
               [](Entry& entry) { entry.due = entry.compares = true; });
  }
  return Now() < work.origin_until;
}

// Beside the workers, because it may take long. The snapshot ends where the last segment does.
Status Archiver::BeginHousekeeping(const Handle& repository,
                                   const cluster::StoredRepository& stored,
                                   std::int64_t now_unix_micros, Entry& work) {
  const std::optional<Tip>& tip = work.archived_state->tip();
  const bool bases = QUORATE_TRY(NeedsBase(stored, *work.archived_state));
  if (!tip || finishing_ || !(bases || work.archived_state->IsLong()) ||
      !QUORATE_TRY(work.archived_state->Fits(stored))) {
    return Ok();
  }
  if (Now() < work.housekeeping_at || (bases && WaitsForBaseOfOrigin(stored, work)) ||
      keeps_up_.exchange(true)) {
    work.recheck_at = std::max(work.housekeeping_at, Now() + kPauseSeconds);
    return Ok();
  }
  work.origin_until = 0;
  work.housekeeping_at =
      Now() + std::min(kHousekeepingPauseSeconds,
                       keep_.count() > 0 ? keep_.count() : kHousekeepingPauseSeconds);
  Post([this, repository, stored, now_unix_micros, bases, last = *tip] {
    const RepositoryWriter writer({.files = files_,
                                   .metadata = deps_.node.metadata(),
                                   .repositories = deps_.node.repositories(),
                                   .repository = *repository,
                                   .stored = stored,
                                   .now_unix_micros = now_unix_micros,
                                   .cancelled = cancelled_.get_token(),
                                   .read_from_bucket = deps_.read_from_bucket});
    const Status done = CatchExceptions(
        [&] { return bases ? writer.WriteBase(last) : writer.MergeSegments(last); });
    if (done && bases) {
      deps_.logger.Info("base written",
                        {{"repository", repository->name()}, {"entry", last.lsn().value}});
    } else if (!done && !cancelled_.stop_requested()) {
      deps_.logger.Warn(bases ? "base not written" : "segments of the archive not joined",
                        {{"repository", repository->name()}, {"reason", done.error().message()}});
    }
    const MutexLock lock(mutex_);
    if (const auto found = entries_.find(stored.partition); found != entries_.end()) {
      found->second.due = found->second.compares = true;
    }
    keeps_up_ = false;
  });
  return Ok();
}

// Pushes may come while it waits, so it looks again.
Status Archiver::CatchUp(const std::string& name) {
  constexpr int kPolls = 3;
  const std::chrono::nanoseconds deadline =
      deps_.clock.Monotonic() + deps_.node.meta().pace().Extend(kCatchUpTimeout);
  const Result<Handle> repository = Open(deps_.node, name, cancelled_.get_token());
  if (!repository) {
    return repository.error().code() == Code::kNotFound ? Ok() : Status(repository.error());
  }
  for (int look = 0; look < kPolls; ++look) {
    QUORATE_TRY(ReadCurrent(**repository, cancelled_.get_token()));
    const Result<cluster::StoredRepository> stored =
        deps_.node.repositories().ReadStored((*repository)->partition());
    if (!stored) {
      return stored.error().code() == Code::kNotFound ? Ok() : Status(stored.error());
    }
    const bool has_changes = QUORATE_TRY(HasChangeAfter(*stored, Lsn{}));
    const bool waited = QUORATE_TRY(AwaitArchived(*stored, deadline));
    const bool waits_for_list = has_changes && !listed_.Contains(stored->partition);
    QUORATE_TRY(waits_for_list ? AwaitListed(stored->partition, deadline) : Ok());
    if (!waited && !waits_for_list) {
      break;
    }
  }
  return Ok();
}

// A restore finds only what a manifest names, and the leader of the catalog writes that.
Status Archiver::AwaitListed(PartitionId partition, std::chrono::nanoseconds deadline) {
  env::Retry retry({.pause = kPoll,
                    .pause_max = 20 * kPoll,
                    .timeout = deadline - deps_.clock.Monotonic(),
                    .cancelled = env::OnStop(cancelled_.get_token())});
  while (!listed_.Contains(partition)) {
    wants_listed_ = true;
    RunRounds();
    if (!retry.Pause()) {
      return Error(Code::kUnavailable,
                   fmt::format("the manifest in {} does not list it yet", files_.address()));
    }
  }
  return Ok();
}

// Returns whether it had to wait.
Result<bool> Archiver::AwaitArchived(const cluster::StoredRepository& stored,
                                     std::chrono::nanoseconds deadline) {
  MeasureOne(stored.partition, [this](Entry& entry) {
    entry.due = true;
    entry.recheck_at = std::max(
        entry.recheck_at, Now() + kRetrySeconds);  // The entry stays for a caller that prunes.
  });
  MutexLock lock(mutex_);
  // The reference stays valid while `urgent` is set.
  Entry& entry =
      entries_.try_emplace(stored.partition, Entry{.name = stored.name, .due_since = Now()})
          .first->second;
  ++entry.urgent;
  Result<bool> lacks = HasChangeAfter(stored, entry.lag.archived);
  const bool waits = lacks && *lacks;
  if (waits) {
    entry.not_before = 0;
    next_check_ = usable_ ? next_check_.load() : 0;
  }
  while (lacks && *lacks && deps_.clock.Monotonic() < deadline && !cancelled_.stop_requested()) {
    if (!entry.running) {
      entry.due = true;
      Dispatch();
    }
    lock.Unlock();
    env::Sleep(2 * kPoll);
    lock.Lock();
    lacks = HasChangeAfter(stored, entry.lag.archived);
  }
  --entry.urgent;
  if (!lacks || !*lacks) {
    return lacks ? Result<bool>(waits) : lacks;
  }
  std::string reason = entry.failure;
  for (const auto& [what, failure] : failures_) {
    reason = reason.empty() ? failure : reason;
  }
  return Error(
      Code::kUnavailable,
      reason.empty() ? fmt::format("it is still being written to {}", files_.address()) : reason);
}

}  // namespace quorate::archive
