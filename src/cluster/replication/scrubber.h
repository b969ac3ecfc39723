// Scrubber finds rotten bytes in the packs of this node before a client or a copy needs them.
//
//   PackScanner, or a node that got a damaged file ──► suspect ──► ReplicaChecks ──► intact: forgotten
//                                                                       ├──► another replica is intact: replaced by a copy
//                                                                       └──► none is: reported, and checked again later
//
// An open replica may report damage itself: a reader has met it (objects/damage_watch.h), or InventoryAudit has had it
// compare its files. Then other nodes serve its clients at once.
//
// A damaged replica that cannot be replaced continues serving what it can. The file DATA/suspects outlasts a restart.
//
// Scan(), Confirm() and Examine() are each for one thread at a time, and block. The rest is safe from any thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <stop_token>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "cluster/common/descriptions.h"
#include "cluster/common/finding.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/local_records.h"
#include "cluster/disk/pack_scanner.h"
#include "cluster/disk/store_damage.h"
#include "cluster/meta/catalog.h"
#include "cluster/replication/inventory_audit.h"
#include "cluster/replication/replica_checks.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"

namespace quorate::cluster {

class Scrubber {
 public:
  // All outlive it.
  struct Deps {
    const NodeOptions& options;
    const NodeEnv& env;
    const DataDirectory& data;
    const kv::Store& store;
    const LocalRecords& records;
    const Catalog& catalog;
    Repositories& repositories;
    ReplicaChecks& checks;
    // Reported as damage of the meta partition, which has no objects.
    const StoreDamage& store_damage;
    // Whether other nodes should serve the clients of a partition.
    std::function<void(PartitionId partition, bool diverts)> divert;
    // Drops cached answers, and has housekeeping rebuild the indexes.
    std::function<void()> on_indexes_discarded;
  };

  explicit Scrubber(const Deps& deps);

  void Register(RpcServer& rpc);

  // Once a second.
  Status Scan();
  // Now and then. Checks the next suspect on all nodes. May take hours.
  Status Confirm();
  // Has Confirm() check the data under `number`.
  void AddSuspect(PartitionId number, const Error& why);
  Status Examine() { return audit_.ExamineNext(cancel_.get_token()); }
  void Note(PartitionId number, Finding finding, std::string_view reason);
  // Another check has found the replica intact. Its damage is no longer reported, and Confirm() looks at it next.
  void NoteIntact(PartitionId partition);
  // A check has found damage. It is reported from now on.
  void NoteDamaged(PartitionId partition);
  // Ends that check soon, and begins no other.
  void Cancel() { cancel_.request_stop(); }

  // Sets `checked`, `damaged` and `disputed`.
  void Describe(ReplicaFindings& findings) const;
  void UpdateMetrics() const;

 private:
  struct Suspect {
    bool found = false;      // By any check.
    bool confirmed = false;  // By Confirm(), which could not replace it.
    bool certain = false;    // The replica has reported the damage itself.
    std::chrono::nanoseconds due{0};
    std::chrono::nanoseconds pause{0};
  };

  std::optional<git::ObjectFormat> FindFormat(PartitionId number) const;
  std::vector<PartitionId> ListReplicas() const;
  void NoteCertain(PartitionId number, std::string_view reason);
  bool NoteFound(PartitionId number);
  void SetDisputed(PartitionId number, bool disputed);
  Result<bool> IsStillDamaged(PartitionId number);
  void Save() QUORATE_REQUIRES(mutex_);

  const Deps deps_;
  PackScanner scanner_;
  InventoryAudit audit_;
  std::stop_source cancel_;

  mutable Mutex mutex_;
  std::map<PartitionId, Suspect> suspects_
      QUORATE_GUARDED_BY(mutex_);                              // By the number of their data.
  std::set<PartitionId> disputed_ QUORATE_GUARDED_BY(mutex_);  // The same.
};

}  // namespace quorate::cluster
