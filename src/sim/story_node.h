// StoryNode: one node of a cluster in a story, on real files. It can be stopped, lose its
// power and lose its disk, while clients use it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/prng.h"
#include "cluster/testing/world.h"
#include "env/posix/child.h"
#include "env/testing/file_system_wrapper.h"
#include "peer/testing/memory_links.h"
#include "sim/story_log.h"

namespace quorate::sim {

// A disk whose content can be held still. Syncs of it cost nothing.
class StillDisk final : public env::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  // Calls that change something wait until the result is destroyed.
  std::unique_lock<std::shared_mutex> Hold() { return std::unique_lock(changing_); }

  Status CreateDirectories(const std::string& path) override;
  Status RemoveAll(const std::string& path) override;
  Status WriteFile(const std::string& path, std::string_view contents) override;
  Result<std::unique_ptr<env::WritableFile>> NewFile(const std::string& path) override {
    // NOLINTNEXTLINE(bugprone-parent-virtual-call): the wrapper would write past Hold().
    return FileSystem::NewFile(path);  // Gathers the bytes for WriteFile().
  }
  Status Rename(const std::string& from, const std::string& to) override;
  Status Sync(const std::string& /*path*/) override { return Ok(); }
  Status SyncFileSystem(const std::string& /*path*/) override { return Ok(); }

 private:
  std::shared_mutex changing_;
};

// One process of a node, from its start to its end.
class NodeLife {
 public:
  NodeLife(std::string data, std::string name, StoryLog& log);

  Status Open();
  void Close() { world_.Close(); }

  const std::string& name() const { return name_; }
  cluster::World& world() { return world_; }
  cluster::Node& node() { return *world_.node; }
  StillDisk& disk() { return disk_; }
  // From then on nothing that it answers has been heard by anybody.
  void Die() { dead_ = true; }
  bool dead() const { return dead_; }

 private:
  const std::string name_;
  NodeLogger logger_;
  cluster::World world_;
  StillDisk disk_{world_.disk};
  env::PosixChildLauncher children_;
  std::atomic<bool> dead_{false};
};

class StoryNode {
 public:
  using Configure = std::function<void(cluster::NodeOptions&)>;

  // Its data is below `folder`. `network` and `log` outlive it.
  StoryNode(std::string name, std::string folder, peer::MemoryNetwork& network, StoryLog& log,
            Configure configure);
  ~StoryNode();

  StoryNode(const StoryNode&) = delete;
  StoryNode& operator=(const StoryNode&) = delete;

  const std::string& name() const { return name_; }
  const std::string& address() const { return address_; }
  // The process that runs; null if none does. Any thread. Whoever has it lets go of it soon.
  std::shared_ptr<NodeLife> life() const;

  // These block.
  Status Start(const std::vector<std::string>& join);
  void Stop();
  // Ends the process, and cuts the power: of what the store has not synced, a part is lost.
  void CutPower(Prng& prng);
  // REQUIRES: it does not run.
  void LoseDisk();
  // These three, too.
  void CopyDisk();
  void RestoreDisk();  // From the copy.
  void Move() { address_ += "'"; }

  // It has asked for that, or gave up a start for which it needs other nodes.
  bool WantsRestart() const { return wants_restart_; }
  void EndForRestart(Prng& prng);

  std::string data() const { return folder_ + "/" + std::to_string(generation_); }

 private:
  std::shared_ptr<NodeLife> TakeLife();
  void OnOldCopy(NodeLife& life);

  const std::string name_;
  const std::string folder_;
  peer::MemoryNetwork& network_;
  StoryLog& log_;
  const Configure configure_;
  std::string address_ = name_;
  std::atomic<bool> wants_restart_{false};
  std::atomic<bool> restored_{false};  // From an old copy, which it has not noticed yet.
  int generation_ = 0;                 // Of its data.
  std::vector<std::jthread> ending_;

  mutable std::mutex mutex_;  // Guards what follows.
  std::shared_ptr<NodeLife> life_;
};

}  // namespace quorate::sim
