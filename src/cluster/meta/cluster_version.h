// ClusterVersion records which formats the nodes of a cluster may write, so that nodes of two releases work together
// while one after the other is upgraded. Its keys in the meta partition (docs/formats/catalog.md):
//
//   cluster/version        the version that is in use; missing: 1. It only rises
//   cluster/version/NODE   the newest version that a node understands, and since when; missing: 1
//
// A node never works below kOldestVersion. If the stored version is lower, RaiseToOldest() replaces it.
//
// A new cluster begins at the newest version. An upgrade from the previous release changes nothing, so the nodes can go
// back. The version rises with Require(), and from then on that release is refused. UpgradeFinalizer calls it when the time
// to go back is over.
//
// Safe from any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/descriptions.h"
#include "cluster/common/versions.h"
#include "cluster/meta/running_time.h"
#include "env/logger.h"
#include "env/wall_clock.h"
#include "peer/links.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

inline constexpr std::uint32_t kOldestVersion = peer::Versions().min;

// Returns the stored version from a snapshot of the meta partition. It may be below kOldestVersion. Blocks.
Result<std::uint32_t> ReadClusterVersion(const txn::Snapshot& meta);

class ClusterVersion {
 public:
  // `own` is the newest version that this node understands. `on_upgrade` gets the version in use when it is known and
  // when it rises.
  ClusterVersion(std::uint32_t own, const env::WallClock& clock, env::Logger& logger,
                 std::function<void(std::uint32_t)> on_upgrade)
      : own_(own), clock_(clock), logger_(logger), on_upgrade_(std::move(on_upgrade)) {}

  // Receives each key from txn::TransactionManagerDeps::on_keys of the meta partition.
  void OnKey(const std::string& key, const std::optional<std::string>& value);
  // Must precede the calls below. `links` is null for a node that always stands alone. Fails with
  // kInvalidArgument if the cluster uses a newer version than this node understands.
  Status Load(NodeId self, txn::TransactionManager& meta, RunningTime& running_time,
              peer::Links* links);

  std::uint32_t own() const { return own_; }
  std::uint32_t in_use() const { return std::max(stored_.load(), kOldestVersion); }
  // Returns whether this node's replica of the meta partition still has a version below
  // kOldestVersion.
  bool is_below_oldest() const { return stored_ < kOldestVersion; }

  // The following methods block on the group of the meta partition.

  // Records the newest version that this node understands, for the other nodes.
  Status Announce();
  // Announces the version of a node without others, once in each process. It has no effect on a
  // node with others.
  Status AnnounceAlone();
  // Stores kOldestVersion if the stored version is lower. Asks no other node, because a node that does not understand
  // that version cannot connect to this one.
  Status RaiseToOldest();
  // Raises the version if all nodes understand it. kUnavailable names the nodes that do not, and those that do not answer:
  // they may have gone back since they announced themselves.
  Status Require(std::uint32_t version);
  // Like Require(), but also succeeds if this node cannot apply the new version in time.
  Status Adopt(std::uint32_t version);

  // The following methods read this node's replica of the meta partition.

  // Returns the running time since the last node announced own(), or nullopt if a node has not done
  // so.
  Result<std::optional<std::chrono::microseconds>> FindTimeSinceUpgrade() const;
  // Asks the other nodes whether they understand `version`. Blocks for two seconds at most.
  Result<std::vector<NodeBehind>> FindNodesBehind(std::uint32_t version) const;

 private:
  Status Raise(std::uint32_t version);
  Result<std::vector<NodeId>> ListLocalMembers() const;
  std::vector<NodeBehind> Ask(std::vector<NodeId> nodes, std::uint32_t version) const;
  Status Store(const std::optional<std::string>& before, const std::string& announcement);

  const std::uint32_t own_;
  const env::WallClock& clock_;
  env::Logger& logger_;
  const std::function<void(std::uint32_t)> on_upgrade_;
  std::atomic<std::uint32_t> stored_{1};

  // Load() sets the following members.
  NodeId self_;
  txn::TransactionManager* meta_ = nullptr;
  RunningTime* running_time_ = nullptr;
  peer::Links* links_ = nullptr;
};

}  // namespace quorate::cluster
