// Puts a copy of a partition's state (checkpoint_copy.h) in the place of this node's replica.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/disk/local_records.h"
#include "cluster/replication/checkpoint_copy.h"
#include "env/random.h"
#include "log/log_store.h"
#include "objects/object_store.h"

namespace quorate::cluster {

// What is wrong with the replica that a copy replaces. Unless it is sound, its data is set aside.
enum class OldReplica : std::uint8_t {
  kSound,    // It only lacks something, or does not exist.
  kDamaged,  // Its state or its objects. Its log is intact, so it continues voting during the copy.
  // It has applied another history than its leader, and further. Its entries would bring that back. It is closed before
  // the copy begins, because the leader believes its answers again once it has committed as much.
  kForeign,
  // Its log is damaged. It is closed before the copy begins, and the copy has every entry that it can have acknowledged
  // (OpenCheckpointRequest::complete).
  kLost,
};

struct ReplicaSwitch {
  PartitionId partition;
  StorageId storage_id;  // Of the copy.
  ReplicaId replica;
  CopiedState state{};
  OldReplica old = OldReplica::kSound;
  std::uint64_t history_hash = 0;  // Of the copy. Only needed with kDamaged and kForeign.
  Lsn old_applied{};               // Only needed with kForeign.
  // Gives the copy the packs beside the log that its kept entries name.
  std::function<Status(const std::vector<objects::NamedPack>&)> carry_packs{};
};

// The replica keeps its vote, its term, and its entries that continue the copy. REQUIRES: it is closed.
// Durable when it returns; after a crash before that, the old replica is in use. Blocks.
//   kConflict   the replica has entries that the group may count on, and the copy lacks them
Status SwitchReplica(const ReplicaSwitch& change, log::LogStore& logs, LocalRecords& records,
                     env::Random& random);

}  // namespace quorate::cluster
