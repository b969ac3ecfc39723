// UpgradeFinalizer ends the time in which an upgraded cluster can go back: the node that leads the meta partition raises the
// cluster version once all nodes have run this release for a while. It also describes the rise for `cluster status`.
// Any node raises a version below kOldestVersion, as soon as the meta partition has a majority.
//
// Safe from any thread. The wait counts running time (running_time.h), so a restart or another leader continues it, and
// no wall clock shortens it.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/result.h"
#include "cluster/common/descriptions.h"
#include "cluster/common/node_env.h"
#include "cluster/meta/cluster_version.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class UpgradeFinalizer {
 public:
  // `version` and `meta` must outlive this object.
  UpgradeFinalizer(const NodeEnv& env, ClusterVersion& version, txn::TransactionManager& meta,
                   std::chrono::microseconds may_go_back_for)
      : env_(env), version_(version), meta_(meta), may_go_back_for_(may_go_back_for) {}

  // Raises the version if that is due. Call it periodically, from one thread at a time. Blocks.
  Status Poll();

  // Returns nullopt if no rise is pending. Blocks for two seconds at most.
  Result<std::optional<FinalizationDescription>> Describe() const;

 private:
  bool IsPending() const;
  Status RaiseIfDue();

  const NodeEnv env_;
  ClusterVersion& version_;
  txn::TransactionManager& meta_;
  const std::chrono::microseconds may_go_back_for_;

  std::string logged_;  // The last failure of Poll().
};

}  // namespace quorate::cluster
