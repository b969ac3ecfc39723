#include "cluster/replication/checkpoint_copy.h"

#include <utility>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/replication/checkpoint_client.h"
#include "cluster/replication/lfs_copy.h"
#include "objects/lfs_store.h"
#include "objects/store_copy.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {
namespace {

constexpr int kCheckpointsMax = 5;

// In pieces and unsynced. The caller's next synced write covers them, because the store keeps a prefix
// of what was written.
Status CopyRecords(CheckpointClient& source, PartitionId number, kv::Store& store) {
  std::string prefix;
  AppendBigEndian64(prefix, number.value);
  kv::WriteBatch empty;
  txn::EraseState(number, empty);  // Of a copy that was cut off.
  QUORATE_TRY(store.Write(std::move(empty), {}));
  std::string after;
  for (bool last = false; !last;) {
    auto page = QUORATE_TRY(source.ReadState(after));
    last = page.last;
    if (!page.records.empty()) {
      after = page.records.back().first;
    } else if (!last) {
      return Error(Code::kUnavailable, "a page of the checkpoint is empty");
    }
    kv::WriteBatch batch;
    for (auto& [key, value] : page.records) {
      batch.Put(kv::Family::kState, prefix + key, std::move(value));
    }
    QUORATE_TRY(store.Write(std::move(batch), {}));
  }
  kv::WriteBatch durable;
  txn::RecordObjectsDurable(number, source.opened().lsn, durable);
  return store.Write(std::move(durable), {});
}

// Returns the bytes of LFS files that were sent. The records name these files, so they come last.
Result<std::uint64_t> CopyAll(const CopyRequest& request, CheckpointClient& source,
                              git::StoreCopy& objects, const LfsCopyDeps& lfs, kv::Store& store) {
  QUORATE_TRY(objects.Run(source));
  QUORATE_FAULT("cluster.copy_after_files");
  QUORATE_TRY(CopyRecords(source, request.number, store));
  const txn::Snapshot copied = QUORATE_TRY(txn::Snapshot::Take(request.number, store));
  return CopyLfsFiles(request, copied, source, lfs);
}

}  // namespace

Result<CopiedState> CopyState(const CopyRequest& request, const NodeEnv& env, kv::Store& store,
                              const DataDirectory& data, peer::Links& links) {
  const bool has_old = request.old != nullptr && request.old->has_objects();
  git::StoreCopy objects({.to = data.partition(request.number) + "/objects",
                          .format = request.format,
                          .old = has_old ? &request.old->objects() : nullptr,
                          .on_progress = request.on_progress,
                          .checks = !QUORATE_PLANTED(mistakes, install_unchecked)},
                         env.files, env.random);
  git::LfsStore lfs(data.partition(request.number), env.files, env.random, 0);
  for (int checkpoint = 1;; ++checkpoint) {
    CheckpointClient source(links, env.clock, env.random, request.from, request.cancelled,
                            request.on_piece);
    QUORATE_TRY(
        source.Open(request.partition, request.complete,
                    checkpoint == 1 ? std::chrono::seconds(0) : CheckpointClient::kLostMax));
    const Result<std::uint64_t> copied = CopyAll(
        request, source, objects, {.env = env, .data = data, .links = links, .to = lfs}, store);
    if (copied) {
      source.Close();
      return CopiedState{.position = {.lsn = source.opened().lsn, .term = source.opened().term},
                         .conf_state = source.opened().conf_state,
                         .object_bytes = objects.bytes_copied() + *copied};
    }
    // The other node was restarted, or has closed the partition. The files that are here stay.
    const bool again = copied.error().code() == Code::kNotFound && checkpoint < kCheckpointsMax;
    if (!again) {
      source.Close();
      return copied.error();
    }
  }
}

}  // namespace quorate::cluster
