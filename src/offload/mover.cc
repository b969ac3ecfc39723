#include "offload/mover.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <ranges>

#include "archive/contents/archived_state.h"
#include "archive/contents/identity.h"
#include "archive/contents/positions.h"
#include "base/byte_size.h"
#include "base/fault_point.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/history_age.h"
#include "cluster/partition/partition.h"
#include "env/in_parallel.h"
#include "objects/lfs_store.h"
#include "offload/calls.h"
#include "offload/records.h"
#include "txn/run_transaction.h"

namespace quorate::offload {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kListedPerTurn = 100'000;
constexpr std::size_t kFilesPerEntry = 100;
constexpr std::uint64_t kBytesPerEntry = 512 << 20;

std::uint64_t SumOfSizes(std::span<const txn::LfsFile> files) {
  return std::ranges::fold_left(
      files, std::uint64_t{0},
      [](std::uint64_t sum, const txn::LfsFile& file) { return sum + file.size; });
}

std::span<const txn::LfsFile> TakeBatch(std::span<const txn::LfsFile>& files) {
  std::size_t count = 0;
  for (std::uint64_t bytes = 0;
       count < std::min(files.size(), kFilesPerEntry) && bytes < kBytesPerEntry; ++count) {
    bytes += files[count].size;
  }
  return std::exchange(files, files.subspan(count)).first(count);
}

// A restore keeps the keys of its files in memory, so they must not change meanwhile.
Result<bool> IsBeingRestored(const txn::Snapshot& snapshot) {
  return QUORATE_TRY(snapshot.FindKey(cluster::kRestoreKey)).has_value();
}

Result<Lsn> FindVersionToMove(const cluster::Node& node, PartitionId partition) {
  const txn::Snapshot snapshot = QUORATE_TRY(node.repositories().ReadStored(partition)).snapshot;
  return QUORATE_TRY(IsBeingRestored(snapshot)) ? Lsn{} : snapshot.LfsVersion();
}

// A file leaves the disks only when the archive has it, so that the bucket never has the only copy anywhere. Fails with
// kConflict if no file is left.
Status KeepArchived(const Place& place, cluster::Repository& repository,
                    std::vector<txn::LfsFile>& files) {
  if (place.options.archive.target.empty()) {
    return Ok();
  }
  const cluster::StoredRepository stored =
      QUORATE_TRY(place.node.repositories().ReadStored(repository.partition()));
  const txn::Snapshot meta = QUORATE_TRY(place.node.meta().LocalSnapshot());
  const auto position = QUORATE_TRY(archive::FindPosition(
      meta, stored.partition, QUORATE_TRY(archive::ArchiveIdentity::ReadRecordedId(meta))));
  // After a recovery, the position may be of another history.
  const auto change =
      position ? QUORATE_TRY(archive::FindStamp(stored, position->lsn())) : std::nullopt;
  const Lsn archived = position && change && change->transaction_id == position->transaction_id
                           ? position->lsn()
                           : Lsn{};
  auto ids = files | std::views::transform(&txn::LfsFile::id) | std::ranges::to<LfsIds>();
  QUORATE_TRY(cluster::SpareLfsFilesAfter(stored.snapshot, archived, ids));
  std::erase_if(files, [&ids](const txn::LfsFile& file) { return !ids.contains(file.id); });
  return files.empty() ? Status(Error(Code::kConflict, "the archive has yet to get the files"))
                       : Ok();
}

// The file may have been removed or moved since it was listed.
Result<bool> IsUnmoved(txn::Transaction& transaction, const Sha256Digest& id, std::uint32_t copy) {
  return QUORATE_TRY(transaction.FindKey(txn::LfsFileKey(id))) &&
         QUORATE_TRY(txn::DecodeLfsCopy(QUORATE_TRY(transaction.FindKey(txn::LfsCopyKey(id))))) ==
             copy &&
         !QUORATE_TRY(transaction.FindKey(cluster::kRestoreKey));
}

}  // namespace

Mover::Mover(Place place, Ownership& ownership, CopyWriter& writer, Repairs& repairs)
    : place_(std::move(place)),
      ownership_(ownership),
      writer_(writer),
      repairs_(repairs),
      queue_(
          place_.node.NewQueue({.name = "lfs_bucket",
                                .feed = cluster::ReplicaScanner::Feed::kPassesAndChanges,
                                .find_due = std::bind_front(&Mover::FindDue, this),
                                .process =
                                    [this](PartitionId partition, const env::Cancelled& cancelled) {
                                      Status processed = Process(partition, cancelled);
                                      NoteResult(partition, processed);
                                      return processed;
                                    },
                                .retry_after = 3s})) {
}

