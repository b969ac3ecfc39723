// Metadata is what all nodes share through the meta partition, as this node knows it, and the clock that dates it.
//
// Safe from any thread. The references are valid until Node::Stop().
#pragma once

#include <string>
#include <vector>

#include "access/access_changes.h"
#include "access/access_table.h"
#include "base/ids.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/cluster_version.h"
#include "env/wall_clock.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class KeyWatches;
class OtherNodes;

struct Metadata {
  // Changes `access` on behalf of `by`.
  access::AccessChanges ChangeAccess(std::string by) const;
  // Returns once every node that can be reached knows what was changed before this call. Returns the
  // others. Blocks.
  std::vector<NodeId> ShareAccess() const;

  NodeId self;
  std::string cluster_id;  // It has 16 bytes. A recovery makes a new one.
  txn::TransactionManager& meta;
  const Catalog& catalog;
  access::AccessTable& access;
  ClusterVersion& version;
  KeyWatches& key_watches;
  RunningTime& running_time;
  const env::WallClock& wall_clock;
  env::Random& random;
  OtherNodes* others;  // Null for a node that stands alone.
};

}  // namespace quorate::cluster
