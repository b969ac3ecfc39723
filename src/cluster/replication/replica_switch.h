// Puts a copy of a partition's state (checkpoint_copy.h) in the place of this node's replica.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "cluster/disk/local_records.h"
#include "cluster/replication/checkpoint_copy.h"
#include "env/random.h"
#include "log/log_store.h"

namespace quorate::cluster {

struct ReplicaSwitch {
  PartitionId partition;
  PartitionId number;  // Of the copy.
  ReplicaId replica;
  CopiedState state{};
  // The replica is damaged. Its data stays until LocalRecords::DropSetAside(). REQUIRES: the copy has
  // every entry that the replica can have acknowledged (OpenCheckpointRequest::complete).
  bool damaged = false;
};

// The replica keeps its vote and its term. REQUIRES: it is closed. Durable when it returns; after a
// crash before that, the old replica is in use. Blocks.
//   kConflict   the replica has entries that the group may count on, and the copy lacks them
Status SwitchReplica(const ReplicaSwitch& change, log::LogStore& logs, LocalRecords& records,
                     env::Random& random);

}  // namespace quorate::cluster
