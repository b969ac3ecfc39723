#include "archive/write/archiver.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "archive/contents/awaited.h"
#include "archive/contents/contents.h"
#include "archive/format/lfs_copies.h"
#include "archive/write/expiry.h"
#include "base/catch_exceptions.h"
#include "cluster/meta/cluster_version.h"
#include "env/wait.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

// No repositories have such names.
constexpr std::string_view kServer = "the list of repositories and users";
constexpr std::string_view kArchive = "the archive";
constexpr std::string_view kWriters = "the latest changes";
constexpr std::string_view kNewChanges = "new changes";

constexpr std::chrono::milliseconds kRound(1000);
constexpr std::chrono::milliseconds kLastRound(20);
constexpr std::int64_t kCheckSeconds = 30;
constexpr std::int64_t kRecheckSeconds = 4;  // While the archive cannot be used.
constexpr std::int64_t kHangsAfterSeconds = 20;
constexpr std::int64_t kLeaderFirstSeconds = 15;
constexpr std::size_t kMeasuredAtOnce = 2000;
constexpr std::size_t kComparedAtOnce = 10;  // Each takes about a millisecond of processor time.
constexpr std::size_t kRecordedAtOnce = 1000;

Result<std::deque<PartitionId>> ListPartitionsOf(cluster::Node& node) {
  std::deque<PartitionId> partitions;
  for (const cluster::RepositoryDescription& repository : QUORATE_TRY(node.repositories().List())) {
    partitions.push_back(repository.partition);
  }
  return partitions;
}

bool LacksReplica(const cluster::Node& node, PartitionId partition) {
  const Result<cluster::StoredRepository> stored = node.repositories().ReadStored(partition);
  return stored && stored->snapshot.lsn() == Lsn{} && !stored->has_unapplied;
}

}  // namespace

Archiver::Archiver(ArchiveFiles files, std::chrono::seconds keep, const Deps& deps)
    : files_(std::move(files)),
      keep_(keep),
      deps_(deps),
      begun_(deps.clock.Monotonic()),
      begun_unix_micros_(deps.node.wall_clock().Now().count()),
      failing_(deps.metrics.GetGauge(
          "quorate_archive_failing",
          "Repositories, and the server's records, that could not be archived at the last attempt",
          {})),
      behind_(deps.metrics.GetGauge("quorate_archive_behind_seconds",
                                    "For how long a change has been waiting to be archived", {})),
      segments_(deps.metrics.GetCounter("quorate_archive_segments_total",
                                        "Segments written to the archive", {})),
      identity_({.files = files_,
                 .metadata = deps.node.metadata(),
                 .random = deps.random,
                 .logger = deps.logger,
                 .cancelled = cancelled_.get_token()}),
      writer_epoch_({.files = files_,
                     .identity = identity_,
                     .metadata = deps.node.metadata(),
                     .clock = deps.clock,
                     .logger = deps.logger,
                     .cancelled = cancelled_.get_token()}),
      server_({.writer_epoch = writer_epoch_,
               .metadata = deps.node.metadata(),
               .repositories = deps.node.repositories(),
               .clock = deps.clock,
               .keep = keep}),
      expiry_(keep, {.files = files_,
                     .identity = identity_,
                     .metadata = deps.node.metadata(),
                     .clock = deps.clock,
                     .logger = deps.logger,
                     .metrics = deps.metrics,
                     .restore_test = deps.restore_test,
                     .confirm_alone = [this] { return writer_epoch_.ConfirmAlone(); },
                     .cancelled = cancelled_.get_token()}),
      strand_(deps.pool.NewStrand()),
      known_at_(begun_) {
}

// A node of the previous release writes the archive's first formats until the stored version has risen.
bool Archiver::AwaitsVersion() const {
  const Result<txn::Snapshot> meta = deps_.node.meta().LocalSnapshot();
  const Result<std::uint32_t> stored = meta ? cluster::ReadClusterVersion(*meta) : meta.error();
  return stored && *stored < cluster::kOldestVersion;
}

