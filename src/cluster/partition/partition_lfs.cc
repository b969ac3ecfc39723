// What a partition does for its LFS files: it copies them ahead of their entry, repairs them, and removes their bytes.
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <stop_token>
#include <string>
#include <utility>

#include "base/injected_bug.h"
#include "cluster/common/replica_ids.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/partition/partition.h"
#include "cluster/transfer/pack_parts.h"
#include "cluster/transfer/transfer.h"
#include "env/device_error.h"
#include "env/wait.h"
#include "objects/lfs_doubt.h"
#include "objects/lfs_store.h"
#include "txn/lfs_records.h"
#include "txn/purge_list.h"

namespace quorate::cluster {
namespace {

// With an entry, a copy may use the disk's reserve, and Sweep() does not wait for another entry.
objects::NamedPack RecordedLfsFile(const Sha256Digest& id,
                                   const txn::TransactionManager& transactions) {
  return {
      .digest = id, .entry = transactions.status().applied, .kind = objects::PackKind::kLfsFile};
}

void LogRepair(env::Logger& logger, PartitionId partition, const Sha256Digest& id, NodeId from) {
  logger.Warn("LFS file mended",
              {{"partition", partition.value}, {"file", id.ToHex()}, {"from", from.value}});
}

bool IsInBucketNow(const Sha256Digest& id, txn::TransactionManager& transactions) {
  const Result<txn::Snapshot> now = transactions.LocalSnapshot();
  const auto record = now ? txn::FindLfsFile(*now, id) : now.error();
  return record && *record && (*record)->is_in_bucket();
}

bool KeepsBytesNow(const Sha256Digest& id, txn::TransactionManager& transactions) {
  const Result<txn::Snapshot> now = transactions.LocalSnapshot();
  const auto keeps = now ? txn::KeepsLfsBytes(*now, id) : now.error();
  return keeps && *keeps;
}

Status CheckNotPurged(const Sha256Digest& id, txn::TransactionManager& transactions) {
  const Result<txn::Snapshot> now = transactions.LocalSnapshot();
  return now ? txn::CheckBringsNoPurged(*now, id) : Ok();
}

Error RepairStopped() {
  return Error(Code::kUnavailable, "the repair of an LFS file was stopped; try again");
}

}  // namespace

Status Partition::TakeArrivingLfsFile(NodeId node, const Sha256Digest& id) {
  // Then the thread serves other files. The next call continues.
  constexpr std::uint64_t kTurnBytes = 64 << 20;
  if (!BeginFetch(id, /*gives_up=*/[] { return true; })) {
    return Ok();
  }
  const objects::NamedPack file{.digest = id, .entry = {}, .kind = objects::PackKind::kLfsFile};
  Transfer transfer = NewTransfer(SourceOfParts(node, options_.id));
  bool has_begun = false;
  const auto read = [&](std::uint64_t offset) -> Result<std::string> {
    constexpr objects::PackPart kPart = objects::PackPart::kLfsFile;
    if (!std::exchange(has_begun, true)) {
      transfer.Expect({{.name = NameOfPart(id, kPart), .size = offset + kTurnBytes}});
    }
    std::string piece = QUORATE_TRY(ReadPiece(transfer, file, kPart, offset));
    // More may arrive, so only the order after the upload finishes the copy.
    if (piece.empty()) {
      return Error(Code::kUnavailable, "the copy continues later");
    }
    return piece;
  };
  objects::LfsStore& lfs = objects_->lfs();
  Status copied = env_.files.Exists(lfs.PathOf(id)) ? Ok() : lfs.Copy(file, read);
  EndFetch(id);
  return copied;
}

Status Partition::ReplaceLfsFile(const Sha256Digest& id, NodeId node,
                                 const objects::ReadLfsPiece& read,
                                 const std::stop_token& cancelled) {
  if (!BeginFetch(id, env::OnStop(cancelled))) {
    return RepairStopped();
  }
  // A purge may begin at any time, and the other node may erase its bytes after this one.
  const auto read_unless_purged = [&](std::uint64_t offset) -> Result<std::string> {
    std::string piece = QUORATE_TRY(read(offset));
    QUORATE_TRY(CheckNotPurged(id, *transactions_));
    return piece;
  };
  Status copied = objects_->lfs().Copy(RecordedLfsFile(id, *transactions_), read_unless_purged);
  EndFetch(id);
  if (copied) {
    Report(Finding::kRepairedLfsFile);
    LogRepair(env_.logger, options_.id, id, node);
  }
  return copied;
}

Status Partition::RepairLfsFile(const Sha256Digest& id, const std::stop_token& cancelled) {
  std::stop_source ended;
  const auto end = [&ended] { ended.request_stop(); };
  const std::stop_callback by_caller(cancelled, end);
  const std::stop_callback by_stop(stopping(), end);
  const Error moved(Code::kUnavailable, "the LFS file has moved to the bucket; try again");
  if (IsInBucketNow(id, *transactions_)) {
    return moved;
  }
  objects::DoubtLfsFile(objects_->lfs().PathOf(id));
  const objects::NamedPack file = RecordedLfsFile(id, *transactions_);
  // A file from another node would be a second one on this disk, and a copy of a relative might link that one.
  const auto link = [&]() -> Result<bool> {
    const objects::LfsStore::Hold hold = objects_->lfs().HoldOne(id);
    return KeepsBytesNow(id, *transactions_) &&
           QUORATE_TRY(objects_->lfs().RepairFrom(options_.list_relatives(), id, ended.get_token(),
                                                  [&] { return CheckSpaceToCopy(file); }));
  };
  if (!BeginFetch(id, env::OnStop(ended.get_token()))) {
    return RepairStopped();
  }
  const Result<bool> linked = link();
  EndFetch(id);
  if (linked && *linked) {
    Report(Finding::kRepairedLfsFile);
    LogRepair(env_.logger, options_.id, id, NodeOf(replica_));
    return Ok();
  }
  if (ended.stop_requested()) {
    return RepairStopped();
  }
  const txn::TransactionManager::Members members = transactions_->members();
  const auto report = [&](Error failure) {
    // A purge does not wait for the readers of the file.
    if (KeepsBytesNow(id, *transactions_)) {
      Report(Finding::kLostLfsFile, failure.message());
    }
    return failure;
  };
  // A file that this node cannot store is not lost.
  Status stored = linked ? Ok() : Status(linked.error());
  for (const NodeId node : NodesBut(NodeOf(replica_), members.voters, members.learners)) {
    Transfer transfer = NewTransfer(SourceOfParts(node, options_.id), cancelled);
    bool delivers = false;
    const auto read = [&](std::uint64_t offset) {
      Result<std::string> piece = ReadPiece(transfer, file, objects::PackPart::kLfsFile, offset);
      delivers = piece.has_value();
      return piece;
    };
    const Status replaced = ReplaceLfsFile(id, node, read, ended.get_token());
    if (replaced) {
      return Ok();
    }
    if (ended.stop_requested()) {
      return RepairStopped();
    }
    QUORATE_TRY(CheckNotPurged(id, *transactions_));
    const Code code = replaced.error().code();
    if (code == Code::kResourceExhausted || env::IsShortage(replaced)) {
      stored = replaced;
    } else if (delivers && (code == Code::kInternal || code == Code::kNotFound)) {
      return report(Error(Code::kInternal, replaced.error().message()));
    }
  }
  if (!stored) {
    return report(stored.error());
  }
  if (IsInBucketNow(id, *transactions_)) {  // The others have dropped it meanwhile.
    return moved;
  }
  objects_->lfs().NoteLost(id);
  return report(Error(
      Code::kCorruption,
      fmt::format("LFS file {} is missing or damaged, and no replica that answers has it intact",
                  id.ToHex())));
}

Status Partition::EnsureLfsFile(const Sha256Digest& id, const std::stop_token& cancelled) {
  const auto proceed = [&](std::size_t) {
    return cancelled.stop_requested() || end_repack_.stop_requested()
               ? Status(Error(Code::kCancelled, "the check of an LFS file was stopped"))
               : Ok();
  };
  Status checked = objects_->lfs().Check(id, proceed);
  checked = !checked && checked.error().code() == Code::kCorruption ? RepairLfsFile(id, cancelled)
                                                                    : checked;
  return IsInBucketNow(id, *transactions_) ? Ok() : checked;
}

Status Partition::SpreadLfsFile(const Sha256Digest& id) {
  if (link_ != nullptr) {
    const auto shared = env::Await<Status>(
        {.cancelled =
             [this] { return end_repack_.stop_requested() || options_.give_up.stop_requested(); }},
        [&](auto done) { link_->ShareRepaired(id, std::move(done)); });
    if (!shared) {
      return Error(Code::kUnavailable, "the repository is being closed");
    }
    if (!*shared) {
      return Error(Code::kUnavailable,
                   "too few nodes have taken the LFS file: " + shared->error().message());
    }
  }
  return objects_->lfs().ForgetLoss(id);
}

Status Partition::SweepLfsFiles() {
  if (objects_ == nullptr || !objects_->lfs().needs_sweep()) {
    return Ok();
  }
  const MutexLock lock(sweep_mutex_);
  if (end_repack_.stop_requested()) {
    return Ok();  // The next opening has a store of its own.
  }
  const txn::Snapshot snapshot = QUORATE_TRY(transactions_->LocalSnapshot());
  return objects_->lfs().Sweep(
      {.settled = std::min(snapshot.lsn(), QUORATE_TRY(snapshot.ObjectsDurable())),
       .now = env_.clock.Monotonic(),
       .is_recorded = [&](const Sha256Digest& id) -> Result<bool> {
         return QUORATE_TRY(txn::KeepsLfsBytes(snapshot, id)) &&
                !QUORATE_INJECTED(injected_bugs, sweep_recorded_lfs_files);
       },
       .sync_state = [this]() -> Status {
         QUORATE_TRY(transactions_->SyncObjectsDurable());
         return Ok();
       }});
}

Status Partition::ShareLfsFiles() {
  const MutexLock lock(share_mutex_);
  if (objects_ == nullptr || end_repack_.stop_requested()) {
    return Ok();
  }
  return objects_->lfs().ShareWith(options_.list_relatives(), stopping());
}

}  // namespace quorate::cluster
