#include "archive/restore/restore_tester.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "archive/contents/archived_state.h"
#include "archive/contents/identity.h"
#include "archive/contents/positions.h"
#include "archive/contents/writer_conflict.h"
#include "cluster/common/overdue_jobs.h"
#include "cluster/common/replica_count.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

// Even the smallest restore test takes a tenth of a processor second, for its process and its scratch node. So the nodes that
// share a repository together begin one restore test in this time, which is 1.3 million in 30 days.
constexpr std::chrono::seconds kBetweenRestoreTests(2);
constexpr std::chrono::minutes kRecordsReadEvery(1);
constexpr std::chrono::hours kFirstRestoreTestAfter(1);  // An import has ended by then.
constexpr std::chrono::hours kManifestServesFor(1);
constexpr std::chrono::seconds kClaimLasts = std::chrono::hours(6);
// After an attempt that did not pass. A large repository must not be downloaded again and again.
constexpr std::chrono::seconds kRestoreTestPauseMin = std::chrono::minutes(10);
constexpr std::chrono::seconds kRestoreTestPauseMax = std::chrono::days(1);
constexpr int kPausePerRestoreTest = 100;
constexpr std::size_t kRestoreTestRecordsAtOnce = 5000;
// Enough for kManifestServesFor, although the nodes of four other replicas claim some.
constexpr std::size_t kUpcomingMax = 20'000;

bool HasReplicaOf(const cluster::RepositoryManager& repositories, PartitionId partition) {
  const Result<cluster::StoredRepository> stored = repositories.ReadStored(partition);
  if (!stored) {
    return false;
  }
  const auto info = stored->snapshot.FindRepository(stored->id);
  return info && info->has_value();
}

std::uint32_t TimelineOfPosition(const std::optional<ArchivedPosition>& position) {
  return position ? position->segment.timeline : 0;
}

bool FitsPosition(const ArchivedRepository& listed,
                  const std::optional<ArchivedPosition>& position) {
  return TimelineOfPosition(listed.position) == TimelineOfPosition(position) &&
         (!listed.awaited || (position && position->lsn() >= listed.awaited->lsn));
}

}  // namespace

RestoreTester::RestoreTester(ArchiveFiles files, Options options, Deps deps)
    : files_(std::move(files)),
      options_(options),
      deps_(std::move(deps)),
      keeping_(deps_.tasks),
      testing_(deps_.tasks) {
}

void RestoreTester::Start() {
  const bool is_on = options_.interval.count() > 0;
  keeping_.Add(
      "rehearsal_records",
      {.period = is_on ? std::chrono::seconds(Scaled(kRecordsReadEvery)) : kRecordsReadEvery,
       .first = {}},
      [this] { return KeepRecords(); });
  if (is_on) {
    testing_.Add("rehearsals", {.period = std::chrono::seconds(1)}, [this, waited = 0]() mutable {
      const std::size_t nodes =
          std::min(deps_.metadata.meta.members().voters.size(), cluster::kDefaultReplicas);
      if (++waited < Scaled(kBetweenRestoreTests * std::max<int>(1, static_cast<int>(nodes)))) {
        return Ok();
      }
      waited = 0;
      return TestNext();
    });
  }
  keeping_.Start();
  testing_.Start();
}

void RestoreTester::Stop() {
  testing_.Stop();
  keeping_.Stop();
}

std::int64_t RestoreTester::Scaled(std::chrono::seconds pause) const {
  return std::clamp(options_.interval / 4, std::chrono::seconds(1), pause).count();
}

Status RestoreTester::KeepRecords() {
  QUORATE_TRY(SetMetrics());  // First, because a commit may wait for a majority.
  if (!deps_.metadata.meta.status().leading) {
    return Ok();
  }
  QUORATE_TRY(options_.has_expiry ? Ok()
                                  : RecordExpiry(deps_.metadata.meta, Ok(), deps_.cancelled));
  return UpdateRecords();
}

Status RestoreTester::UpdateRecords() {
  const txn::Snapshot meta = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
  KeyValues values;
  const std::optional<std::string> interval =
      options_.interval == kDefaultRestoreTestInterval
          ? std::nullopt
          : std::optional(std::to_string(options_.interval.count()));
  if (QUORATE_TRY(meta.FindKey(kRestoreTestIntervalKey)) != interval) {
    values[kRestoreTestIntervalKey] = interval;
  }
  const RestoreTestIndex::Mismatches found =
      QUORATE_TRY(deps_.index->FindMismatches(kRestoreTestRecordsAtOnce));
  for (const PartitionId partition : found.deleted) {
    values[RestoreTestKeyOf(partition)] = std::nullopt;
  }
  if (!found.archive.empty() && options_.interval.count() > 0) {
    const RestoreTestRecord first{.archive = found.archive,
                                  .since = Now(),
                                  .not_before = Now() + Scaled(kFirstRestoreTestAfter)};
    for (const PartitionId partition : found.unrecorded) {
      values[RestoreTestKeyOf(partition)] = first.Encode();
    }
  }
  return values.empty() ? Ok() : CommitKeys(deps_.metadata.meta, values, deps_.cancelled);
}

