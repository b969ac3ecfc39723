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
  // The referenced objects must outlive the MissedPurges.
  struct Deps {
    NodeId self;
    const NodeEnv& env;
    txn::TransactionManager& meta;
    const NodeTable& nodes;
    ObjectTasks& tasks;
  };
  explicit MissedPurges(const Deps& deps) : deps_(deps) {}

  // Records the read replicas among `missed`, which are the nodes that have not erased the objects
  // that the entries up to `entry` removed.
  void Note(PartitionId partition, Lsn entry, const std::vector<NodeId>& missed);
  // Does this node's erasures, which may take minutes. The catalog's leader also deletes the keys
  // of removed nodes. Must be called periodically.
  Status Poll();

 private:
  Status Finish(NodeId node);
  // Writes or deletes the key. If `expected` is `nullopt`, any present value is replaced.
  Status Store(const std::string& key, const std::optional<std::optional<std::string>>& expected,
               const std::optional<std::string>& value);

  const Deps deps_;
};

}  // namespace quorate::cluster
