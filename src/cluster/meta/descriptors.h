// Descriptors has the members of the groups, as the meta partition knows them.
//
// A group's own configuration is the truth. Its leader copies it here after a change, so a descriptor may be old, and its
// epoch says how old. A group that still has its first members has none. docs/formats/catalog.md.
//
// Safe from any thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "txn/transaction_manager.h"

namespace quorate::cluster {

struct GroupDescriptor {
  Lsn epoch{};
  // Voters and learners are each sorted in ascending order.
  std::vector<ReplicaId> voters{};
  std::vector<ReplicaId> learners{};

  bool Contains(ReplicaId replica) const;
};

class Descriptors {
 public:
  // A value of nullopt removes the descriptor.
  using Changes = std::map<PartitionId, std::optional<GroupDescriptor>>;

  // Returns nullopt if `key` is not the key of a descriptor.
  static std::optional<PartitionId> PartitionOfKey(const std::string& key);

  // Must precede the calls below.
  void SetCluster(std::string cluster) { cluster_ = std::move(cluster); }
  // Receives each key from txn::TransactionManagerDeps::on_keys of the meta partition. It may be
  // called before Load().
  void OnKey(const std::string& key, const std::optional<std::string>& value);
  // Reads all descriptors. Blocks.
  Status Load(const txn::TransactionManager& meta);

  std::optional<GroupDescriptor> Find(PartitionId partition) const;
  // Returns the partitions that have a key, even if its descriptor is invalid.
  std::vector<PartitionId> List() const;
  // Returns the partitions whose descriptor was loaded or has changed since the last call.
  std::set<PartitionId> TakeChanged();

  // Stores all changes in one transaction. A descriptor never replaces a newer one. The call blocks
  // on the store, but does not wait for the commit.
  void Store(txn::TransactionManager& meta, const Changes& changes, Callback<Status> done) const;

 private:
  std::optional<GroupDescriptor> Decode(const std::string& value) const;
  std::string Encode(const GroupDescriptor& descriptor) const;

  std::string cluster_;

  mutable Mutex mutex_;  // Guards what follows.
  // A value is nullopt if the descriptor is invalid: it is malformed or belongs to another cluster.
  std::map<PartitionId, std::optional<GroupDescriptor>> known_ QUORATE_GUARDED_BY(mutex_);
  std::set<PartitionId> changed_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
