#include "objects/internal/store/pack_table.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/injected_bug.h"
#include "objects/internal/common/pack_names.h"
#include "objects/internal/store/store_context.h"

namespace quorate::objects::internal {

void PackTable::NoteInstalled(const std::string& pack, Lsn entry) {
  const MutexLock lock(mutex_);
  Lsn& newest = installed_[pack];
  newest = std::max(newest, entry);
  retired_.erase(pack);
}

bool PackTable::KeepFor(const std::string& pack, Lsn entry) {
  const MutexLock lock(mutex_);
  Lsn& newest = installed_[pack];
  newest = std::max(newest, entry);
  return !retired_.contains(pack);
}

Status PackTable::AddToInventory(const std::string& pack, Lsn entry) {
  const MutexLock lock(mutex_);
  return retired_.contains(pack) ? Ok() : context_.inventory.AddPack(pack, entry);
}

Status PackTable::AdoptPacks() {
  const MutexLock lock(mutex_);  // No pack is retired or removed meanwhile.
  for (const std::string& name : QUORATE_TRY(context_.files.ListIfPresent(context_.packs()))) {
    const std::string pack = name.substr(0, name.rfind('.'));
    if (name.starts_with("pack-") && name.ends_with(".idx") && !retired_.contains(pack)) {
      context_.inventory.AdoptPack(pack);
    }
  }
  return Ok();
}

std::set<std::string> PackTable::ListRetired() const {
  const MutexLock lock(mutex_);
  return retired_;
}

void PackTable::EraseRetired(std::vector<PackFile>& packs) const {
  const MutexLock lock(mutex_);
  std::erase_if(packs, [this](const PackFile& pack)
                           QUORATE_REQUIRES(mutex_) { return retired_.contains(pack.name); });
}

void PackTable::EraseNamedByLog(std::vector<PackFile>& packs, Lsn durable) {
  const MutexLock lock(mutex_);
  std::erase_if(installed_, [durable](const auto& item) { return item.second <= durable; });
  if (QUORATE_INJECTED(context_.options.testing, repack_needed_packs)) {
    installed_.clear();
  }
  std::erase_if(packs, [this](const PackFile& pack)
                           QUORATE_REQUIRES(mutex_) { return installed_.contains(pack.name); });
}

void PackTable::Revive(const std::string& pack) {
  const MutexLock lock(mutex_);
  retired_.erase(pack);
}

Status PackTable::FinishRemoval(const std::string& directory, const std::string& pack) {
  const MutexLock lock(mutex_);
  // The files of an installed pack may be taking their names.
  return installed_.contains(pack) ? Ok() : RemoveReplaced(directory + "/" + pack);
}

Status PackTable::Retire(const std::vector<PackFile>& packs) {
  std::vector<std::string> names;
  MutexLock lock(mutex_);
  for (const PackFile& pack : packs) {
    // The log may have brought the pack again meanwhile, or a push may be about to.
    if (!installed_.contains(pack.name) && !context_.staged_packs.IsHeld(pack.name)) {
      names.push_back(pack.name);
      retired_.insert(pack.name);
      context_.inventory.ForgetPack(pack.name);
    }
  }
  lock.Unlock();
  if (!names.empty()) {
    // Otherwise a start after a power cut could take the removed packs for lost ones.
    QUORATE_TRY(context_.inventory.Save(/*sync=*/true));
    context_.git_readers.Retire(std::move(names));
  }
  return Ok();
}

// A crash leaves them where they are, and the next run repacks them again.
Status PackTable::RemoveRetired() {
  for (const std::string& name : context_.git_readers.TakeUnused()) {
    const MutexLock lock(mutex_);  // No pack takes the name meanwhile.
    if (retired_.erase(name) == 0) {
      continue;  // The log has brought the pack again.
    }
    QUORATE_CHECK(!context_.inventory.HasPack(name));
    // A pack without an index may be all that is left of a user's work after a fault of the disk, so
    // nothing that finds one may remove it. This one is known by its name if the process ends here.
    const std::string path = context_.packs() + "/" + name;
    QUORATE_TRY(context_.files.Rename(path + ".pack", path + std::string(kReplaced)));
    context_.packed.OnChanged(name);
    QUORATE_FAULT("git.upkeep_remove");
    QUORATE_TRY(RemoveReplaced(path));
  }
  return Ok();
}

// The same pack may have come again since it was renamed.
Status PackTable::RemoveReplaced(const std::string& path) {
  if (!context_.files.Exists(path + ".pack")) {
    QUORATE_TRY(context_.files.RemoveAll(path + ".idx"));
  }
  return context_.files.RemoveAll(path + std::string(kReplaced));
}

}  // namespace quorate::objects::internal
