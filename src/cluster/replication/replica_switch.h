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

namespace quorate::cluster {

// Describes the condition of the replica that a copy replaces. Unless the replica is sound, its
// data is set aside.
enum class OldReplica : std::uint8_t {
  kSound,  // The replica is only incomplete, or does not exist.
  // The replica's state or objects are damaged. Its log is intact, so it continues voting during
  // the copy.
  kDamaged,
  // The replica has applied another history than its leader, and has applied further than the
  // leader. Its entries would bring that history back. It is closed before the copy begins, because
  // the leader believes its answers again once the leader has committed as many entries.
  kForeign,
  // The replica's log is damaged. The replica is closed before the copy begins, and the copy has
  // every entry that it can have acknowledged (OpenCheckpointRequest::complete).
  kLost,
};

struct ReplicaSwitch {
  PartitionId partition;
  StorageId storage_id;  // The storage id of the copy.
  ReplicaId replica;
  CopiedState state{};
  OldReplica old = OldReplica::kSound;
  // The hash of the copy's history. It is needed only with kDamaged and kForeign.
  std::uint64_t history_hash = 0;
  Lsn old_applied{};  // The old replica's applied position. It is needed only with kForeign.
  // Gives the copy the packs beside the log that its kept entries name.
  std::function<Status(const std::vector<objects::NamedPack>&)> carry_packs{};
};

// Switches to the copy. The replica keeps its vote, its term, and its entries that continue the
// copy. REQUIRES: the replica is closed. The switch is durable when the call returns. After a crash
// before that, the old replica is in use. Blocks.
//   kConflict   the replica has entries that the group may count on, and the copy lacks them
Status SwitchReplica(const ReplicaSwitch& change, log::LogStore& logs, LocalRecords& records,
                     env::Random& random);

}  // namespace quorate::cluster