Status Mover::Run() {
  while (!lingering_.empty() && lingering_.front().first < place_.clock.Monotonic()) {
    lingering_.pop_front();
  }
  FollowCluster();
  FollowRepairs();
  ReviewOpen();
  // Without the bucket every replica would fail, and the node would never rest.
  Status ran = ownership_.CheckLast() ? queue_->Run(place_.cancelled) : Ok();
  if (const MutexLock lock(mutex_); failure_ && queue_->size() == 0) {
    failure_.reset();
  }
  return ran;
}

// Each of these changes may make the files of a sleeping replica due.
void Mover::FollowCluster() {
  const std::vector<NodeId> live = ListNodes(place_.node, Asked::kLiveVoters);
  const bool recalls = HasLocalKey(place_.node.metadata(), kRecallKey);
  const std::chrono::nanoseconds now = place_.clock.Monotonic();
  MutexLock lock(mutex_);
  if (live == live_ && recalls == recalls_ && now < next_pass_) {
    return;
  }
  live_ = live;
  recalls_ = recalls;
  skipped_.clear();
  lock.Unlock();
  next_pass_ = now + 1h;
  queue_->RequestPass();
}

// A recall continues with each skipped file that is neither a suspect nor marked as damaged. A repair may be so quick
// that the mark is never seen here.
void Mover::FollowRepairs() {
  // The suspects come first, because each gets its mark before it leaves that list.
  std::set<Sha256Digest> waiting = repairs_.ListSuspects();
  const Result<txn::Snapshot> meta = place_.node.meta().LocalSnapshot();
  const auto damage = meta ? ReadDamage(*meta) : meta.error();
  damaged_ = damage ? damage->size() : damaged_;
  const std::chrono::nanoseconds now = place_.clock.Monotonic();
  if (!damage || damaged_ >= Repairs::kMarksMax || now < next_retry_) {
    return;
  }
  next_retry_ = now + 5s;
  waiting.insert_range(*damage | std::views::values | std::views::transform(&txn::LfsFile::id));
  std::set<PartitionId> due;
  MutexLock lock(mutex_);
  for (auto one = skipped_.begin(); recalls_ && one != skipped_.end();) {
    if (waiting.contains(one->second)) {
      ++one;
    } else {
      due.insert(one->first);
      one = skipped_.erase(one);
    }
  }
  lock.Unlock();
  for (const PartitionId partition : due) {
    queue_->Review(partition);
  }
}

// The scanner offers a replica when it opens or closes, and not for each upload. Reviews take a tenth of the time at most.
void Mover::ReviewOpen() {
  constexpr int kPauseFactor = 10;
  const std::chrono::nanoseconds begun = place_.clock.Monotonic();
  if (begun < next_review_) {
    return;
  }
  // A move, and the upload that replaces a damaged copy, do not change the version of the LFS files.
  const bool reviews_all = damaged_ > 0 || HasLocalKey(place_.node.metadata(), kRecallKey);
  std::map<PartitionId, Reviewed> before = std::exchange(reviewed_, {});
  for (const auto& [partition, applied] : place_.node.repositories().ListOpen()) {
    Reviewed& reviewed = reviewed_[partition] = before[partition];
    if (std::exchange(reviewed.applied, applied) == applied) {
      continue;
    }
    const Result<Lsn> version = FindVersionToMove(place_.node, partition);
    if (version && (std::exchange(reviewed.lfs_version, *version) != *version || reviews_all)) {
      queue_->Review(partition);
    }
  }
  next_review_ = begun + kPauseFactor * (place_.clock.Monotonic() - begun);
}

bool Mover::IsDesignated(const cluster::ScannedReplica& replica) const {
  std::vector<NodeId> voters =
      replica.members ? cluster::NodesOf(replica.members->voters) : std::vector<NodeId>();
  MutexLock lock(mutex_);
  const std::vector<NodeId> live = live_;
  lock.Unlock();
  if (voters.empty()) {
    return live == std::vector{place_.node.id()};
  }
  std::erase_if(voters, [&live](NodeId voter) { return !std::ranges::contains(live, voter); });
  std::ranges::sort(voters);
  return !voters.empty() && voters[replica.partition.value % voters.size()] == place_.node.id();
}

cluster::Delay Mover::FindDue(const cluster::ScannedReplica& replica) {
  MutexLock lock(mutex_);
  const bool recalls = recalls_;
  lock.Unlock();
  const auto due = replica.is_ready() && replica.snapshot && IsDesignated(replica)
                       ? ListDue(replica.partition, *replica.snapshot, recalls, 1)
                       : std::vector<txn::LfsFile>();
  if (due && due->empty()) {
    NoteResult(replica.partition, Ok());
  }
  return cluster::DueIf(!due || !due->empty());
}

