// SimulatedNode: one node of a cluster in a simulation run, with real files. It can be stopped, lose its
// power and lose its disk, while clients use it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "base/testing/prng.h"
#include "cluster/testing/world.h"
#include "kv/testing/memory_store.h"
#include "offload/lfs_bucket.h"
#include "peer/testing/memory_links.h"
#include "service/layer.h"
#include "sim/cluster/children.h"
#include "sim/cluster/disk.h"
#include "sim/cluster/disk_space.h"
#include "sim/cluster/log.h"

namespace quorate::sim {

class SimulatedBucket;
class SimulatedFollowers;
struct ClientTargets;

// One process of a node, from its start to its end.
class NodeLife {
 public:
  NodeLife(std::string data, std::string name, RunLog& log);
  ~NodeLife();

  NodeLife(const NodeLife&) = delete;
  NodeLife& operator=(const NodeLife&) = delete;

  Status Open(ClientTargets* targets, SimulatedBucket* bucket);
  void Close();

  const std::string& name() const { return name_; }
  cluster::World& world() { return world_; }
  cluster::Node& node() { return *world_.node; }
  const service::Services& services() const { return layer_->services(); }
  SimulatedDisk& disk() { return disk_; }
  SimulatedChildren& children() { return children_; }
  env::Logger& logger() { return logger_; }
  // REQUIRES: the simulation run has them.
  SimulatedFollowers& followers() { return *followers_; }
  offload::LfsBucket& lfs_bucket() { return *lfs_bucket_; }
  archive::ReadFromBucket NewLfsReader() {
    return lfs_bucket_ == nullptr ? nullptr : lfs_bucket_->NewReader();
  }
  // The stop is requested when the process gives up its requests.
  std::stop_token ending() const { return ending_.get_token(); }
  void GiveUp() {
    ending_.request_stop();
    node().GiveUp();
  }
  // From then on nothing that it answers has been heard by anybody.
  void Die() {
    *dead_ = true;
    logger_.Mute();
  }
  bool dead() const { return *dead_; }

 private:
  const std::string name_;
  NodeLogger logger_;
  cluster::World world_;
  SimulatedDisk disk_{world_.disk};
  SimulatedChildren children_;
  const std::shared_ptr<std::atomic<bool>> dead_ = std::make_shared<std::atomic<bool>>(false);
  std::stop_source ending_;
  env::ThreadPool requests_{{.name = "git", .threads = 3}};
  std::optional<env::ThreadPool> lfs_jobs_;
  std::unique_ptr<offload::LfsBucket> lfs_bucket_;
  std::unique_ptr<service::ServiceLayer> layer_;
  std::unique_ptr<SimulatedFollowers> followers_;
};

class SimulatedNode {
 public:
  using Configure = std::function<void(cluster::NodeOptions&)>;

  enum class Store : std::uint8_t { kMemory, kRocksDb };

  // Its data is below `folder`. `network`, `log` and `targets`, which may be null, outlive it.
  SimulatedNode(std::string name, std::string folder, Store store, peer::MemoryNetwork& network,
                RunLog& log, Configure configure, ClientTargets* targets);
  ~SimulatedNode();

  SimulatedNode(const SimulatedNode&) = delete;
  SimulatedNode& operator=(const SimulatedNode&) = delete;

  const std::string& name() const { return name_; }
  const std::string& address() const { return address_; }
  const peer::MemoryNetwork& network() const { return network_; }
  // Of its last process. 0: its disk is empty.
  NodeId id() const { return id_; }
  // The process that runs; null if none does. Any thread. Whoever has it lets go of it soon.
  std::shared_ptr<NodeLife> life() const;

  // These block.
  Status Start(const std::vector<std::string>& join);
  void Stop();
  // Ends the process, and cuts the power: of what no sync covers, a part is lost.
  void CutPower(Prng& prng);
  // REQUIRES: it does not run.
  void LoseDisk();
  // These, too.
  Result<std::string> Summarize();  // Like `quorate recover summary`.
  void CopyDisk();
  void RestoreDisk();  // From the copy.
  void SwapAddress(SimulatedNode& other) { address_.swap(other.address_); }
  void Move() { address_.insert(name_.size(), "'"); }

  void DropCopyOfDisk();

  // These hold for its later processes, too.
  void SetClock(std::chrono::seconds ahead);
  void UseLfsBucket(SimulatedBucket* bucket) { lfs_bucket_ = bucket; }
  void SetGitTimes(const SimulatedChildren::Times& times) { git_times_ = times; }

  // It has asked for that, or gave up a start for which it needs other nodes. A stop or a power cut ends the wish.
  bool WantsRestart() const { return wants_restart_; }
  void EndForRestart(Prng& prng);

  // It gets its first size before the node starts.
  DiskSpace& space() { return space_; }
  std::string data() const { return folder_ + "/" + std::to_string(generation_); }
  // Whether the partition's log would reach so far after a power cut. Always true with RocksDB. Any thread.
  bool HasSynced(PartitionId partition, Lsn lsn) const;

 private:
  std::shared_ptr<NodeLife> TakeLife();
  void OnOldCopy(NodeLife& life);
  void SetStore(std::shared_ptr<kv::MemoryStore> store);
  Status FinishRecovery(NodeLife& life);

  const std::string name_;
  const std::string folder_;
  peer::MemoryNetwork& network_;
  RunLog& log_;
  const Configure configure_;
  ClientTargets* const targets_;
  SimulatedBucket* lfs_bucket_ = nullptr;
  std::string address_ = name_ + ":7081";  // A name, so it takes over from its former ids.
  NodeId id_{};
  std::chrono::seconds clock_ahead_{};
  SimulatedChildren::Times git_times_{};
  std::atomic<bool> wants_restart_{false};
  std::atomic<bool> restored_{false};  // From an old copy, which it has not noticed yet.
  int generation_ = 0;                 // Of its data.
  DiskSpace space_;
  std::vector<std::jthread> ending_;
  std::shared_ptr<kv::MemoryStore> copied_store_;

  mutable std::mutex mutex_;  // Guards what follows.
  std::shared_ptr<NodeLife> life_;
  std::shared_ptr<kv::MemoryStore> store_;  // Null: RocksDB.
};

}  // namespace quorate::sim
