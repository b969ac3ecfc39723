// Scrubber finds rotten bytes in the packs of this node before a client or a copy needs them.
//
//   PackScanner, or a node that got a damaged file ──► suspect ──► ReplicaChecks ──► intact: forgotten
//                                                                       ├──► another replica is intact: replaced by a copy
//                                                                       └──► none is: reported, and checked again later
//
// An open replica may report damage itself: a reader has met it (objects/damage_watch.h), or InventoryAudit has had it
// compare its files. After such a report, or a check that finds damage, other nodes serve its clients and lead its group.
// If no other replica is better, the damaged one continues serving what it can.
//
// The damaged file may have hard links in origins and forks, which may sleep. So a second PackScanner reads the packs of a
// newly damaged replica at once. Until it has ended, the whole family is diverted, and then each replica that links a
// damaged pack. After the first repair, DamagedPacks replaces the other links.
// A third PackScanner reads the rest of the family at the usual rate.
//
// Suspects and verdicts are durable (scrubbing/suspects_file.h). A verdict lasts until a check
// finds the replica whole, or its data is deleted. After a restart, Confirm() checks each suspect
// again.
//
// Scan(), ScanFamilies(), Confirm() and Examine() are each for one thread at a time, and block. The
// rest is safe from any thread. AddSuspect() and the Note...() functions wait for the disk if they
// change a verdict.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "cluster/common/descriptions.h"
#include "cluster/common/finding.h"
#include "cluster/common/node_options.h"
#include "cluster/disk/local_records.h"
#include "cluster/disk/store_damage.h"
#include "cluster/meta/catalog.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/rpc_server.h"
#include "cluster/scrubbing/damaged_packs.h"
#include "cluster/scrubbing/inventory_audit.h"
#include "cluster/scrubbing/pack_scanner.h"
#include "cluster/scrubbing/replica_checks.h"
#include "cluster/scrubbing/suspects_file.h"

namespace quorate::cluster {

class Scrubber {
 public:
  // The referenced objects must outlive the Scrubber.
  struct Deps {
    const NodeOptions& options;
    const NodeEnv& env;
    const DataDirectory& data;
    const kv::Store& store;
    const log::LogStore& logs;
    const LocalRecords& records;
    const Catalog& catalog;
    Repositories& repositories;
    ReplicaChecks& checks;
    const ReplicaQueue::Deps& queues;
    // Damage of the store is reported as damage of the meta partition, which has no objects.
    const StoreDamage& store_damage;
    // Sets whether other nodes should serve the clients of a partition.
    std::function<void(PartitionId partition, bool diverts)> divert;
    // Drops cached answers, and has housekeeping rebuild the indexes.
    std::function<void()> on_indexes_discarded;
    // Has ReplicaRepair look for fenced replicas now.
    std::function<void()> repair_soon;
  };

  explicit Scrubber(const Deps& deps);

  void Register(RpcServer& rpc);
  // Applies the stored verdicts. Must be called once, as soon as `divert` can be called.
  void DivertDamaged();

  // Scan() and ScanFamilies() must be called once a second.
  Status Scan();
  Status ScanFamilies();
  // Checks the next suspects on all nodes, which may take hours. Must be called periodically.
  Status Confirm();
  // Has Confirm() check the data under `storage_id`.
  void AddSuspect(StorageId storage_id, const Error& why);
  Status Examine() { return audit_.queue().Run(cancel_.get_token()); }
  void Note(StorageId storage_id, Finding finding, std::string_view reason);
  // Sets objects::DamageWatch::is_known() for the repository. Must be called before each request.
  void PassVerdictTo(Repository& repository) const;
  // The next four functions implement the callbacks of ReplicaChecks::Deps.
  DamageVerdict VerdictOn(PartitionId partition) const;
  void NoteChecked(PartitionId partition, KnownDamage damage);
  void NoteCompared(PartitionId partition, const std::vector<NodeId>& better);
  void NoteGivenUp(PartitionId partition);
  // Ends the check of Confirm() soon, and begins no other.
  void Cancel() { cancel_.request_stop(); }

