// SimulatedDisk: the files of one process of a node. It notes what no sync has covered, so that a power cut can
// lose it. The folder `db` is on the volume of the log, and all else on that of the objects.
// What `git` writes, and second names of files, count as synced.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/testing/prng.h"
#include "env/testing/file_system_wrapper.h"
#include "sim/cluster/volume.h"

namespace quorate::sim {

class SimulatedDisk final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  SimulatedVolume& log_volume() { return log_volume_; }
  SimulatedVolume& object_volume() { return object_volume_; }

  // Before the first use. A disk is fullest just before a removal.
  void BeforeRemoval(std::function<void()> measure) { before_removal_ = std::move(measure); }

  // Calls that change something wait until the result is destroyed.
  std::unique_lock<std::shared_mutex> Hold() { return std::unique_lock(changing_); }
  // Fills `to` with what a power cut may leave of the folder `from`: the newest of the names that no sync covers
  // are as before, and files lack bytes that none covers. REQUIRES: it is held.
  void CopyAsAfterPowerCut(const std::string& from, const std::string& to, Prng& prng) const;

  Status CreateDirectories(const std::string& path) override;
  Status RemoveAll(const std::string& path) override;
  Status WriteFile(const std::string& path, std::string_view contents) override;
  Result<std::unique_ptr<env::WritableFile>> NewFile(const std::string& path) override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the wrapper would write past Hold().
    return FileSystem::NewFile(path);  // Gathers the bytes for WriteFile().
  }
  Status Rename(const std::string& from, const std::string& to) override;
  Status Sync(const std::string& path) override;
  Status SyncFileSystem(const std::string& path) override;

 private:
  struct NewName {
    std::string path;
    std::string before;  // Empty: the file is new.
  };

  const SimulatedVolume& VolumeOf(const std::string& path) const;

  std::function<void()> before_removal_ = [] {};
  SimulatedVolume log_volume_;
  SimulatedVolume object_volume_;
  std::shared_mutex changing_;
  mutable std::mutex mutex_;             // Guards what follows.
  std::vector<NewName> unsynced_names_;  // The oldest first.
  std::set<std::string> unsynced_bytes_;
};

}  // namespace quorate::sim