Result<std::vector<txn::LfsFile>> Mover::ListDue(PartitionId partition,
                                                 const txn::Snapshot& snapshot, bool recalls,
                                                 std::size_t count_max) const {
  std::vector<txn::LfsFile> due;
  const auto visit = [&](const txn::LfsFile& file) -> Status {
    if (file.size > 0 && file.is_in_bucket() == recalls) {
      if (const MutexLock lock(mutex_); !skipped_.contains({partition, file.id})) {
        due.push_back(file);
      }
    }
    return due.size() < count_max ? Ok() : Status(Error(Code::kCancelled, "the list is full"));
  };
  const Status listed =
      QUORATE_TRY(IsBeingRestored(snapshot)) ? Ok() : txn::ForEachLfsFile(snapshot, visit);
  QUORATE_TRY(due.size() < count_max ? listed : Ok());
  return due;
}

Status Mover::CheckMayMove() {
  QUORATE_TRY(ownership_.CheckLast());
  const std::chrono::nanoseconds now = place_.clock.Monotonic();
  if (const MutexLock lock(mutex_); reach_ && now < reach_->first) {
    return reach_->second;
  }
  const auto ask = [this]() -> Status {
    for (const auto& [node, answer] :
         QUORATE_TRY(Ask(place_.node, ListNodes(place_.node, Asked::kLive), {}))) {
      if (!answer.unusable.empty()) {
        return Error(Code::kUnavailable,
                     fmt::format("node {} cannot use the bucket: {}", node.value, answer.unusable));
      }
    }
    return Ok();
  };
  Status reached = ask();
  const MutexLock lock(mutex_);
  reach_.emplace(now + 2s, reached);
  return reached;
}

Status Mover::Process(PartitionId partition, const env::Cancelled& cancelled) {
  const bool recalls = HasLocalKey(place_.node.metadata(), kRecallKey);
  QUORATE_TRY(recalls ? ownership_.CheckLast() : CheckMayMove());
  const std::shared_ptr<cluster::Repository> repository = QUORATE_TRY(queue_->Open(partition));
  std::vector<txn::LfsFile> due = QUORATE_TRY(ListDue(
      partition, QUORATE_TRY(txn::AwaitSnapshot(repository->transactions(), place_.cancelled)),
      recalls, kListedPerTurn));
  if (!recalls && !due.empty()) {
    QUORATE_TRY(KeepArchived(place_, *repository, due));
  }
  const std::chrono::nanoseconds end = place_.clock.Monotonic() + 1min;
  for (Files left = due; !left.empty() && !cancelled() && place_.clock.Monotonic() < end;) {
    if (recalls != HasLocalKey(place_.node.metadata(), kRecallKey)) {
      break;
    }
    QUORATE_TRY(recalls ? Recall(*repository, TakeBatch(left))
                        : Move(*repository, TakeBatch(left)));
  }
  queue_->Review(partition);
  return Ok();
}

Status Mover::Move(cluster::Repository& repository, Files files) {
  std::vector<archive::BucketCopy> copies(files.size());
  Status stored = env::InParallel(files.size(), [&](std::size_t i) -> Status {
    copies[i] = QUORATE_TRY(StoreFromDisk(repository, files[i]));
    return Ok();
  });
  std::uint64_t moved = 0;
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    moved = 0;
    for (std::size_t i = 0; i < files.size(); ++i) {
      txn::LfsFile file = files[i];
      file.copy = copies[i].number;
      file.checksums = copies[i].checksums;
      if (file.is_in_bucket() && QUORATE_TRY(IsUnmoved(transaction, file.id, 0))) {
        QUORATE_TRY(txn::StageLfsCopy(transaction, file));
        ++moved;
      }
    }
    return moved == 0 ? transaction.Abort() : Ok();
  };
  QUORATE_FAULT("offload.before_commit");
  const Status committed = txn::StatusOf(txn::RunTransaction(
      repository.transactions(),
      {.isolation = txn::Isolation::kSerializable, .cancelled = env::OnStop(place_.cancelled)},
      stage));
  if (!committed && committed.error().code() == Code::kOutcomeUnknown) {
    lingering_.emplace_back(place_.clock.Monotonic() + 10min, std::move(copies));
  }
  QUORATE_TRY(committed);
  if (moved > 0) {
    place_.logger.Info("LFS files moved to the bucket",
                       {{"repository", repository.name()}, {"files", moved}});
  }
  return stored;
}

