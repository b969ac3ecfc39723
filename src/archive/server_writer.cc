#include "archive/server_writer.h"

#include <algorithm>
#include <set>

#include "base/bytes.h"
#include "cluster/common/versions.h"
#include "cluster/meta/catalog.h"
#include "txn/blocking.h"

namespace quorate::archive {
namespace {

constexpr std::chrono::minutes kPositionsEvery(1);
constexpr std::chrono::hours kHeartbeat(
    1);  // So the age of the newest file shows whether later ones are lost.
constexpr std::chrono::hours kAllEvery(24);
constexpr std::size_t kFilesBetweenAllMax = 1000;
// Beyond these, changes are gathered into one file.
constexpr std::size_t kPendingFilesMax = 10'000;
constexpr std::size_t kPendingKeysMax = 500'000;
constexpr int kRestPerWork =
    20;  // Reading the keys of a very large server takes a tenth of a second.

KeyValues FindOrphans(const ServerRecords& records) {
  std::set<std::string> wanted;
  for (const auto& [key, value] : records) {
    if (key.starts_with(kRepositoryKeys)) {
      if (const Result<cluster::CatalogRecord> record = cluster::CatalogRecord::Decode(value)) {
        wanted.insert(PositionKeyOf(record->partition));
      }
    }
  }
  KeyValues orphans;
  for (const auto& [key, value] : records) {
    if (key.starts_with(kPositionKeys) && !wanted.contains(key)) {
      orphans[key] = std::nullopt;
    }
  }
  return orphans;
}

}  // namespace

Status ServerWriter::Observe(bool last) {
  const auto status = deps_.node.meta().status();
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const bool manifests = deps_.node.version_in_use() >= cluster::kVersionOfManifests;
  const bool beats = manifests && now - noted_at_ >= kHeartbeat;
  const bool positions_due = last || now - noted_at_ >= kPositionsEvery;
  {
    const MutexLock lock(mutex_);
    const bool is_full = pending_.size() >= kPendingFilesMax || pending_keys_ >= kPendingKeysMax;
    const bool has_news = status.applied != seen_ || (deferred_ && positions_due) || beats;
    if (!status.leading || !has_news || is_full || (now < rests_until_ && !last)) {
      return Ok();
    }
  }
  const txn::Snapshot snapshot = QUORATE_TRY(deps_.node.meta().LocalSnapshot());
  ServerRecords records = QUORATE_TRY(ReadServerRecords(snapshot));
  RecordChanges changes = Difference(noted_, records);
  // In another term, another leader may have written what these changes would build on.
  const bool begins_term =
      snapshot.position().term != noted_term_ || manifests != noted_as_manifest_;
  noted_as_manifest_ = manifests;
  deferred_ = !changes.empty();
  if (begins_term || beats || IsUrgent(changes) || (deferred_ && positions_due)) {
    Add(snapshot, std::move(records), std::move(changes), begins_term);
  }
  rests_until_ = now + kRestPerWork * (deps_.clock.Monotonic() - now);
  const MutexLock lock(mutex_);
  seen_ = snapshot.lsn();
  return Ok();
}

bool ServerWriter::IsUrgent(const RecordChanges& changes) const {
  return std::ranges::any_of(changes, [this](const auto& change) {
    return !change.first.starts_with(kPositionKeys) || !noted_.contains(change.first);
  });
}

void ServerWriter::Add(const txn::Snapshot& snapshot, ServerRecords records, RecordChanges changes,
                       bool begins_term) {
  noted_at_ = deps_.clock.Monotonic();
  ++files_since_all_;
  keys_since_all_ += changes.size();
  const bool all = begins_term || files_since_all_ >= kFilesBetweenAllMax ||
                   noted_at_ - all_at_ >= kAllEvery ||
                   keys_since_all_ >= std::max(2 * records.size(), kFilesBetweenAllMax);
  const bool removes =
      std::ranges::any_of(changes, [](const auto& change) { return !change.second; });
  if (all) {
    changes = {records.begin(), records.end()};
    all_at_ = noted_at_;
    files_since_all_ = keys_since_all_ = 0;
  }
  KeyValues orphans = all || removes ? FindOrphans(records) : KeyValues();
  noted_ = std::move(records);
  noted_term_ = snapshot.position().term;
  deferred_ = false;
  const MutexLock lock(mutex_);
  orphans_.merge(orphans);
  pending_keys_ += changes.size();
  pending_.push_back(
      {.name = {.unix_micros = deps_.clock.WallUnix().count(), .lsn = snapshot.lsn(), .all = all},
       .file = {.changes = std::move(changes),
                .is_manifest = noted_as_manifest_,
                .cluster = HexEncode(deps_.node.cluster_id()),
                .keep_seconds = deps_.keep.count(),
                .begins_term = begins_term ? noted_term_.value : 0},
       .term = noted_term_,
       .begins_term = begins_term});
}

// Finds the timeline of a term's first file. False: a later leader has written newer ones, which this one must not displace.
Result<bool> ServerWriter::Compare(const Pending& first) {
  const std::vector<ServerFileName> names = QUORATE_TRY(ListServerFiles(deps_.files));
  written_ = names.empty() ? std::nullopt : std::optional(names.back());
  timeline_ = written_ ? written_->timeline : 1;
  if (!written_) {
    return true;
  }
  const Result<ServerFile> newest = ReadServerFile(deps_.files, *written_);
  if (!newest && newest.error().code() != Code::kCorruption) {
    return newest.error();
  }
  const bool is_recovered = newest && newest->is_manifest && newest->cluster != first.file.cluster;
  if (!is_recovered && written_->lsn <= first.name.lsn) {
    return true;
  }
  // This read has all that was committed before the listing. If the term is still the same, no leader of this history wrote that file.
  const txn::Snapshot current = QUORATE_TRY(txn::AwaitSnapshot(deps_.node.meta(), deps_.cancelled));
  if (current.position().term != first.term) {
    return false;
  }
  if (!first.file.is_manifest) {
    return Error(Code::kInvalidArgument,
                 "the archive has a later history, as after a start from a snapshot. A new "
                 "timeline needs `quorate cluster finalize`");
  }
  ++timeline_;
  deps_.logger.Warn("timeline begun", {{"what", "server"}, {"timeline", timeline_}});
  return true;
}

Status ServerWriter::Flush() {
  for (bool skips = false;;) {
    MutexLock lock(mutex_);
    if (pending_.empty()) {
      return Ok();
    }
    Pending& next = pending_.front();  // Only this function removes it.
    // A term that was compared in the former format begins again when the version has risen.
    const bool is_replaced = !next.file.is_manifest && pending_.back().file.is_manifest;
    lock.Unlock();
    QUORATE_TRY(deps_.identity.CheckMounted());
    if (next.begins_term || is_replaced) {
      skips = is_replaced || !QUORATE_TRY(Compare(next));
      written_ = skips ? std::nullopt : written_;
    }
    // The rest of a skipped term has nothing to follow.
    if (!skips && (next.begins_term || written_)) {
      next.name.timeline = timeline_;
      if (written_) {
        next.file.follows = {.name = written_->ToString(), .digest = written_->digest};
      }
      const ServerFileName name = QUORATE_TRY(WriteServerFile(deps_.files, next.name, next.file));
      QUORATE_TRY(deps_.identity.CheckMounted());
      written_ = name;
    }
    lock.Lock();
    pending_keys_ -= next.file.changes.size();
    pending_.pop_front();
  }
}

std::optional<std::int64_t> ServerWriter::oldest_unix_micros() const {
  const MutexLock lock(mutex_);
  return pending_.empty() ? std::nullopt : std::optional(pending_.front().name.unix_micros);
}

bool ServerWriter::HasSeenAll() const {
  const auto status = deps_.node.meta().status();
  const MutexLock lock(mutex_);
  return !status.leading || status.applied <= seen_;
}

KeyValues ServerWriter::TakeOrphans() {
  const MutexLock lock(mutex_);
  return std::exchange(orphans_, {});
}

}  // namespace quorate::archive
