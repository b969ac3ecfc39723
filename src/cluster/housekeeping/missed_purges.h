// MissedPurges has a read replica erase the bytes of objects that were purged while it was away. Its log or its copy
// only makes them unreadable. The keys `erase/NODE/PARTITION` of the meta partition list that work (docs/formats/catalog.md).
//
// Safe from any thread. Calls block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/node_env.h"
#include "cluster/housekeeping/object_tasks.h"
#include "cluster/meta/node_table.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

class MissedPurges {
 public:
  // All references outlive it.
  struct Deps {
    NodeId self;
    const NodeEnv& env;
    txn::TransactionManager& meta;
    const NodeTable& nodes;
    ObjectTasks& tasks;
  };
  explicit MissedPurges(const Deps& deps) : deps_(deps) {}

  // These nodes have not erased what the entries up to `entry` removed. Records the read replicas among them.
  void Note(PartitionId partition, Lsn entry, const std::vector<NodeId>& missed);
  // Now and then. Does this node's work, which may take minutes. The catalog's leader forgets that of removed nodes.
  Status Poll();

 private:
  Status Finish(NodeId node);
  // Without `expected`, any value is replaced.
  Status Store(const std::string& key, const std::optional<std::optional<std::string>>& expected,
               const std::optional<std::string>& value);

  const Deps deps_;
};

}  // namespace quorate::cluster