  // Returns whether the replica is fenced and waits for a copy. With `counts_checks`, it also
  // returns true if a check may still fence the replica.
  bool AwaitsRepair(PartitionId partition, bool counts_checks) const;
  // Sets `checked`, `damaged` and `disputed`.
  void Describe(ReplicaFindings& findings) const;
  void UpdateMetrics() const;

 private:
  struct Suspect {
    DamageVerdict verdict{};
    // True if the log already reports that Confirm() could not replace the replica.
    bool logged = false;
    std::vector<NodeId> better{};  // The nodes whose replicas had all objects at the last check.
    std::chrono::nanoseconds hand_over_due{0};
    // Until this time, relatives wait for the copy of this replica.
    std::chrono::nanoseconds relatives_wait_until{0};
    std::chrono::nanoseconds due{0};
    std::chrono::nanoseconds pause{0};
  };

  std::optional<git::ObjectFormat> FindFormat(StorageId storage_id) const;
  std::vector<StorageId> ListReplicas() const;
  std::vector<StorageId> KeepInUse(std::vector<StorageId> storage_ids) const;
  PackScanner::Deps DepsOfScanner(std::function<std::vector<StorageId>()> list_replicas,
                                  std::function<bool()> is_wanted);
  PackScanner::Deps DepsOfTracer();
  std::vector<StorageId> ListRelatives(StorageId storage_id) const;
  void DoubtRelatives(StorageId storage_id);
  bool DoubtsRelatives() const;
  std::vector<StorageId> TakeDoubtedRelatives();
  void DivertRelatives(StorageId storage_id) QUORATE_REQUIRES(mutex_);
  void ReleaseRelatives();
  bool HasUntraced() const;
  std::vector<StorageId> TakeUntraced();
  void NoteDamagedPack(StorageId storage_id, const std::string& path, const Error& why);
  void NoteDamagedLinks(const std::vector<DamagedPacks::Link>& links, const std::string& reason);
  void NoteDamagedLfsFile(StorageId storage_id, const Error& why);
  void Relink();
  bool HasData(StorageId storage_id) const;
  bool Change(StorageId storage_id, const std::function<void(Suspect&, bool is_new)>& change);
  void Divert(PartitionId partition) QUORATE_REQUIRES(mutex_);
  void NoteReported(StorageId storage_id, KnownDamage damage, std::string_view reason);
  void SetDisputed(StorageId storage_id, bool disputed);
  void ForgetDeleted();
  void HandOver();
  std::optional<StorageId> FindDue() const;
  Result<bool> IsStillDamaged(StorageId storage_id);
  bool Conclude(StorageId storage_id, const Result<bool>& damaged);
  void AwaitCopy(StorageId storage_id);
  void Save();

  const Deps deps_;
  DamagedPacks damaged_packs_;
  PackScanner scanner_;
  PackScanner tracer_;
  PackScanner family_scanner_;
  InventoryAudit audit_;
  std::stop_source cancel_;

  // This mutex is held while the file is written, so that Describe() need not wait for the write.
  // It is locked before mutex_.
  Mutex save_mutex_;
  DamageVerdicts saved_ QUORATE_GUARDED_BY(save_mutex_);
  bool save_failed_ QUORATE_GUARDED_BY(save_mutex_) = false;

  mutable Mutex mutex_;
  std::map<StorageId, Suspect> suspects_ QUORATE_GUARDED_BY(mutex_);
  std::set<StorageId> disputed_ QUORATE_GUARDED_BY(mutex_);
  // The newly damaged replicas whose relatives wait for family_scanner_.
  std::set<StorageId> newly_damaged_ QUORATE_GUARDED_BY(mutex_);
  // The damaged replicas that wait for tracer_.
  std::set<StorageId> untraced_ QUORATE_GUARDED_BY(mutex_);
  // The relatives of damaged replicas. They are diverted until tracer_ has finished.
  std::set<StorageId> may_link_damage_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