Status RestoreTester::SetMetrics() {
  const RestoreTestSummary summary =
      QUORATE_TRY(deps_.index->Summarize(deps_.metadata.wall_clock.Now()));
  const auto set = [this](const char* name, const char* help, auto value) {
    deps_.tasks.metrics.GetGauge(name, help, {}).Set(static_cast<double>(value));
  };
  set("quorate_archive_rehearsal_interval_seconds",
      "How often each repository is restored on trial; 0: never", summary.interval.count());
  set("quorate_archive_oldest_rehearsal_seconds",
      "The longest time for which a repository has not passed a rehearsal", summary.oldest.count());
  set("quorate_archive_rehearsals_failing", "Repositories that have failed their last rehearsal",
      summary.failing.size());
  set("quorate_archive_rehearsals_without_room",
      "Repositories that did not fit at their last rehearsal", summary.without_space.size());
  set("quorate_archive_expiry_refused",
      "1 if expiry keeps old files because it could not prove that the rest is intact",
      summary.not_expired.empty() ? 0 : 1);
  const std::chrono::seconds overdue(QUORATE_TRY(FindOverdueSeconds()));
  cluster::ReportOverdue(deps_.tasks.metrics, "rehearsal", overdue);
  return Ok();
}

// Considers the repositories with a replica on this node. Attempts without a verdict do not count
// as done.
Result<std::int64_t> RestoreTester::FindOverdueSeconds() const {
  const std::int64_t now = Now();
  const std::int64_t interval = options_.interval.count();
  std::int64_t overdue = 0;
  if (interval == 0) {
    return overdue;
  }
  for (const auto& [partition, record] :
       QUORATE_TRY(deps_.index->ListUnlessPassed(now - interval, now))) {
    const std::int64_t due = record.state == RestoreTestRecord::State::kPassed
                                 ? record.since + interval
                             : record.state == RestoreTestRecord::State::kPending
                                 ? record.since + Scaled(kFirstRestoreTestAfter)
                                 : record.not_before;
    if (now - due > overdue && HasReplicaOf(deps_.repositories, partition)) {
      overdue = now - due;
    }
  }
  return overdue;
}

Status RestoreTester::TestNext() {
  if (std::abs(Now() - searched_at_) >= Scaled(kRecordsReadEvery)) {
    searched_at_ = Now();
    due_ = QUORATE_TRY(ListDue(/*within=*/0));
  }
  while (!due_.empty()) {
    const PartitionId partition = due_.back();
    due_.pop_back();
    if (std::optional<RestoreTestRecord> claimed = QUORATE_TRY(Claim(partition))) {
      const std::int64_t begun = Now();
      Status there = CheckTarget(claimed->archive);
      const Status outcome = there ? TestOne(partition, claimed->archive) : there;
      there = there ? CheckTarget(claimed->archive) : there;
      if (!there) {
        due_.clear();
        return Record(partition, *claimed, Error(Code::kUnavailable, there.error().message()),
                      begun);
      }
      return Record(partition, *claimed, outcome, begun);
    }
  }
  return Ok();
}

// Returns the repositories that are due within `within` seconds, the most urgent one last.
Result<std::vector<PartitionId>> RestoreTester::ListDue(std::int64_t within) const {
  const std::int64_t now = Now();
  RestoreTestIndex::Waiting waiting =
      QUORATE_TRY(deps_.index->ListUnlessPassed(now + within - options_.interval.count(), now));
  std::erase_if(waiting, [&](const auto& one) {
    return !IsDue(one.second, now) && !IsDue(one.second, now + within);
  });
  // By the last attempt, so that repositories which keep failing starve no others.
  std::ranges::sort(waiting, std::greater(),
                    [](const auto& one) { return std::pair(one.second.not_before, one.first); });
  std::vector<PartitionId> due;
  due.reserve(waiting.size());
  for (const auto& [partition, record] : waiting) {
    due.push_back(partition);
  }
  return due;
}

