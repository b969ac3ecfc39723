// FakeMounts: disks that a test mounts wherever it wants. The test sets the free space of each
// disk, and each counts its calls.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "env/volume.h"

namespace quorate::env {

// Safe from any thread. Paths on no mounted disk belong to the disk "".
class FakeMounts final : public Mounts {
 public:
  struct Disk {
    Result<FreeSpace> space = FreeSpace{.bytes = 1ULL << 40, .files = 1ULL << 30};
    bool fails_syncs = false;
    int syncs = 0;
    int questions = 0;  // Calls of GetFreeSpace().
  };

  std::function<void()> on_sync = [] {};      // Set before the first use.
  std::function<std::uint64_t()> free_bytes;  // The same. If set, it replaces SetSpace().

  // From now on, `folder` and everything below it is on a disk of that name.
  void Mount(const std::string& folder) { SetSpace(folder, Disk().space); }
  void SetSpace(const std::string& disk, Result<FreeSpace> space) {
    const std::lock_guard lock(mutex_);
    disks_[disk].space = std::move(space);
  }
  void FailSyncs(const std::string& disk) {
    const std::lock_guard lock(mutex_);
    disks_[disk].fails_syncs = true;
  }
  Disk Inspect(const std::string& disk) {
    const std::lock_guard lock(mutex_);
    return disks_[disk];
  }

  Result<std::unique_ptr<Volume>> OpenVolume(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    return std::unique_ptr<Volume>(std::make_unique<Mounted>(*this, DiskOf(path)));
  }

 private:
  class Mounted final : public Volume {
   public:
    Mounted(FakeMounts& mounts, std::string name) : mounts_(mounts), name_(std::move(name)) {}

    std::uint64_t id() const override { return std::hash<std::string>()(name_); }
    Status Sync() override {
      mounts_.on_sync();
      const std::lock_guard lock(mounts_.mutex_);
      Disk& disk = mounts_.disks_[name_];
      ++disk.syncs;
      return disk.fails_syncs ? Status(Error(Code::kInternal, "Input/output error")) : Ok();
    }
    Result<FreeSpace> GetFreeSpace() override {
      if (mounts_.free_bytes) {
        return FreeSpace{.bytes = mounts_.free_bytes()};
      }
      const std::lock_guard lock(mounts_.mutex_);
      ++mounts_.disks_[name_].questions;
      return mounts_.disks_[name_].space;
    }

   private:
    FakeMounts& mounts_;
    const std::string name_;
  };

  std::string DiskOf(const std::string& path) const {
    std::string found;
    for (const auto& [name, disk] : disks_) {
      if ((path == name || path.starts_with(name + "/")) && name.size() > found.size()) {
        found = name;
      }
    }
    return found;
  }

  std::mutex mutex_;  // Guards disks_.
  std::map<std::string, Disk> disks_;
};

}  // namespace quorate::env
