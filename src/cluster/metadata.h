// Metadata gives access to this node's view of the state that all nodes share through the meta
// partition, and to the clocks that date that state.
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

class EventFeed;
class KeyWatches;
class OtherNodes;

struct Metadata {
  // Returns an object that changes `access` on behalf of `by`.
  access::AccessChanges ChangeAccess(std::string by) const;
  // Blocks until every reachable node knows the changes that were made before this call. Returns
  // the nodes that were not reached.
  std::vector<NodeId> ShareAccess() const;

  NodeId self;
  std::string cluster_id;  // The id has 16 bytes. A recovery makes a new one.
  txn::TransactionManager& meta;
  const Catalog& catalog;
  access::AccessTable& access;
  ClusterVersion& version;
  EventFeed& events;
  KeyWatches& key_watches;
  RunningTime& running_time;
  const env::WallClock& wall_clock;
  env::Random& random;
  OtherNodes* others;  // The pointer is null for a node that stands alone.
};

}  // namespace quorate::cluster