// Returns the number 0 for a file that cannot move now, so that it does not hold up the others.
Result<archive::BucketCopy> Mover::StoreFromDisk(cluster::Repository& repository,
                                                 const txn::LfsFile& file) {
  const auto produce = [&](const Append& append) -> Status {
    for (std::uint64_t offset = 0; offset < file.size;) {
      const Result<std::string> piece = repository.objects().lfs().Read(file.id, offset, 1 << 20);
      if (!piece || piece->empty()) {
        return Error(Code::kCorruption, piece ? "the file is too short" : piece.error().message());
      }
      QUORATE_TRY(place_.CheckRunning());
      QUORATE_TRY(append(*piece));
      offset += piece->size();
    }
    return Ok();
  };
  const auto is_damage = [](const auto& result) {
    return !result && result.error().code() == Code::kCorruption;
  };
  Result<archive::BucketCopy> stored = writer_.Store(file, produce);
  if (!is_damage(stored)) {
    return stored;
  }
  if (!QUORATE_TRY(
          txn::KeepsLfsBytes(QUORATE_TRY(repository.transactions().LocalSnapshot()), file.id))) {
    return archive::BucketCopy();
  }
  const Status repaired = repository.RepairLfsFile(file.id, place_.cancelled);
  stored = repaired ? writer_.Store(file, produce) : repaired.error();
  if (!is_damage(stored)) {
    return stored;
  }
  Skip(repository.partition(), file, stored.error());
  return archive::BucketCopy();
}

Status Mover::Recall(cluster::Repository& repository, Files files) {
  cluster::RepositoryManager& repositories = place_.node.repositories();
  QUORATE_TRY(repositories.CheckWritable(repository));
  if (repositories.SpareBytes() < SumOfSizes(files)) {
    return Error(Code::kResourceExhausted,
                 "the disk has no space for the next " + ReadableSize(SumOfSizes(files)));
  }
  return env::InParallel(files.size(),
                         [&](std::size_t i) { return RecallOne(repository, files[i]); });
}

Status Mover::RecallOne(cluster::Repository& repository, const txn::LfsFile& file) {
  const auto receiver = repository.objects().lfs().NewReceiver(file.id, file.size);
  const Status read =
      place_.files.Read(place_.files.CopyOf(file), [&](std::string_view bytes) -> Status {
        QUORATE_TRY(place_.CheckRunning());
        return receiver->Write(bytes);
      });
  // The receiver refuses a copy that is too long.
  if (!read &&
      (read.error().code() == Code::kCorruption || read.error().code() == Code::kInvalidArgument)) {
    QUORATE_TRY(ownership_.Check());
    repairs_.Suspect(file);
    Skip(repository.partition(), file, read.error());
    return Ok();
  }
  QUORATE_TRY(read);
  std::unique_ptr<objects::QuarantinedPack> bytes = QUORATE_TRY(receiver->Finish());
  const auto stage = [&](txn::Transaction& transaction) -> Status {
    if (bytes == nullptr) {  // A lost race has discarded them.
      return Error(Code::kUnavailable, "the repository changed while the file was brought back");
    }
    return QUORATE_TRY(IsUnmoved(transaction, file.id, file.copy))
               ? txn::StageLfsFile(transaction, repository.id(), std::move(bytes),
                                   file.added_unix_micros)
               : transaction.Abort();
  };
  return txn::StatusOf(txn::RunTransaction(
      repository.transactions(),
      {.isolation = txn::Isolation::kSerializable, .cancelled = env::OnStop(place_.cancelled)},
      stage));
}

void Mover::Skip(PartitionId partition, const txn::LfsFile& file, const Error& why) {
  place_.logger.Warn(
      "LFS file not moved",
      {{"partition", partition.value}, {"file", file.id.ToHex()}, {"reason", why.message()}});
  const MutexLock lock(mutex_);
  skipped_.emplace(partition, file.id);
}

// It follows one failing repository, so that the successes of others do not hide it.
void Mover::NoteResult(PartitionId partition, const Status& result) {
  const MutexLock lock(mutex_);
  if (failure_ && failure_->partition != partition) {
    return;
  }
  if (result || result.error().code() == Code::kConflict) {  // The archive reports its own faults.
    failure_.reset();
    return;
  }
  if (!failure_ || failure_->reason != result.error().message()) {
    place_.logger.Warn("LFS files wait to move",
                       {{"partition", partition.value}, {"reason", result.error().message()}});
  }
  failure_ = {.partition = partition,
              .count = failure_ ? failure_->count + 1 : 1,
              .reason = result.error().message()};
}

std::string Mover::trouble() const {
  const MutexLock lock(mutex_);
  return failure_ && failure_->count > 1 ? failure_->reason : std::string();
}

}  // namespace quorate::offload
