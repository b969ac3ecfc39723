// ReplicaShrinker lets pruning free a full node whose groups continue without it.
//
// A resting replica (LaggingReplicas) takes no entries, so it misses deletions too. The log cannot
// bring it up to date, because the pushes before the deletion do not fit. So the node asks the
// leaders for the sizes of their replicas. If one is smaller than the replica here,
// ReplicaProvisioner copies it within half of the disk's reserve. The copy links the files that
// stay, and is used only if it frees space. The class stores no state on disk, so a restart loses
// nothing.
//
// Poll() is for one thread at a time, and waits for other nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "cluster/common/reserve_turn.h"
#include "cluster/partition/lagging_replicas.h"
#include "cluster/partition/partition_registry.h"
#include "cluster/replication/replica_provisioner.h"
#include "cluster/rpc/rpc_server.h"
#include "env/clock.h"
#include "env/file_system.h"
#include "peer/links.h"

namespace quorate::cluster {

class ReplicaShrinker {
 public:
  // The referenced objects must outlive the ReplicaShrinker.
  struct Deps {
    const env::Clock& clock;
    const PartitionRegistry& registry;
    const ReserveTurn& reserve;
    LaggingReplicas& lagging;
    ReplicaProvisioner& provisioner;
    peer::Links& links;
  };

  explicit ReplicaShrinker(const Deps& deps) : deps_(deps) {}

  void Register(RpcServer& rpc);
  // Examines some resting replicas, and starts at most one copy. Must be called every few seconds.
  void Poll();

 private:
  struct Resting {
    std::chrono::nanoseconds asked_at{0};
    std::uint64_t seen_bytes = 0;   // The size of the leader's replica at `asked_at`.
    std::uint64_t tried_bytes = 0;  // The size of the leader's replica at the last copy.
    std::chrono::nanoseconds tried_at{0};
    // The pause before the next copy, unless the leader's replica shrinks further.
    std::chrono::nanoseconds pause{0};
  };

  void Consider(Partition& partition, Resting& resting);

  const Deps deps_;
  std::map<PartitionId, Resting> resting_;  // The map holds only open replicas.
  PartitionId copying_;
  ReserveTurn::Hold turn_;  // The turn of the copy of copying_, or null if no copy is running.
};

// Compares the folders of a replica and of its finished copy. Returns kResourceExhausted if the
// copy has taken at least as many bytes as the deletion of the replica would free. Blocks.
Status CheckCopyFreesSpace(env::FileSystem& files, const std::string& replica,
                           const std::string& copy);

}  // namespace quorate::cluster