Result<Writers> Archiver::ReadWriters() const {
  const txn::Snapshot meta = QUORATE_TRY(deps_.node.meta().LocalSnapshot());
  return archive::ReadWriters(meta, identity_.id());
}

void Archiver::Start() {
  deps_.node.archive_link().Set(
      {.describe = [this] { return Describe(); },
       .archived =
           [this](PartitionId partition) {
             const MutexLock lock(mutex_);
             const auto found = entries_.find(partition);
             return found == entries_.end() ? Lsn{} : found->second.lag.archived;
           },
       .catch_up =
           [this](const std::string& name) {
             ++tasks_;  // It posts work, and other nodes may call while this one stops.
             Status done = cancelled_.stop_requested()
                               ? Error(Code::kUnavailable, "the server is stopping")
                               : CatchExceptions([&] { return CatchUp(name); });
             --tasks_;
             return done;
           }});
  RunRounds();
}

// Runs a round at once, and the next ones by the timer.
void Archiver::RunRounds() {
  ++tasks_;
  strand_->Post([this] {
    timer_.reset();
    if (!cancelled_.stop_requested()) {
      Note(kNewChanges, CatchExceptions([this] { return Round(); }));
      timer_ =
          deps_.timers.After(finishing_ ? kLastRound : kRound, *strand_, [this] { RunRounds(); });
    }
    --tasks_;
  });
}

void Archiver::Post(std::function<void()> work) {
  ++tasks_;
  deps_.pool.Post([this, work = std::move(work)]() mutable {
    std::exchange(work, nullptr)();  // What it holds must be gone before Stop() returns.
    --tasks_;
  });
}

bool Archiver::Finish(std::chrono::nanoseconds timeout) {
  next_check_ = 0;
  finishing_ = true;
  RunRounds();
  env::RetryUntil({.pause = kLastRound / 2, .timeout = timeout},
                  [this] { return finished_.load(); });
  const bool has_all = finished_ && !yielded_;
  if (!has_all) {
    const cluster::ArchiveDescription left = Describe();
    deps_.logger.Warn(
        "stopped before all was archived",
        {{"behind_seconds", left.seconds},
         {"reason", left.failing.empty() ? left.unknown : left.failing.front().second}});
  }
  return has_all;
}

// The node keeps its hooks until it has stopped, so that it prunes nothing meanwhile.
void Archiver::Stop() {
  if (stopped_.exchange(true)) {
    return;
  }
  cancelled_.request_stop();
  RunRounds();  // Ends the timer.
  env::RetryUntil({.pause = std::chrono::milliseconds(5)}, [this] { return tasks_ == 0; });
}

Status Archiver::Round() {
  const bool last = finishing_;
  const bool has_watched = watched_last_ || !deps_.node.meta().status().leading;
  const bool is_identified = !identity_.id().empty();
  const Status observed = server_.Observe(last, identity_.id());
  if (!controls_.exchange(true)) {
    Post([this] {
      Control();
      controls_ = false;
    });
  }
  QUORATE_TRY(expiry_.SetMetric());
  MeasureLed();
  QUORATE_TRY(NoticeTimelines());
  QUORATE_TRY(NoticeRenewals());
  MeasureClosed();
  // Positions count only for the archive that is there.
  QUORATE_TRY(is_identified ? NoticeWriters() : Ok());
  const Status swept = is_identified ? ContinueSweep() : Ok();
  {
    const MutexLock lock(mutex_);
    Dispatch();
    if (FindUnknownState().empty()) {
      known_at_ = deps_.clock.Monotonic();
    }
  }
  const cluster::ArchiveDescription description = Describe();
  failing_.Set(static_cast<double>(description.failing.size()));
  behind_.Set(static_cast<double>(description.seconds));
  finished_ = last && has_watched && (yielded_ || HasFinished());
  return observed ? swept : observed;
}