bool RestoreTester::IsDue(const RestoreTestIndex::Times& record, std::int64_t now) const {
  if (env::WallClock::IsFarAhead(std::chrono::seconds(record.since), std::chrono::seconds(now))) {
    return true;  // Claim() corrects the record.
  }
  if (record.not_before > now) {
    // No pause is so long, unless a clock was wrong or the interval was longer.
    return record.not_before > now + 2 * std::min(kRestoreTestPauseMax, options_.interval).count();
  }
  return record.state != RestoreTestRecord::State::kPassed ||
         record.since + options_.interval.count() <= now;
}

// Returns nullopt if the test is left to another node.
Result<std::optional<RestoreTestRecord>> RestoreTester::Claim(PartitionId partition) {
  const txn::Snapshot meta = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
  const std::string archive = QUORATE_TRY(FindArchiveId(meta));
  const std::string key = RestoreTestKeyOf(partition);
  const std::optional<std::string> before = QUORATE_TRY(meta.FindKey(key));
  std::optional<RestoreTestRecord> record = RestoreTestRecord::Decode(before.value_or(""), archive);
  // A node with a wrong clock would take the others' records for wrong ones.
  if (!record || !IsDue(RestoreTestIndex::Times::Of(*record), Now()) ||
      !HasReplicaOf(deps_.repositories, partition) ||
      (record->since > Now() && deps_.metadata.wall_clock.Warning())) {
    return std::optional<RestoreTestRecord>();
  }
  // A restore test that is dated in the future is due now, and stays so until one passes.
  if (env::WallClock::IsFarAhead(std::chrono::seconds(record->since),
                                 std::chrono::seconds(Now()))) {
    record->since =
        Now() -
        (record->state == RestoreTestRecord::State::kPassed ? options_.interval.count() : 0);
  }
  record->not_before = Now() + std::min(kClaimLasts, options_.interval).count();
  const Status claimed =
      CommitKeys(deps_.metadata.meta, {{key, record->Encode()}}, deps_.cancelled, {{key, before}});
  if (!claimed && claimed.error().code() != Code::kConflict) {
    return claimed.error();
  }
  return claimed ? record : std::nullopt;
}

// Without its mount, every file looks missing. During a writer conflict, the archiver still replaces the other server's files.
Status RestoreTester::CheckTarget(const std::string& archive) const {
  QUORATE_TRY(ArchiveIdentity::CheckIsOwn(files_, deps_.metadata));
  const txn::Snapshot meta = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
  if (!QUORATE_TRY(ReadWriters(meta, archive)).IsSettled(deps_.metadata.wall_clock.Now())) {
    return Error(Code::kUnavailable, "a second writer may be using the archive");
  }
  return Ok();
}

// Fails like a RestoreTestRunner. It holds no snapshot during the test, because that would keep purged bytes on the disk.
Status RestoreTester::TestOne(PartitionId partition, const std::string& archive) {
  std::optional<ArchivedPosition> position;
  {
    const txn::Snapshot meta = QUORATE_TRY(deps_.metadata.meta.LocalSnapshot());
    position = QUORATE_TRY(FindPosition(meta, partition, archive));
  }
  const Lsn archived = QUORATE_TRY(FindArchivedEntry(partition, position));
  RestoreTestRequest request;
  request.repository = QUORATE_TRY(FindInManifest(partition, position));
  Result<RestoreTestReport> tried = deps_.restore_test(request);
  // The archive refuses a file, for example one that a rule has moved to cold storage. A real restore would fail too.
  if (!tried && tried.error().code() == Code::kInvalidArgument) {
    return Error(Code::kCorruption, tried.error().message());
  }
  const RestoreTestReport report = QUORATE_TRY(std::move(tried));
  if (report.last < archived) {
    return Error(Code::kCorruption,
                 fmt::format("the restore ends at entry {}, but entry {} was archived",
                             report.last.value, archived.value));
  }
  const cluster::StoredRepository live = QUORATE_TRY(deps_.repositories.ReadStored(partition));
  if (live.snapshot.lsn() < report.last) {
    return Error(Code::kUnavailable, "the replica of this node is behind the archive");
  }
  return CompareStates(
      report.state, QUORATE_TRY(DigestOfState(live.snapshot, live.id, report.last)), report.last);
}

// The entry that the restore must reach. Fails while the archiver has yet to write this replica's history.
Result<Lsn> RestoreTester::FindArchivedEntry(
    PartitionId partition, const std::optional<ArchivedPosition>& position) const {
  const cluster::StoredRepository live = QUORATE_TRY(deps_.repositories.ReadStored(partition));
  if (position) {
    const auto own = QUORATE_TRY(FindStamp(live, position->lsn()));
    if (own && own->transaction_id == position->transaction_id) {
      return position->lsn();
    }
  } else if (!QUORATE_TRY(live.snapshot.FindChangeAfter(live.id, Lsn{}))) {
    return Lsn{};
  }
  return Error(Code::kUnavailable,
               "the archive has no position in the history of this replica yet");
}

