#include "objects/internal/files/inventory_keeper.h"

#include <utility>

#include "base/crc32c.h"
#include "env/device_error.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/common/write_synced.h"
#include "objects/internal/files/pack_files.h"
#include "objects/object_store.h"

namespace quorate::objects::internal {

InventoryKeeper::InventoryKeeper(std::string objects, env::FileSystem& files,
                                 const StoreOwner& owner)
    : objects_(std::move(objects)),
      files_(files),
      owner_(owner),
      inventory_(owner.inventory.value_or(Inventory())) {
}

Status InventoryKeeper::AddPack(const std::string& name, Lsn entry) {
  const std::uint64_t pack_bytes = QUORATE_TRY(files_.FileSize(PathOf(name) + ".pack"));
  const std::uint64_t index_bytes = QUORATE_TRY(files_.FileSize(PathOf(name) + ".idx"));
  const MutexLock lock(mutex_);
  inventory_.packs[name] = {.pack_bytes = pack_bytes, .index_bytes = index_bytes, .entry = entry};
  return Ok();
}

// An index shows that its pack was here, so a file that is missing stays in the inventory.
void InventoryKeeper::AdoptPack(const std::string& name) {
  const MutexLock lock(mutex_);
  const Result<std::uint64_t> pack_bytes = files_.FileSize(PathOf(name) + ".pack");
  const Result<std::uint64_t> index_bytes = files_.FileSize(PathOf(name) + ".idx");
  const Inventory::Pack unknown{.entry = NewestEntryOf(name).value_or(Lsn{})};
  Inventory::Pack& pack = inventory_.packs.try_emplace(name, unknown).first->second;
  pack.pack_bytes = pack_bytes ? *pack_bytes : pack.pack_bytes;
  pack.index_bytes = index_bytes ? *index_bytes : pack.index_bytes;
}

Status InventoryKeeper::AdoptInfoFiles() {
  const MutexLock saving(saving_);
  for (const std::string_view file : kInfoFiles) {
    const std::string name(file);
    const std::uint32_t checksum = QUORATE_TRY(ChecksumOfInfoFile(files_, objects_ + "/" + name));
    const MutexLock lock(mutex_);
    inventory_.info_files[name] = {checksum};
  }
  return Ok();
}

void InventoryKeeper::ForgetPack(const std::string& name) {
  const MutexLock lock(mutex_);
  inventory_.packs.erase(name);
}

void InventoryKeeper::ForgetAfter(Lsn durable) {
  const MutexLock lock(mutex_);
  inventory_.ForgetAfter(durable);
}

void InventoryKeeper::ForgetMissingPacks() {
  const MutexLock lock(mutex_);
  std::erase_if(inventory_.packs,
                [this](const auto& pack) { return !files_.Exists(PathOf(pack.first) + ".idx"); });
}

void InventoryKeeper::SetVerified(bool verified) {
  const MutexLock lock(mutex_);
  inventory_.verified = verified;
}

bool InventoryKeeper::HasPack(const std::string& name) const {
  const MutexLock lock(mutex_);
  return inventory_.packs.contains(name);
}

bool InventoryKeeper::is_verified() const {
  const MutexLock lock(mutex_);
  return inventory_.verified;
}

Inventory InventoryKeeper::Current() const {
  const MutexLock lock(mutex_);
  return inventory_;
}

Status InventoryKeeper::Save(bool sync) {
  const MutexLock saving(saving_);
  return owner_.save(Current(), sync);
}

Status InventoryKeeper::WriteInfoFile(std::string_view name, std::string_view content) {
  const MutexLock saving(saving_);
  const std::string file(name);
  const std::string path = objects_ + "/" + file;
  // The content may derive from a damaged file. Then the inventory must not vouch for it.
  const Status equal = Current().CompareInfoFile(files_, objects_, file);
  QUORATE_TRY(env::IsShortage(equal) ? equal : Ok());
  const bool vouches = equal.has_value();
  const auto expect = [&](std::set<std::uint32_t> checksums, bool sync) {
    if (vouches) {
      const MutexLock lock(mutex_);
      inventory_.info_files[file] = std::move(checksums);
    }
    return owner_.save(Current(), sync);
  };
  const std::uint32_t before = QUORATE_TRY(ChecksumOfInfoFile(files_, path));
  const std::uint32_t after = Crc32c(content);
  // A crash may leave either file.
  QUORATE_TRY(expect({before, after}, /*sync=*/true));
  QUORATE_TRY(content.empty() ? files_.RemoveAll(path) : WriteSynced(files_, path, content));
  QUORATE_TRY(SyncStoreFolders(files_, objects_ + "/info"));
  return expect({after}, /*sync=*/false);
}

Status InventoryKeeper::Compare() {
  MutexLock saving(saving_);
  Status equal = Current().Compare(files_, objects_);
  saving.Unlock();
  if (!equal && !env::IsShortage(equal)) {
    owner_.on_damage(equal.error());
  }
  return equal;
}

std::vector<Damage> InventoryKeeper::ListLost() {
  const MutexLock saving(saving_);
  const Inventory inventory = Current();
  std::vector<Damage> lost;
  for (const auto& [name, pack] : inventory.packs) {
    if (!files_.Exists(PathOf(name) + ".idx")) {
      lost.push_back(
          {.kind = Damage::Kind::kPack,
           .name = name + ".pack",
           .reason = files_.Exists(PathOf(name) + ".pack") ? "its index is missing" : "missing"});
    }
  }
  for (const std::string_view name : kInfoFiles) {
    if (const Status equal = inventory.CompareInfoFile(files_, objects_, std::string(name));
        !equal && !env::IsShortage(equal)) {
      lost.push_back(
          {.kind = Damage::Kind::kPack, .name = std::string(name), .reason = "missing or damaged"});
    }
  }
  return lost;
}

}  // namespace quorate::objects::internal