void Archiver::MeasureLed() {
  std::set<PartitionId> led;
  for (const cluster::LedRepository& repository : deps_.node.repositories().ListLed()) {
    led.insert(repository.partition);
    MutexLock lock(mutex_);
    const auto found = entries_.find(repository.partition);
    const bool is_known =
        found != entries_.end() && found->second.led && found->second.seen >= repository.applied;
    lock.Unlock();
    if (!is_known) {
      MeasureOne(repository.partition, [](Entry& entry) { entry.led = entry.due = true; });
    }
  }
  const MutexLock lock(mutex_);
  for (auto& [partition, entry] : entries_) {
    if (entry.led && !led.contains(partition)) {
      entry.led = false;
      entry.due = true;
    }
  }
}

// `repo archive` may have begun a timeline through any node. No restore reads what is added to the former one.
Status Archiver::NoticeTimelines() {
  if (position_watch_ == nullptr) {
    position_watch_ = deps_.node.metadata().key_watches.Watch(
        [](std::string_view key) { return key.starts_with(kPositionKeys); });
  }
  const txn::Snapshot meta = QUORATE_TRY(deps_.node.meta().LocalSnapshot());
  const std::optional<cluster::KeyDifferences> news = position_watch_->AdvanceTo(meta.lsn());
  const std::string archive = identity_.id();
  const MutexLock lock(mutex_);
  for (auto& [partition, entry] : entries_) {
    entry.fits_position =
        entry.fits_position && news && (news->empty() || !news->contains(PositionKeyOf(partition)));
  }
  for (auto& [partition, entry] : entries_) {
    if (entry.timeline == 0 || entry.running || entry.fits_position) {
      continue;
    }
    const auto position = QUORATE_TRY(FindPosition(meta, partition, archive));
    entry.fits_position = true;
    if (position && position->segment.timeline > entry.timeline &&
        position->segment.timeline != entry.timeline_noticed) {
      entry.timeline_noticed = position->segment.timeline;
      entry.due = entry.compares = entry.unchecked = true;
    }
  }
  return Ok();
}

// The comparison finds the new base, and whether a segment begins where it ends.
Status Archiver::NoticeRenewals() {
  // An error ends the watch, so the next round reads the keys again.
  const std::shared_ptr<cluster::KeyWatch> watch =
      renewal_watch_ ? std::exchange(renewal_watch_, nullptr)
                     : deps_.node.metadata().key_watches.Watch(IsRenewalKey);
  const txn::Snapshot meta = QUORATE_TRY(deps_.node.meta().LocalSnapshot());
  if (const auto news = watch->AdvanceTo(meta.lsn()); news && news->empty()) {
    renewal_watch_ = watch;
    return Ok();
  }
  Renewals renewals = QUORATE_TRY(ReadRenewals(meta));
  renewal_watch_ = watch;
  for (const auto& [partition, text] : renewals) {
    if (renewals_[partition] != text) {
      MeasureOne(partition,
                 [](Entry& entry) { entry.due = entry.compares = entry.unchecked = true; });
    }
  }
  renewals_ = std::move(renewals);
  return Ok();
}

// Another server may have written or deleted files of any repository, so no position can be trusted.
Status Archiver::NoticeWriters() {
  const Writers writers = QUORATE_TRY(ReadWriters());
  yielded_ = writers.Has(WriterConflict::State::kYielded);
  // A node that starts cannot know whether it has compared its replicas since the timeline began.
  const bool is_recent =
      !deps_.node.wall_clock().HasPassed(writers.timeline_begun, SweepInterval({}));
  if (swept_at_ ? !HasNoticed(writers) : is_recent) {
    distrusts_ = true;
    to_compare_ = QUORATE_TRY(ListPartitionsOf(deps_.node));
  }
  {
    const MutexLock lock(mutex_);
    writers_ = writers;
  }
  Note(kWriters, writers.writer_conflict ? writers.writer_conflict->Describe() : Ok());
  return Ok();
}

