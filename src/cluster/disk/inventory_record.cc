#include "cluster/disk/inventory_record.h"

#include <algorithm>
#include <utility>

#include "cluster/disk/local_records.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

std::string EncodeInventory(const objects::Inventory& inventory, Lsn applied) {
  proto::ReplicaInventory message;
  message.set_verified(inventory.verified);
  for (const auto& [name, pack] : inventory.packs) {
    proto::ReplicaInventory::Pack& one = *message.add_packs();
    one.set_name(name);
    one.set_pack_bytes(pack.pack_bytes);
    one.set_index_bytes(pack.index_bytes);
    one.set_entry(pack.entry.value);
    applied = std::max(applied, pack.entry);  // That entry is being applied.
  }
  for (const auto& [name, checksums] : inventory.info_files) {
    proto::ReplicaInventory::InfoFile& one = *message.add_info_files();
    one.set_name(name);
    one.mutable_checksums()->Add(checksums.begin(), checksums.end());
  }
  message.set_applied(applied.value);
  return message.SerializeAsString();
}

objects::Inventory InventoryOf(const proto::ReplicaInventory& message) {
  objects::Inventory inventory{.verified = message.verified()};
  for (const proto::ReplicaInventory::Pack& pack : message.packs()) {
    inventory.packs[pack.name()] = {.pack_bytes = pack.pack_bytes(),
                                    .index_bytes = pack.index_bytes(),
                                    .entry = Lsn{pack.entry()}};
  }
  for (const proto::ReplicaInventory::InfoFile& file : message.info_files()) {
    inventory.info_files[file.name()].insert(file.checksums().begin(), file.checksums().end());
  }
  return inventory;
}

}  // namespace

Result<std::optional<objects::Inventory>> InventoryRecord::Load(const txn::Snapshot& state,
                                                                env::FileSystem& files,
                                                                const std::string& root) {
  const auto bytes = QUORATE_TRY(
      state.view().Get(kv::Family::kState, LocalRecords::InventoryKey(state.storage_id())));
  const Lsn durable = QUORATE_TRY(state.ObjectsDurable());
  // A replica saves its inventory before it calls more objects durable, so an older inventory is stale.
  if (proto::ReplicaInventory message;
      bytes && message.ParseFromString(*bytes) && Lsn{message.applied()} >= durable) {
    return std::optional(InventoryOf(message));
  }
  const bool is_new = state.lsn() == kBootstrapPosition.lsn && !files.Exists(root);
  return is_new ? std::optional(objects::Inventory{.verified = true}) : std::nullopt;
}

Result<bool> InventoryRecord::Compare(const txn::Snapshot& state, env::FileSystem& files,
                                      const std::string& root) {
  std::optional<objects::Inventory> inventory = QUORATE_TRY(Load(state, files, root));
  if (!inventory) {
    return false;
  }
  inventory->ForgetAfter(QUORATE_TRY(state.ObjectsDurable()));
  QUORATE_TRY(inventory->Compare(files, root + "/objects"));
  return inventory->verified;
}

void InventoryRecord::Erase(StorageId storage_id, kv::WriteBatch& batch) {
  batch.Delete(kv::Family::kState, LocalRecords::InventoryKey(storage_id));
}

Status InventoryRecord::Save(const objects::Inventory& inventory, Lsn applied, bool sync) {
  std::string bytes = EncodeInventory(inventory, applied);
  if (bytes == saved_ && !sync) {
    return Ok();
  }
  kv::WriteBatch batch;
  batch.Put(kv::Family::kState, LocalRecords::InventoryKey(storage_id_), bytes);
  QUORATE_TRY(store_.Write(std::move(batch), {.sync = sync}));
  saved_ = std::move(bytes);
  return Ok();
}

}  // namespace quorate::cluster