// A real restore has only the manifest, so the restore test takes nothing from the catalog.
Result<ArchivedRepository> RestoreTester::FindInManifest(
    PartitionId partition, const std::optional<ArchivedPosition>& position) {
  const auto is_known = [&] {
    const auto found = manifest_.find(partition);
    return found != manifest_.end() && FitsPosition(found->second, position);
  };
  if (!is_known() || std::abs(Now() - manifest_read_at_) >= Scaled(kManifestServesFor)) {
    QUORATE_TRY(ReadManifest(partition, position.has_value()));
  }
  if (is_known()) {
    return std::move(manifest_.extract(partition).mapped());  // Another attempt reads it again.
  }
  // The manifest follows the position. If it never does, the archiver and the age of the restore test report that.
  return Error(Code::kUnavailable, "the manifest lacks the repository or its present timeline");
}

// The repositories that this node may test before it reads the manifest again.
Result<std::set<PartitionId>> RestoreTester::ListUpcoming() const {
  std::vector<PartitionId> due = QUORATE_TRY(ListDue(Scaled(kManifestServesFor)));
  std::set<PartitionId> upcoming;
  for (; !due.empty() && upcoming.size() < kUpcomingMax; due.pop_back()) {
    if (HasReplicaOf(deps_.repositories, due.back())) {
      upcoming.insert(due.back());
    }
  }
  return upcoming;
}

// Damage fails this restore test. The next one finds a new manifest.
Status RestoreTester::ReadManifest(PartitionId partition, bool must_exist) {
  std::set<PartitionId> wanted = QUORATE_TRY(ListUpcoming());
  wanted.insert(partition);
  Result<Contents> contents = ReadNewestOf(files_, wanted, deps_.metadata.wall_clock.Now().count());
  if (contents && contents->server.damage.empty()) {
    manifest_.clear();
    for (const ArchivedRepository& listed : contents->repositories) {
      manifest_.emplace(listed.partition, listed);
    }
    manifest_read_at_ = Now();
    return Ok();
  }
  if (!contents && (contents.error().code() != Code::kNotFound || !must_exist)) {
    return contents.error();
  }
  const std::string now = std::to_string(deps_.metadata.wall_clock.Now().count());
  QUORATE_TRY(CommitKeys(deps_.metadata.meta, {{kRewriteManifestKey, now}}, deps_.cancelled));
  return contents ? contents->server.damage.front()
                  : Damaged("server/", "all manifests are missing");
}

Status RestoreTester::Record(PartitionId partition, RestoreTestRecord record, const Status& outcome,
                             std::int64_t begun) {
  const std::optional<std::string> name = deps_.metadata.catalog.FindName(partition);
  if (!name || deps_.cancelled.stop_requested()) {
    return Ok();
  }
  env::Logger& logger = deps_.tasks.logger;
  const std::chrono::seconds pause(kPausePerRestoreTest * (Now() - begun));
  record.not_before = Now() + Scaled(std::clamp(pause, kRestoreTestPauseMin, kRestoreTestPauseMax));
  if (outcome) {
    logger.Info("restore rehearsed", {{"repository", *name}});
    record = {.archive = record.archive,
              .state = RestoreTestRecord::State::kPassed,
              .since = begun,
              .not_before = begun};
  } else if (const Error& error = outcome.error(); error.code() == Code::kCorruption) {
    logger.Fail("rehearsal failed", {{"repository", *name}, {"reason", error.message()}});
    record.state = RestoreTestRecord::State::kFailed;
    record.reason = error.message();
  } else {
    logger.Warn("rehearsal postponed", {{"repository", *name}, {"reason", error.message()}});
    // Only a restore test that passes ends a failure.
    if (error.code() == Code::kResourceExhausted &&
        record.state != RestoreTestRecord::State::kFailed) {
      record.state = RestoreTestRecord::State::kNoSpace;
      record.reason = error.message();
    }
  }
  QUORATE_TRY(txn::AwaitSnapshot(deps_.metadata.meta, deps_.cancelled));  // It has the claim.
  return CommitKeys(deps_.metadata.meta, {{RestoreTestKeyOf(partition), record.Encode()}},
                    deps_.cancelled);
}

}  // namespace quorate::archive
