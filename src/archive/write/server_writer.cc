#include "archive/write/server_writer.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "archive/contents/dating.h"
#include "archive/write/expiry.h"
#include "base/bytes.h"
#include "cluster/meta/running_time.h"

namespace quorate::archive {
namespace {

constexpr std::chrono::minutes kPositionsEvery(1);
constexpr std::chrono::seconds kLastFileAfter(1);
constexpr std::chrono::seconds kRoundMax(5);
// A reader needs each file since the last one with all keys. On a large server there may be more of them, so that each
// bears the cost of only so many keys.
constexpr std::size_t kFilesBetweenAll = 1000;
constexpr std::size_t kKeysPerFileBetweenAll = 200;
// Beyond these, changes are gathered into one file.
constexpr std::size_t kPendingFilesMax = 10'000;
constexpr std::size_t kPendingKeysMax = 500'000;

SegmentName SegmentOfStoredPosition(const std::string& text) {
  return ArchivedPosition::Decode(text).value_or(ArchivedPosition()).segment;
}

}  // namespace

// The file before a step repeats the keys with the last reading. The one after it must have a later entry, because files of
// one entry are ordered by their times.
void ServerWriter::ReadClock() {
  const std::chrono::nanoseconds monotonic = deps_.clock.Monotonic();
  // A pause of the machine looks like a step to a reader, so it gets such a file too.
  const std::int64_t last = steps_.reading();
  const std::int64_t resumed = steps_.ReadingAt(monotonic - kRoundMax);
  const bool has_paused = resumed - last > kClockErrorUnseenMax;
  const std::int64_t before = has_paused ? resumed : last;
  if (has_paused && leads_ && !stepped_ && last - noted_unix_micros_ > kClockSlack) {
    Queue({.unix_micros = last, .lsn = noted_lsn_}, {}, false);
  }
  const bool is_set = steps_.Note(monotonic, deps_.metadata.wall_clock.Now());
  if (const auto ahead = deps_.metadata.wall_clock.FindDifference()) {
    steps_.NoteDifference(*ahead);
    steps_.NoteError(deps_.metadata.wall_clock.FindError());
  }
  if (is_set && leads_ && !stepped_.exchange(true) && before > noted_unix_micros_) {
    Queue({.unix_micros = before, .lsn = noted_lsn_}, {}, false);
  }
  const MutexLock lock(mutex_);
  for (const ClockFault& fault : steps_.TakeFaults()) {
    const auto [key, value] = RecordOf(fault);
    to_commit_[key] = value;
  }
}

Status ServerWriter::Observe(bool last, const std::string& archive) {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const auto status = deps_.metadata.meta.status();
  // A leader acknowledges an entry before it applies it.
  const Mark mark{.lsn = Lsn{status.applied.value + status.in_flight}, .time = now};
  QUORATE_TRY(ReadKeys(last, archive));
  const MutexLock lock(mutex_);
  if (status.leading && seen_.lsn >= std::min(awaited_.lsn, mark.lsn)) {
    seen_until_ = std::max(seen_until_, seen_.lsn >= mark.lsn ? mark.time : awaited_.time);
    awaited_ = mark;
  }
  return Ok();
}

Status ServerWriter::ReadKeys(bool last, const std::string& archive) {
  ReadClock();
  const auto status = deps_.metadata.meta.status();
  if (!status.leading) {
    keys_.reset();
  }
  leads_ = leads_ && status.leading;
  stepped_ = stepped_ && leads_;
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const bool ends = last && !noted_last_ && now - noted_at_ >= kLastFileAfter;
  const bool beats = now - noted_at_ >= FindHeartbeat() || ends;
  const bool positions_due = last || now - noted_at_ >= kPositionsEvery;
  {
    const MutexLock lock(mutex_);
    if (stepped_ && status.applied <= noted_lsn_) {
      to_commit_[kRewriteManifestKey] = std::to_string(deps_.metadata.wall_clock.Now().count());
      return Ok();
    }
    const bool is_full = pending_.size() >= kPendingFilesMax || pending_keys_ >= kPendingKeysMax;
    const bool has_news =
        status.applied != seen_.lsn || (deferred_ && positions_due) || beats || stepped_;
    if (!status.leading || !has_news || is_full) {
      return Ok();
    }
  }
  if (keys_ == nullptr) {
    keys_ = std::make_unique<ManifestKeys>(deps_.metadata, deps_.repositories, deps_.clock);
  }
  const txn::Snapshot snapshot = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
  if (!deps_.metadata.meta.status().leading) {
    return Ok();  // The snapshot may be of the next leader's term.
  }
  QUORATE_TRY(keys_->AdvanceTo(snapshot, archive));
  ReadClock();  // A file is dated after its snapshot.
  if (stepped_ && snapshot.lsn() <= noted_lsn_) {
    return Ok();
  }
  deferred_ = !keys_->differences().empty();
  QUORATE_TRY(NoteKeys(snapshot, beats || (deferred_ && positions_due), last));
  const MutexLock lock(mutex_);
  if (snapshot.position().term != seen_.term) {
    seen_until_ = now;  // AwaitsFirstFile() covers the earlier terms.
  }
  seen_ = snapshot.position();
  return Ok();
}

// Queues a file if one `is_due`, or the changes cannot wait. After an error nothing is noted.
Status ServerWriter::NoteKeys(const txn::Snapshot& snapshot, bool is_due, bool last) {
  const std::optional<std::string> rewrite = QUORATE_TRY(snapshot.FindKey(kRewriteManifestKey));
  // In another term, another leader may have written what these changes would build on.
  const bool begins_term = snapshot.position().term != noted_term_;
  const bool needs_all =
      begins_term || rewrite != noted_rewrite_ || stepped_ || !keys_->knows_differences();
  if (!needs_all && !is_due && !IsUrgent()) {
    return Ok();
  }
  const bool all = needs_all || IsAllDue();
  KeyValues obsolete = QUORATE_TRY(keys_->FindObsolete(snapshot));
  const std::optional<ClusterProgress> progress = QUORATE_TRY(FindProgress(snapshot));
  ManifestFile file = QUORATE_TRY(TakeFile(snapshot, all));
  noted_progress_ = progress;
  noted_at_ = deps_.clock.Monotonic();
  noted_rewrite_ = rewrite;
  noted_last_ = last;
  noted_term_ = snapshot.position().term;
  noted_lsn_ = snapshot.lsn();
  noted_unix_micros_ = steps_.reading();
  leads_ = true;
  Queue({.unix_micros = noted_unix_micros_, .lsn = noted_lsn_, .all = all}, std::move(file),
        begins_term);
  deferred_ = stepped_ = false;
  const MutexLock lock(mutex_);
  to_commit_.merge(obsolete);
  return Ok();
}

// The first file with a running time begins the retention time, so it does not wait.
std::chrono::seconds ServerWriter::FindHeartbeat() const {
  if (!deps_.metadata.running_time.ages_data()) {
    return kHeartbeat;
  }
  return noted_progress_ ? std::min<std::chrono::seconds>(kHeartbeat, SweepInterval(deps_.keep))
                         : std::chrono::seconds(0);
}

Result<std::optional<ClusterProgress>> ServerWriter::FindProgress(
    const txn::Snapshot& snapshot) const {
  cluster::RunningTime& time = deps_.metadata.running_time;
  if (!time.ages_data()) {
    return std::optional<ClusterProgress>();
  }
  return std::optional(ClusterProgress{.running_time = QUORATE_TRY(time.Estimate(snapshot))});
}

// A segment that another clock has dated needs this one as a witness.
bool ServerWriter::IsUrgent() const {
  return std::ranges::any_of(keys_->differences(), [this](const auto& change) {
    const cluster::KeyDifference& values = change.second;
    if (!change.first.starts_with(kPositionKeys) || !values.before) {
      return true;
    }
    const SegmentName was = SegmentOfStoredPosition(*values.before);
    const SegmentName is = values.after ? SegmentOfStoredPosition(*values.after) : was;
    return is.timeline != was.timeline ||
           (is.written != was.written &&
            std::abs(MicrosOfSeconds(is.written) - steps_.reading()) > 2 * kClockSlack);
  });
}

bool ServerWriter::IsAllDue() const {
  return files_since_all_ + 1 >=
             std::max(kFilesBetweenAll, keys_in_all_ / kKeysPerFileBetweenAll) ||
         keys_since_all_ + keys_->differences().size() >=
             std::max(2 * keys_in_all_, kFilesBetweenAll) ||
         deps_.clock.Monotonic() - all_at_ >= kAllEvery;
}

Result<ManifestFile> ServerWriter::TakeFile(const txn::Snapshot& snapshot, bool all) {
  if (!all) {
    ++files_since_all_;
    keys_since_all_ += keys_->differences().size();
    return ManifestFile{.changes = keys_->TakeChanges()};
  }
  PackedRecords records = QUORATE_TRY(keys_->TakeAll(snapshot));
  all_at_ = deps_.clock.Monotonic();
  keys_in_all_ = records.size();
  files_since_all_ = keys_since_all_ = 0;
  return ManifestFile{.packed = std::make_shared<const PackedRecords>(std::move(records))};
}

void ServerWriter::Queue(const ManifestFileName& name, ManifestFile file, bool begins_term) {
  file.cluster = HexEncode(deps_.metadata.cluster_id);
  file.keep_seconds = deps_.keep.count();
  file.progress = noted_progress_;
  file.begins_term = begins_term ? noted_term_.value : 0;
  const MutexLock lock(mutex_);
  const bool has_waited = file.CountKeys() > 0 && noted_term_ == seen_.term;
  pending_keys_ += file.CountKeys();
  pending_.push_back({.name = name,
                      .file = std::move(file),
                      .term = noted_term_,
                      .begins_term = begins_term,
                      .since = has_waited ? seen_until_ : deps_.clock.Monotonic()});
}

Status ServerWriter::Flush() {
  for (;;) {
    MutexLock lock(mutex_);
    if (pending_.empty()) {
      return Ok();
    }
    Pending& next = pending_.front();  // Only this function removes it.
    lock.Unlock();
    QUORATE_TRY(next.begins_term ? deps_.writer_epoch.Begin(next.term, next.name, next.file)
                                 : deps_.writer_epoch.Continue(next.name, next.file));
    lock.Lock();
    written_term_ = next.term;
    pending_keys_ -= next.file.CountKeys();
    pending_.pop_front();
  }
}

std::optional<Term> ServerWriter::FindLeadingTerm() const {
  if (!deps_.metadata.meta.status().leading) {
    return std::nullopt;
  }
  const Result<txn::Snapshot> snapshot = deps_.metadata.meta.LocalSnapshot();
  return snapshot ? std::optional(snapshot->position().term) : std::nullopt;
}

std::optional<std::chrono::nanoseconds> ServerWriter::FindLag() const {
  const auto status = deps_.metadata.meta.status();
  const std::optional<Term> term = FindLeadingTerm();
  const MutexLock lock(mutex_);
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  std::optional<std::chrono::nanoseconds> lag;
  if (term == seen_.term && (status.in_flight > 0 || status.applied > seen_.lsn)) {
    lag = now - seen_until_;
  }
  // A file without changes may precede one whose changes are older.
  for (const Pending& pending : pending_) {
    lag = std::max(lag, std::optional(now - pending.since));
  }
  return lag;
}

bool ServerWriter::AwaitsFirstFile() const {
  const std::optional<Term> term = FindLeadingTerm();
  const MutexLock lock(mutex_);
  return term && term != written_term_;
}

bool ServerWriter::HasWrittenAll() const {
  const auto status = deps_.metadata.meta.status();
  const MutexLock lock(mutex_);
  return pending_.empty() && (!status.leading || status.applied <= seen_.lsn);
}

void ServerWriter::ReturnKeys(KeyValues keys) {
  std::erase_if(keys, [](const auto& one) { return !one.first.starts_with(kClockFaultKeys); });
  const MutexLock lock(mutex_);
  to_commit_.merge(keys);
}

KeyValues ServerWriter::TakeKeys() {
  const MutexLock lock(mutex_);
  return std::exchange(to_commit_, {});
}

}  // namespace quorate::archive