bool Archiver::HasNoticed(const Writers& writers) const {
  const MutexLock lock(mutex_);
  return writers.writer_conflict == writers_.writer_conflict &&
         writers.timeline.value_or(1) == writers_.timeline.value_or(1);
}

void Archiver::MeasureClosed() {
  const std::vector<PartitionId> closed =
      deps_.node.repositories().ClosedSince(closed_cursor_, cluster::Closings::kAll);
  const std::vector<PartitionId> led =
      deps_.node.repositories().ClosedSince(led_cursor_, cluster::Closings::kLedHere);
  for (const PartitionId partition : closed) {
    MeasureOne(partition, [this](Entry& entry) {
      entry.due = true;
      entry.wakes_at = Now() + kLeaderFirstSeconds;
    });
  }
  for (const PartitionId partition : led) {
    MeasureOne(partition, [](Entry& entry) {
      entry.due = true;
      entry.wakes_at = 0;
    });
  }
}

// Gives a replica an entry with its present lag.
void Archiver::MeasureOne(PartitionId partition, const std::function<void(Entry&)>& mark) {
  const Result<cluster::StoredRepository> stored = deps_.node.repositories().ReadStored(partition);
  if (!stored) {
    return;  // It was deleted. A replica whose store cannot be read is fenced, and reported as that.
  }
  MutexLock lock(mutex_);
  Entry& before = entries_.try_emplace(partition, Entry{.name = stored->name, .due_since = Now()})
                      .first->second;
  const Lsn archived = before.lag.archived;
  const bool is_listed = before.archived_state != nullptr && before.led;
  lock.Unlock();
  const Result<Lag> lag = Measure(*stored, is_listed ? std::optional(archived) : std::nullopt);
  lock.Lock();
  Entry& entry = entries_.try_emplace(partition, Entry{.name = stored->name, .due_since = Now()})
                     .first->second;
  // Otherwise a worker knows better, and the next round measures again.
  if (lag && entry.lag.archived == archived) {
    entry.lag =
        lag->archived >= archived || !entry.lag.is_certain
            ? *lag
            : Lag{.archived = archived, .oldest = lag->oldest, .is_certain = lag->is_certain};
    entry.seen = stored->snapshot.lsn();
  }
  entry.lag.is_certain = entry.lag.is_certain && lag.has_value();
  entry.must_open = entry.must_open || (!measured_all_ && stored->has_unapplied);
  entry.name = stored->name;
  mark(entry);
}

// After the start every replica is measured. Then, and each day, each is compared with the archive, which notices lost
// files and a history that was rolled back. A new cluster version may record more in the positions, so it begins a sweep.
Status Archiver::ContinueSweep() {
  const std::uint32_t version = deps_.node.version().in_use();
  if (!swept_at_ || (to_compare_.empty() && (Now() >= *swept_at_ + SweepInterval(keep_).count() ||
                                             version != swept_version_))) {
    to_compare_ = QUORATE_TRY(ListPartitionsOf(deps_.node));
    to_measure_ = swept_at_ ? to_measure_ : to_compare_;
    is_first_sweep_ = !swept_at_;
    swept_at_ = Now();
    swept_version_ = version;
  }
  for (std::size_t i = 0; i < kMeasuredAtOnce && !to_measure_.empty();
       ++i, to_measure_.pop_front()) {
    MeasureOne(to_measure_.front(), [](Entry& entry) {
      entry.unchecked =
          entry.unchecked || entry.lag.oldest || !entry.lag.is_certain || entry.must_open;
      entry.due = entry.due || entry.unchecked;
    });
  }
  MutexLock lock(mutex_);
  measured_all_ = to_measure_.empty();
  const bool has_time = measured_all_ && ready_.size() < kComparedAtOnce && usable_ && !yielded_ &&
                        (!finishing_ || distrusts_);
  lock.Unlock();
  const std::size_t at_once = distrusts_ ? kMeasuredAtOnce : kComparedAtOnce;
  std::size_t compared = 0;
  for (std::size_t i = 0;
       has_time && i < kMeasuredAtOnce && compared < at_once && !to_compare_.empty();
       ++i, to_compare_.pop_front()) {
    // The first sweep also removes the unfinished files of a replica that has moved away since a crash.
    if (!is_first_sweep_ && !distrusts_ && LacksReplica(deps_.node, to_compare_.front())) {
      continue;
    }
    ++compared;
    MeasureOne(to_compare_.front(), [this](Entry& entry) {
      entry.due = entry.compares = true;
      entry.unchecked = entry.unchecked || distrusts_;
    });
  }
  distrusts_ = distrusts_ && !to_compare_.empty();
  return Ok();
}

