// ClusterVersion: what every node of the cluster understands, so that nodes of two releases work together while
// one after the other is upgraded.
//
//   cluster/version        the version that is in use; missing: 1. It only rises
//   cluster/version/NODE   the newest version that a node understands; missing: 1
//
// Nothing changes by an upgrade alone. Whoever wants to write something that older releases cannot read calls
// Require(). That succeeds once every node understands it, and from then on older ones are refused.
//
// Safe from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "peer/links.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

// 2: objects can be removed (docs/formats/objects.md), and repositories forked.
inline constexpr std::uint32_t kVersionOfRemovals = 2;
// 3: webhooks have an owner and a position within a push, and the history has the options of a push once.
inline constexpr std::uint32_t kVersionOfServiceLayer = 3;

class ClusterVersion {
 public:
  // `own` is the newest version that this node understands. `on_rise` gets the version in use when it is known and
  // when it rises.
  ClusterVersion(std::uint32_t own, std::function<void(std::uint32_t)> on_rise)
      : own_(own), on_rise_(std::move(on_rise)) {}

  // txn::TransactionManagerDeps::on_key of the meta partition.
  void OnKey(const std::string& key, const std::optional<std::string>& value);
  // kInvalidArgument: the cluster uses a newer version than this node understands.
  Status Load(txn::TransactionManager& meta);

  std::uint32_t own() const { return own_; }
  std::uint32_t in_use() const { return in_use_; }

  // Other nodes learn what this one understands. Blocks on the group of the meta partition.
  Status Announce(NodeId self);
  // From now on `version` is in use, if all nodes understand it. kUnavailable names one that does not. Blocks as above.
  Status Require(std::uint32_t version);

 private:
  Status TryRequire(std::uint32_t version);

  const std::uint32_t own_;
  const std::function<void(std::uint32_t)> on_rise_;
  txn::TransactionManager* meta_ = nullptr;  // Set by Load().
  std::atomic<std::uint32_t> in_use_{1};
};

}  // namespace quorate::cluster
