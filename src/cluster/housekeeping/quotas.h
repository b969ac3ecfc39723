// Quotas turns the quotas of the meta partition into limits for each repository (txn/usage.h).
//
// A limit on a total needs the bytes of the other repositories. Each node asks all nodes for them periodically, and keeps
// the sums in memory. That wakes no group and writes no entry. After the first survey, the nodes read and send only
// what is open or has changed. The catalog limits the number of repositories.
//
// Safe from any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "access/access_table.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
#include "cluster/common/change_journal.h"
#include "cluster/common/node_env.h"
#include "cluster/common/repository.h"
#include "cluster/scanner/replica_queue.h"
#include "peer/links.h"
#include "txn/usage.h"

namespace quorate::cluster {

class Catalog;
class DataDirectory;
class LocalRecords;
class PartitionRegistry;
class Repositories;
class RpcServer;

class Quotas {
 public:
  // The referenced objects must outlive the Quotas.
  struct Deps {
    const NodeEnv& env;
    const access::AccessTable& access;
    const Catalog& catalog;
    const DataDirectory& data;
    const LocalRecords& records;
    const PartitionRegistry& registry;
    Repositories& repositories;
    const ReplicaQueue::Deps& queues;
    peer::Links* links;               // The links are null for a node that never joins a cluster.
    std::chrono::nanoseconds period;  // The time between surveys.
  };
  struct ScopeUsage {
    std::uint64_t bytes = 0;
    std::uint64_t repositories = 0;
    std::uint64_t unknown = 0;  // The number of repositories that no node has reported.
    std::string largest{};
    std::uint64_t largest_bytes = 0;
  };
  using UsageByScope = std::map<std::string, ScopeUsage>;

  explicit Quotas(const Deps& deps) : deps_(deps) {}

  // LimitsOf() and LimitsOfNew() read only memory. LimitsOfNew() is for a repository that does not
  // exist yet.
  std::vector<txn::ByteLimit> LimitsOf(PartitionId partition) const;
  std::vector<txn::ByteLimit> LimitsOfNew(const std::string& name) const;

  // The functions below block, for some seconds if a node does not answer.

  // Returns a txn::QuotaRefusal() unless all bytes of a fork or a renamed repository fit into the quotas of `name`.
  // Quotas that cover its `former` name do not count.
  Status CheckArrival(Repository& repository, const std::string& name,
                      const std::string& former = {});
  // Asks all nodes now. The result omits scopes without repositories.
  UsageByScope Survey() { return Survey(/*fresh=*/true); }
  // Runs a survey if one is due and any quota limits a total. Must be called every second, on one
  // thread.
  void Poll();

  void Register(RpcServer& rpc);

 private:
  // An applied position, and the repository's bytes at that position.
  using Count = std::pair<Lsn, std::uint64_t>;
  using Report = std::map<PartitionId, Count>;
  // Identifies a process, and a position in that process's here_changes_.
  struct Cursor {
    std::uint64_t run = 0;
    std::uint64_t position = 0;
  };
  struct Changes {
    Cursor cursor{};
    Report counts{};
  };
  struct Counted {
    Count count{};
    std::string name{};
    std::set<std::string> scopes{};  // The scopes whose sums include the repository.
  };
  struct Sum {
    std::uint64_t bytes = 0;
    std::uint64_t unknown = 0;
    // The scope's repositories, ordered by the complement of their bytes, so that the largest is
    // first.
    std::set<std::tuple<std::uint64_t, std::string, PartitionId>> ranking{};
  };

  std::vector<txn::ByteLimit> ToLimits(const access::AccessTable::QuotasByScope& quotas,
                                       PartitionId partition) const;
  UsageByScope Survey(bool fresh);
  // Queues the repositories of each scope that has gained or lost its quota.
  void FollowScopes() QUORATE_REQUIRES(reporting_);
  void NoteReplica(const ScannedReplica& replica);
  // Returns false if the catalog does not have the repository.
  bool Recount(PartitionId partition, Count reported) QUORATE_REQUIRES(mutex_);
  void AddToSums(PartitionId partition, const Counted& one) QUORATE_REQUIRES(mutex_);
  void RemoveFromSums(PartitionId partition, const Counted& one) QUORATE_REQUIRES(mutex_);
  UsageByScope ListSums() const;
  std::map<NodeId, Changes> AskAllNodes(bool fresh);
  Changes ReportHere(bool fresh, Cursor cursor);
  Delay FindUncounted(const ScannedReplica& replica) const;
  Status CountHere(PartitionId partition);
  Result<std::uint64_t> Measure(const StoredRepository& stored) const;

  const Deps deps_;
  const std::uint64_t run_ = deps_.env.random.Next() | 1U;  // Identifies this process in cursors.

  // Only Poll() uses the next two members.
  std::set<std::string> polled_scopes_;
  std::chrono::nanoseconds next_poll_{0};

  Mutex reporting_;  // Held while the replicas of this node are counted. Locked before mutex_.
  std::chrono::nanoseconds here_expires_ QUORATE_GUARDED_BY(reporting_){0};

  mutable Mutex mutex_;  // This mutex is locked before the catalog's.
  std::set<std::string> scopes_ QUORATE_GUARDED_BY(mutex_);  // The scopes that have a quota.
  Report here_ QUORATE_GUARDED_BY(mutex_);
  ChangeJournal here_changes_;
  // The cursor for each node. This node has the key 0.
  std::map<NodeId, Cursor> cursors_ QUORATE_GUARDED_BY(mutex_);
  std::map<PartitionId, Counted> counted_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, Sum> sums_ QUORATE_GUARDED_BY(mutex_);

  const ReplicaScanner::Subscription subscription_ = deps_.queues.scanner.Subscribe(
      ReplicaScanner::Feed::kPassesAndChanges, std::bind_front(&Quotas::NoteReplica, this));
  ReplicaQueue uncounted_{deps_.queues,
                          {.name = "sum_usage",
                           .feed = ReplicaScanner::Feed::kPassesAndChanges,
                           .find_due = std::bind_front(&Quotas::FindUncounted, this),
                           .process = [this](PartitionId id, const auto&) { return CountHere(id); },
                           .retry_after = {}}};
};

}  // namespace quorate::cluster