// Repositories that this node leads come first, and origins before their forks.
void Archiver::Dispatch() {
  const std::int64_t now = Now();
  std::erase_if(entries_, [](const auto& one) {
    const Entry& entry = one.second;
    return !entry.led && !entry.due && !entry.running && entry.urgent == 0 && entry.recheck_at == 0;
  });
  ready_.clear();
  std::vector<PartitionId> others;
  bool any_urgent = false;
  for (auto& [partition, entry] : entries_) {
    if (entry.recheck_at != 0 && entry.recheck_at <= now) {
      entry.recheck_at = 0;
      entry.due = true;
    }
    const bool hurries = (entry.urgent > 0 || finishing_) && entry.failure.empty();
    if (!usable_ || yielded_ || !entry.due || entry.running ||
        (entry.not_before > now && !hurries)) {
      continue;
    }
    any_urgent = any_urgent || entry.urgent > 0;
    if (entry.urgent > 0) {
      ready_.push_front(partition);
    } else if (entry.led) {
      ready_.push_back(partition);
    } else {
      others.push_back(partition);
    }
  }
  ready_.insert(ready_.end(), others.begin(), others.end());
  for (std::size_t begun = 0; begun < ready_.size() && workers_ < kWorkers + (any_urgent ? 1 : 0);
       ++begun) {
    ++workers_;
    Post([this] { RunWorker(); });
  }
}

void Archiver::Control() {
  touched_at_ = Now();
  const bool last = finishing_;
  if (Now() >= next_check_ && (usable_ || !AwaitsVersion())) {
    const bool was_usable = usable_;
    const Status checked = CatchExceptions([this] { return identity_.Check(); });
    const bool lost_race = !checked && checked.error().code() == Code::kConflict;
    if (checked && !std::exchange(has_tidied_, true)) {      // No worker has run yet.
      static_cast<void>(RemoveUnfinishedLfsCopies(files_));  // What stays only takes space.
    }
    usable_ = checked.has_value();
    next_check_ = Now() + (checked ? kCheckSeconds : lost_race ? 0 : kRecheckSeconds);
    Note(kArchive, lost_race ? Ok() : checked);
    if (checked && !was_usable && !cancelled_.stop_requested()) {
      RunRounds();
    }
  }
  if (usable_) {
    Note(kServer, CatchExceptions([this, last]() -> Status {
           QUORATE_TRY(writer_epoch_.Watch(last && !watched_last_));
           QUORATE_TRY(server_.Flush());
           return wants_listed_.exchange(false) ? listed_.Update(files_, WallMicros()) : Ok();
         }));
  }
  watched_last_ = last;
  touched_at_ = 0;
  // A failure is tried again with the next round. The archive has the changes all the same.
  static_cast<void>(CatchExceptions([this] { return RecordPositions(); }));
  static_cast<void>(CatchExceptions([this] { return RecordOverdue(); }));
  BeginExpiry();
}

