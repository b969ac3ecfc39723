// Quotas turns the quotas of the meta partition into limits for each repository (txn/usage.h).
//
// A limit on a total needs the bytes of the other repositories. Each node asks all nodes for them periodically, and keeps
// the sums in memory. That wakes no group and writes no entry. The catalog limits the number of repositories.
//
// Safe from any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/access_table.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "base/result.h"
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
  struct Counted {
    Count count{};
    std::set<std::string> scopes{};  // Whose sums include it.
  };

  std::vector<txn::ByteLimit> ToLimits(const access::AccessTable::QuotasByScope& quotas,
                                       PartitionId partition) const;
  UsageByScope Survey(bool fresh);
  Report AskAllNodes(bool fresh);
  Report ReportHere(bool fresh);
  Result<Count> CountHere(PartitionId partition) QUORATE_REQUIRES(reporting_);
  Result<std::uint64_t> MeasureClosed(const StoredRepository& stored) const;

  const Deps deps_;

  // Used by Poll() alone.
  std::set<std::string> polled_scopes_;
  std::chrono::nanoseconds next_poll_{0};

  Mutex reporting_;  // Held while the replicas of this node are read.
  Report here_ QUORATE_GUARDED_BY(reporting_);
  std::chrono::nanoseconds here_expires_ QUORATE_GUARDED_BY(reporting_){0};

  Mutex summing_;  // Held while a survey replaces the members below. Locked before mutex_.
  mutable Mutex mutex_;
  std::map<PartitionId, Counted> counted_ QUORATE_GUARDED_BY(mutex_);
  UsageByScope sums_ QUORATE_GUARDED_BY(mutex_);
};

}  // namespace quorate::cluster
