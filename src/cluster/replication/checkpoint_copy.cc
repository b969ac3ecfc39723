#include "cluster/replication/checkpoint_copy.h"

#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/fault_point.h"
#include "cluster/common/unsafe_options.h"
#include "cluster/disk/inventory_record.h"
#include "cluster/partition/kept_tips.h"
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
Status CopyRecords(CheckpointClient& source, const CopyRequest& request, kv::Store& store) {
  const StorageId storage_id = request.storage_id;
  std::string prefix;
  AppendBigEndian64(prefix, storage_id.value);
  kv::WriteBatch empty;
  txn::EraseState(storage_id, empty);  // Of a copy that was cut off.
  QUORATE_TRY(store.Write(std::move(empty), {}));
  for (bool last = false; !last;) {
    auto page = QUORATE_TRY(source.ReadRecords());
    last = page.last;
    QUORATE_TRY(request.on_piece ? request.on_piece(0) : Ok());
    kv::WriteBatch batch;
    for (auto& [key, value] : page.records) {
      batch.Put(kv::Family::kState, prefix + key, std::move(value));
    }
    QUORATE_TRY(store.Write(std::move(batch), {}));
  }
  kv::WriteBatch durable;
  txn::RecordObjectsDurable(storage_id, source.opened().lsn, durable);
  return store.Write(std::move(durable), {});
}

// Returns the bytes of LFS files that were sent. The records name these files, so they come last.
Result<std::uint64_t> CopyAll(const CopyRequest& request, CheckpointClient& source,
                              objects::StoreCopy& objects, const LfsCopyDeps& lfs,
                              kv::Store& store) {
  QUORATE_TRY(objects.Run(source));
  QUORATE_FAULT("cluster.copy_after_files");
  QUORATE_TRY(CopyRecords(source, request, store));
  const txn::Snapshot copied = QUORATE_TRY(txn::Snapshot::Take(request.storage_id, store));
  // The total decides when a copy that did not fit is tried again, so it must include the packs.
  CopyRequest rest = request;
  if (request.on_progress) {
    rest.on_progress = [&request, packs = objects.bytes_copied()](std::uint64_t done,
                                                                  std::uint64_t all) {
      request.on_progress(packs + done, packs + all);
    };
  }
  return CopyLfsFiles(rest, copied, source, lfs);
}

// The source may have lost objects without knowing it. Afterwards the copy has a verified inventory.
Status CheckCopy(const CopyRequest& request, bool extends_old, const NodeEnv& env, kv::Store& store,
                 const std::string& root) {
  objects::ConnectivityRequest check =
      QUORATE_TRY(ConnectivityOf(txn::Snapshot::Take(request.storage_id, store)));
  check.cancelled = request.cancelled;
  // A replica that walked the whole history each time might never catch up with a busy repository.
  if (extends_old && request.old->objects().is_verified()) {
    check.is_complete = [&old = request.old->objects()](const git::ObjectId& id) {
      const Result<bool> found = old.Contains(id);
      return found && *found;
    };
  }
  InventoryRecord record(store, request.storage_id);
  objects::StoreOwner owner;
  owner.save = [&](const objects::Inventory& inventory, bool sync) {
    return record.Save(inventory, check.as_of, sync);
  };
  const std::unique_ptr<objects::ObjectStore> objects = QUORATE_TRY(objects::ObjectStore::Open(
      root, request.format, env.files, env.children, env.random, {}, std::move(owner)));
  QUORATE_TRY(objects->AdoptPacks());
  QUORATE_TRY(QUORATE_INJECTED(injected_bugs, install_unchecked)
                  ? Ok()
                  : objects->CheckConnectivity(check));
  return objects->MarkVerified();
}

}  // namespace

Result<CopiedState> CopyState(const CopyRequest& request, const NodeEnv& env,
                              const NodeStores& stores, const DataDirectory& data,
                              peer::Links& links) {
  kv::Store& store = *stores.store;
  const bool has_old = request.old != nullptr && request.old->has_objects();
  std::vector<std::string> relatives = request.relatives;
  for (std::string& folder : relatives) {
    folder += "/objects";
  }
  objects::StoreCopy objects({.to = data.partition(request.storage_id) + "/objects",
                              .format = request.format,
                              .old = has_old ? &request.old->objects() : nullptr,
                              .relatives = std::move(relatives),
                              .cancelled = request.cancelled,
                              .on_progress = request.on_progress,
                              .checks = !QUORATE_INJECTED(injected_bugs, install_unchecked)},
                             env.files, env.random);
  objects::LfsStore lfs(data.partition(request.storage_id), env.files, env.random, 0);
  for (int checkpoint = 1;; ++checkpoint) {
    CheckpointClient source(links, *stores.windows, env.clock, env.random, request.from,
                            request.cancelled, request.on_piece);
    QUORATE_TRY(
        source.Open(request.partition, request.complete,
                    checkpoint == 1 ? std::chrono::seconds(0) : CheckpointClient::kLostMax));
    const Result<std::uint64_t> copied = CopyAll(
        request, source, objects,
        {.env = env, .data = data, .links = links, .windows = *stores.windows, .to = lfs}, store);
    if (copied) {
      source.Close();
      const std::string root = data.partition(request.storage_id);
      const Status checked = request.partition == kMetaPartition
                                 ? Ok()
                                 : CheckCopy(request, objects.extends_old(), env, store, root);
      if (!checked && checked.error().code() == Code::kCorruption &&
          (has_old || !request.relatives.empty())) {
        // The damage may be in the packs of this node.
        CopyRequest without_old = request;
        without_old.old = nullptr;
        without_old.relatives.clear();
        QUORATE_TRY(env.files.RemoveAll(root + "/objects"));
        return CopyState(without_old, env, stores, data, links);
      }
      QUORATE_TRY(checked);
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
