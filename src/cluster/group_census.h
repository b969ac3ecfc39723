// GroupCensus counts the groups by their members, so that a status need not read each sleeping replica.
//
// The catalog expects members of each group: those of its descriptor, or else its first ones. A group is *regular* on
// this node if the stored replica can be read and has exactly these members, or if the node is no member and has no replica. Groups that
// are closed and regular on all nodes that answer differ only in their members. All others must be described singly.
//
// It follows the journals of the catalog and of the replicas, and stores nothing. Safe from any thread. All calls block
// on reads of the store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/common/change_journal.h"
#include "cluster/disk/local_records.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/descriptors.h"
#include "kv/store.h"
#include "log/log_store.h"

namespace quorate::cluster {

class GroupCensus {
 public:
  // All outlive it.
  struct Deps {
    const Catalog& catalog;
    const Descriptors* descriptors;  // Null for a node that stands alone for ever.
    const ChangeJournal& replica_changes;
    const LocalRecords& records;
    const log::LogStore& logs;
    kv::Store& store;
  };
  struct Members {
    std::vector<NodeId> voters{};
    std::vector<NodeId> learners{};

    bool Contains(NodeId node) const;
    friend auto operator<=>(const Members&, const Members&) = default;
  };
  struct Query {
    std::set<PartitionId> single{};  // These are not counted.
    // `single` has the irregular groups of the other nodes, whose catalogs have all reached this position.
    // Nothing: only groups with a replica here may be counted.
    std::optional<Lsn> others_at{};
    bool only_here = false;  // Leaves out the regular groups without a replica here.
    // The first `listed` groups of each kind are not counted either.
    std::size_t listed = 0;
    std::function<unsigned(const Members&)> kind_of = [](const Members&) { return 0U; };
  };
  struct Counted {
    Members members;
    PartitionId first;
    std::size_t count = 0;
  };
  // Each ready repository is in one of the two.
  struct Division {
    std::set<PartitionId> single{};
    std::vector<Counted> counted{};
  };

  explicit GroupCensus(const Deps& deps) : deps_(deps) {}

  // Every second. Also reads a few unchanged replicas again, because a disk may damage a record.
  void Poll();
  // How many of the regular groups have a voter on each node, as of the last call of any other function.
  std::map<NodeId, std::size_t> CountVoters();

  Division Divide(Query query);
  // For another node, whose catalog is at `position`: the irregular groups, and those of which it may expect other
  // members. Nothing: they are not known yet, or too many for a message.
  std::optional<std::set<PartitionId>> ListIrregular(Lsn position);

 private:
  using ByMembers = std::map<Members, std::set<PartitionId>>;

  // Examines a limited number of groups. Returns whether none is left.
  bool Advance() QUORATE_REQUIRES(mutex_);
  void ReadJournals() QUORATE_REQUIRES(mutex_);
  void Examine(PartitionId partition) QUORATE_REQUIRES(mutex_);
  Members FindExpected(const CatalogRecord& record) const;
  bool IsRegular(PartitionId partition, const Members& expected) const;
  void AddUncounted(Query& query) const QUORATE_REQUIRES(mutex_);
  void AddFirstOfEachKind(Query& query) const QUORATE_REQUIRES(mutex_);
  NodeId self() const { return deps_.records.identity()->node; }

  const Deps deps_;

  Mutex mutex_;  // Guards what follows. Locked before those of the dependencies.
  ByMembers by_members_ QUORATE_GUARDED_BY(mutex_);  // The regular groups.
  std::map<PartitionId, ByMembers::iterator> regular_ QUORATE_GUARDED_BY(mutex_);
  std::map<NodeId, std::size_t> voters_ QUORATE_GUARDED_BY(mutex_);
  std::set<PartitionId> irregular_ QUORATE_GUARDED_BY(mutex_);
  std::set<PartitionId> due_ QUORATE_GUARDED_BY(mutex_);  // To be examined.
  Lsn catalog_seen_ QUORATE_GUARDED_BY(mutex_);
  std::uint64_t replicas_seen_ QUORATE_GUARDED_BY(mutex_) = 0;
  PartitionId reread_up_to_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
