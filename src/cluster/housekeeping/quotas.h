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
#include <optional>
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
#include "peer/links.h"
#include "txn/usage.h"

namespace quorate::cluster {

class Catalog;
class DataDirectory;
class LocalRecords;
class Repositories;
class RpcServer;

class Quotas {
 public:
  // All outlive it.
  struct Deps {
    const NodeEnv& env;
    const access::AccessTable& access;
    const Catalog& catalog;
    const DataDirectory& data;
    const LocalRecords& records;
    Repositories& repositories;
    const ChangeJournal& replica_changes;
    peer::Links* links;               // Null for a node that stands alone for ever.
    std::chrono::nanoseconds period;  // Of the surveys.
  };
  struct ScopeUsage {
    std::uint64_t bytes = 0;
    std::uint64_t repositories = 0;
    std::uint64_t unknown = 0;  // Repositories that no node has reported.
    std::string largest{};
    std::uint64_t largest_bytes = 0;
  };
  using UsageByScope = std::map<std::string, ScopeUsage>;

  explicit Quotas(const Deps& deps) : deps_(deps) {}

  // These read memory only. The second is for a repository that does not exist yet.
  std::vector<txn::ByteLimit> LimitsOf(PartitionId partition) const;
  std::vector<txn::ByteLimit> LimitsOfNew(const std::string& name) const;

  // The rest blocks, for some seconds if a node does not answer.

  // Returns a txn::QuotaRefusal() unless all bytes of a fork or a renamed repository fit into the quotas of `name`.
  // Quotas that cover its `former` name do not count.
  Status CheckArrival(Repository& repository, const std::string& name,
                      const std::string& former = {});
  // Asks all nodes now. Scopes without repositories are missing.
  UsageByScope Survey() { return Survey(/*fresh=*/true); }
  // Every second, on one thread. Surveys when that is due, if any quota limits a total.
  void Poll();

  void Register(RpcServer& rpc);

 private:
  using Count = std::pair<Lsn, std::uint64_t>;  // An applied position, and the bytes there.
  using Report = std::map<PartitionId, Count>;
  // A process, and a position in its here_changes_.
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
    std::set<std::string> scopes{};  // Whose sums include it.
  };
  struct Sum {
    std::uint64_t bytes = 0;
    std::uint64_t unknown = 0;
    // Its repositories by the complement of their bytes, so the largest is the first.
    std::set<std::tuple<std::uint64_t, std::string, PartitionId>> ranking{};
  };
  // What a reader has seen of the catalog and of the scopes that have a quota.
  struct Seen {
    Lsn position{};
    std::set<std::string> scopes{};
  };

  std::vector<txn::ByteLimit> ToLimits(const access::AccessTable::QuotasByScope& quotas,
                                       PartitionId partition) const;
  UsageByScope Survey(bool fresh);
  // Adds the repositories whose record or scopes have changed. False: the caller must add all that it knows, too.
  bool CatchUp(Seen& seen, std::set<PartitionId>& changed) const;
  // False: the catalog does not have it.
  bool Recount(PartitionId partition, Count reported) QUORATE_REQUIRES(summing_);
  void AddToSums(PartitionId partition, const Counted& one) QUORATE_REQUIRES(mutex_);
  void RemoveFromSums(PartitionId partition, const Counted& one) QUORATE_REQUIRES(mutex_);
  UsageByScope ListSums() const;
  std::map<NodeId, Changes> AskAllNodes(bool fresh);
  Changes ReportHere(bool fresh, Cursor cursor);
  std::set<PartitionId> ListDueHere() QUORATE_REQUIRES(reporting_);
  void UpdateHere(PartitionId partition) QUORATE_REQUIRES(reporting_);
  Result<Count> CountHere(PartitionId partition) QUORATE_REQUIRES(reporting_);
  Result<std::uint64_t> MeasureClosed(const StoredRepository& stored) const;

  const Deps deps_;
  const std::uint64_t run_ = deps_.env.random.Next() | 1U;  // Identifies this process in cursors.

  // Used by Poll() alone.
  std::set<std::string> polled_scopes_;
  std::chrono::nanoseconds next_poll_{0};

  Mutex reporting_;  // Held while the replicas of this node are read.
  Report here_ QUORATE_GUARDED_BY(reporting_);
  ChangeJournal here_changes_;
  Seen here_seen_ QUORATE_GUARDED_BY(reporting_);
  std::uint64_t replicas_seen_ QUORATE_GUARDED_BY(reporting_) = 0;
  std::uint64_t closings_seen_ QUORATE_GUARDED_BY(reporting_) = 0;
  std::set<PartitionId> again_ QUORATE_GUARDED_BY(reporting_);  // They were open, or not readable.
  std::chrono::nanoseconds here_expires_ QUORATE_GUARDED_BY(reporting_){0};

  Mutex summing_;  // Held while a survey changes the members below. Locked before mutex_.
  Seen summed_ QUORATE_GUARDED_BY(summing_);
  std::map<NodeId, Cursor> cursors_ QUORATE_GUARDED_BY(summing_);  // This node is 0.
  mutable Mutex mutex_;
  std::map<PartitionId, Counted> counted_ QUORATE_GUARDED_BY(mutex_);
  std::map<std::string, Sum> sums_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