Status Archiver::RecordPositions() {
  MutexLock lock(mutex_);
  auto end = to_record_.begin();
  std::advance(end, std::min(to_record_.size(), kRecordedAtOnce));
  const std::map<PartitionId, ArchivedPosition> positions(to_record_.begin(), end);
  lock.Unlock();
  if (!positions.empty()) {
    QUORATE_TRY(archive::RecordPositions(deps_.node.meta(), positions, cancelled_.get_token()));
    QUORATE_TRY(
        txn::AwaitSnapshot(deps_.node.meta(), cancelled_.get_token()));  // For the last manifest.
  }
  lock.Lock();
  for (const auto& [partition, position] : positions) {
    if (to_record_.at(partition).Encode() == position.Encode()) {
      to_record_.erase(partition);
    }
  }
  lock.Unlock();
  // Removing positions is safe: a partition id is not used again, and earlier manifests keep their copies.
  const KeyValues keys = server_.TakeKeys();
  if (Status committed =
          keys.empty() ? Ok() : CommitKeys(deps_.node.meta(), keys, cancelled_.get_token());
      !committed) {
    server_.ReturnKeys(keys);
    return committed;
  }
  if (keys.contains(kRewriteManifestKey)) {  // Moments are uncertain until that manifest is noted.
    QUORATE_TRY(txn::AwaitSnapshot(deps_.node.meta(), cancelled_.get_token()));
    RunRounds();
  }
  return Ok();
}

Status Archiver::RecordOverdue() {
  if (!usable_ || !deps_.node.membership().CheckContact()) {
    return Ok();
  }
  constexpr std::int64_t kRecordedSeconds = 60;
  const std::int64_t now = Now();
  std::vector<PartitionId> lagging;
  MutexLock lock(mutex_);
  for (const auto& [partition, entry] : entries_) {
    if (entry.lag.oldest && entry.recorded_until <= now) {
      lagging.push_back(partition);
    }
  }
  lock.Unlock();
  const std::vector<PartitionId> recorded =
      QUORATE_TRY(RecordAwaited(deps_.node.metadata(), deps_.node.repositories(), identity_.id(),
                                WallMicros(), lagging, cancelled_.get_token()));
  lock.Lock();
  for (const PartitionId partition : recorded) {
    if (const auto found = entries_.find(partition); found != entries_.end()) {
      found->second.recorded_until = now + kRecordedSeconds;
    }
  }
  return Ok();
}

void Archiver::BeginExpiry() {
  if (expires_ || !usable_ || finishing_) {
    return;
  }
  const Result<bool> is_due = CatchExceptions([this] { return expiry_.IsDue(); });
  if (!is_due || !*is_due || distrusts_ || !writer_epoch_.SeemsAlone()) {
    return;
  }
  expires_ = true;
  Post([this] {
    expiry_.Run();
    expires_ = false;
  });
}

// What a follower waits for is left to the nodes that stay.
bool Archiver::HasFinished() const {
  const std::int64_t now = Now();
  const MutexLock lock(mutex_);
  const bool works = std::ranges::any_of(entries_, [now](const auto& one) {
    const Entry& entry = one.second;
    return (entry.due || entry.running) &&
           (entry.led || ((entry.lag.oldest || entry.unchecked) && entry.wakes_at <= now));
  });
  const bool records = !to_record_.empty() && deps_.node.membership().CheckContact().has_value();
  return measured_all_ && !distrusts_ && !works && !records && server_.HasWrittenAll() &&
         !server_.has_deferred();
}

std::string Archiver::FindUnknownState() const {
  if (!measured_all_ || distrusts_) {
    return "this node has yet to compare it with its repositories";
  }
  const auto unchecked = std::ranges::count_if(entries_, [this](const auto& one) {
    const Entry& entry = one.second;
    // The first change of a new repository cannot be older than its commit, whatever the archive has.
    return entry.unchecked ||
           (!entry.lag.is_certain && entry.lag.oldest.value_or(0) < begun_unix_micros_ &&
            entry.due_since + kLeaderFirstSeconds < Now());
  });
  if (unchecked > 0) {
    return fmt::format("{} repositories have yet to be compared or written", unchecked);
  }
  if (const Status contact = deps_.node.membership().CheckContact(); !contact) {
    return contact.error().message();
  }
  return server_.AwaitsFirstFile() ? "the new leader of the catalog has yet to write a manifest"
                                   : "";
}

