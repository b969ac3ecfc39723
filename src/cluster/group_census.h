// GroupCensus counts the groups by their members, so that a status need not read each sleeping replica.
//
// The catalog expects members of each group: those of its descriptor, or else its first ones. A group is *regular* on
// this node if the stored replica can be read and has exactly these members, or if the node is no member and has no replica. Groups that
// are closed and regular on all nodes that answer differ only in their members. All others must be described singly.
//
// The census follows the ReplicaScanner, and stores nothing. Safe from any thread. All calls but CountVoters() block on reads
// of the store.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/ids.h"
#include "base/mutex.h"
#include "cluster/meta/catalog.h"
#include "cluster/meta/descriptors.h"
#include "cluster/scanner/replica_scanner.h"

namespace quorate::cluster {

class GroupCensus {
 public:
  // All dependencies outlive the GroupCensus.
  struct Deps {
    const Catalog& catalog;
    const Descriptors* descriptors;  // The pointer is null for a node that always stands alone.
    ReplicaScanner& scanner;
    NodeId self;
  };
  struct Members {
    std::vector<NodeId> voters{};
    std::vector<NodeId> learners{};

    bool Contains(NodeId node) const;
    friend auto operator<=>(const Members&, const Members&) = default;
  };
  struct Query {
    std::set<PartitionId> single{};  // These groups are described singly instead of being counted.
    // If this is set, `single` has the irregular groups of the other nodes, whose catalogs have all
    // reached this position. If it is nullopt, only groups with a replica here may be counted.
    std::optional<Lsn> others_at{};
    bool only_here = false;  // If true, the regular groups without a replica here are left out.
    // The first `listed` groups of each kind are also described singly.
    std::size_t listed = 0;
    std::function<unsigned(const Members&)> kind_of = [](const Members&) { return 0U; };
  };
  struct Counted {
    Members members;
    PartitionId first;
    std::size_t count = 0;
  };
  // Each ready repository is either in `single` or in `counted`.
  struct Division {
    std::set<PartitionId> single{};
    std::vector<Counted> counted{};
  };

  explicit GroupCensus(const Deps& deps) : deps_(deps) { deps_.scanner.RequestPass(subscription_); }

  // Updates the census. Call it every second. It also has unchanged replicas read again, because a
  // disk may damage a record.
  void Poll();
  // Returns how many of the regular groups have a voter on each node, as of the last call of any
  // other function.
  std::map<NodeId, std::size_t> CountVoters();

  Division Divide(Query query);
  // Answers another node, whose catalog is at `position`. Returns the irregular groups, and the
  // groups of which that node may expect other members. Returns nullopt if they are not known yet,
  // or too many for a message.
  std::optional<std::set<PartitionId>> ListIrregular(Lsn position);

 private:
  using ByMembers = std::map<Members, std::set<PartitionId>>;

  void Examine(const ScannedReplica& replica);
  Members FindExpected(const CatalogRecord& record) const;
  bool IsRegular(const ScannedReplica& replica, const Members& expected) const;
  void AddUncounted(Query& query) const QUORATE_REQUIRES(mutex_);
  void AddFirstOfEachKind(Query& query) const QUORATE_REQUIRES(mutex_);

  const Deps deps_;

  // The mutex guards the members below. It is locked before the mutexes of the dependencies.
  Mutex mutex_;
  ByMembers by_members_ QUORATE_GUARDED_BY(mutex_);  // The regular groups.
  std::map<PartitionId, ByMembers::iterator> regular_ QUORATE_GUARDED_BY(mutex_);
  std::map<NodeId, std::size_t> voters_ QUORATE_GUARDED_BY(mutex_);
  std::set<PartitionId> irregular_ QUORATE_GUARDED_BY(mutex_);
  const ReplicaScanner::Subscription subscription_ = deps_.scanner.Subscribe(
      ReplicaScanner::Feed::kPassesAndChanges, std::bind_front(&GroupCensus::Examine, this));
};

}  // namespace quorate::cluster