// Between two leaders, no node has a repository among its entries.
bool Archiver::LacksChangeOfElecting() const {
  return std::ranges::any_of(
      deps_.node.repositories().ListElecting(), [this](PartitionId partition) {
        const Result<cluster::StoredRepository> stored =
            deps_.node.repositories().ReadStored(partition);
        const Result<Lag> lag = stored ? Measure(*stored, std::nullopt) : stored.error();
        return lag && lag->oldest;
      });
}

cluster::ArchiveDescription Archiver::Describe() const {
  const bool awaits_leader = LacksChangeOfElecting();
  const std::vector<cluster::LedRepository> led = deps_.node.repositories().ListLed();
  const std::int64_t now = WallMicros();
  // In the order of a leader's steps: it sees the keys, records a new timeline, and writes the manifest.
  const std::optional<std::chrono::nanoseconds> wait = server_.FindLag();
  const Result<Writers> writers = ReadWriters();
  bool is_unseen = awaits_leader || !writers || !HasNoticed(*writers);
  const MutexLock lock(mutex_);
  cluster::ArchiveDescription description{.unknown = FindUnknownState()};
  std::optional<std::int64_t> oldest;
  const auto waits_since = [&oldest](std::int64_t time) {
    oldest = std::min(oldest.value_or(time), time);
  };
  const auto ago = [now](std::chrono::nanoseconds span) {
    return now - span / std::chrono::microseconds(1);
  };
  if (wait) {
    waits_since(ago(*wait));
  }
  if (!description.unknown.empty()) {
    waits_since(ago(deps_.clock.Monotonic() - known_at_));
  }
  for (const cluster::LedRepository& repository : led) {
    const auto found = entries_.find(repository.partition);
    is_unseen = is_unseen || found == entries_.end() || found->second.seen < repository.applied;
  }
  if (is_unseen) {
    waits_since(now);
  }
  for (const auto& [what, reason] : failures_) {
    if (!reason.empty()) {
      description.failing.emplace_back(what, reason);
    }
  }
  if (const std::int64_t since = touched_at_; since != 0 && Now() - since > kHangsAfterSeconds) {
    description.failing.emplace_back(kArchive,
                                     fmt::format("no answer for {} seconds", Now() - since));
  }
  for (const auto& [partition, entry] : entries_) {
    if (entry.lag.oldest) {
      const std::int64_t due = ago(std::chrono::seconds(Now() - entry.due_since));
      const std::int64_t time = *entry.lag.oldest > now + kClockSlack ? due : *entry.lag.oldest;
      waits_since(entry.lag.is_certain ? time : std::max(time, due));
    }
    if (!entry.failure.empty()) {
      description.failing.emplace_back(entry.name, entry.failure);
    }
  }
  // 0 means that nothing is missing.
  description.seconds =
      oldest ? static_cast<std::uint64_t>(std::max<std::int64_t>((now - *oldest) / 1'000'000, 1))
             : 0;
  return description;
}

// Each failure is logged when it begins, and when it changes.
void Archiver::Note(const std::string& what, std::string& failure, const Status& done) {
  const std::string reason = done ? "" : done.error().message();
  if (reason == failure || cancelled_.stop_requested()) {
    return;
  }
  failing_.Add((done ? 0 : 1) -
               (failure.empty() ? 0 : 1));  // The metric changes before the log line.
  failure = reason;
  if (done) {
    deps_.logger.Info("archived again", {{"what", what}});
  } else {
    deps_.logger.Fail("not archived", {{"what", what}, {"reason", reason}});
  }
}

void Archiver::Note(std::string_view what, const Status& done) {
  const MutexLock lock(mutex_);
  Note(std::string(what), failures_[std::string(what)], done);
}

}  // namespace quorate::archive
