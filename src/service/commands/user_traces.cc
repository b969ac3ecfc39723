#include "service/commands/user_traces.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "access/prefix_rules.h"
#include "base/fields.h"
#include "cluster/cluster_admin.h"
#include "cluster/node.h"
#include "git/rules/ref_patterns.h"
#include "git/rules/ref_protection.h"
#include "service/commands/user_trace_fields.h"
#include "txn/lfs_locks.h"

namespace quorate::service {
namespace {

constexpr std::chrono::seconds kTraceSearchTime(5);  // Less than the timeout of the call.

// Returns whether there is room for it.
bool AddTrace(UserTraces& traces, UserTraces::Places& places,
              const UserTraces::Places::value_type& place) {
  if (places.size() >= kUserTracesMax && !places.contains(place)) {
    traces.is_complete = false;
    return false;
  }
  places.insert(place);
  return true;
}

void AddRuleOfUser(const git::ConfigEntry& variable, const std::string& scope,
                   const std::string& user, UserTraces& traces) {
  const std::optional<std::string_view> pattern = git::ProtectedPattern(variable.name);
  if (pattern && std::ranges::count(git::ParseHolders(variable.values), user,
                                    &git::RefProtection::Holder::name) > 0) {
    AddTrace(traces, traces.rules, {scope, std::string(*pattern)});
  }
}

// kNotFound: this node has no replica.
Status SearchReplica(const cluster::Node& node, PartitionId partition, const std::string& user,
                     UserTraces& traces) {
  const cluster::StoredRepository stored = QUORATE_TRY(node.repositories().ReadStored(partition));
  if (!QUORATE_TRY(stored.snapshot.FindRepository(stored.id))) {
    return Error(Code::kNotFound, "no replica");
  }
  QUORATE_TRY(stored.snapshot.ForEachConfig(stored.id, git::kProtectSection,
                                            [&](const git::ConfigEntry& variable) {
                                              AddRuleOfUser(variable, stored.name, user, traces);
                                              return true;
                                            }));
  return txn::ForEachLfsLock(stored.snapshot, [&](const txn::LfsLock& lock) {
    return lock.owner.user != user || AddTrace(traces, traces.locks, {stored.name, lock.path});
  });
}

// Returns whether `visit` has returned true for every repository. It stops at the first false.
bool AllRepositories(const cluster::Node& node, const std::function<bool(PartitionId)>& visit) {
  constexpr std::size_t kListedAtOnce = 1000;
  for (auto some = node.repositories().ListAfter(PartitionId{}, kListedAtOnce); !some.empty();
       some = node.repositories().ListAfter(some.back().partition, kListedAtOnce)) {
    if (!std::ranges::all_of(some, visit, &cluster::RepositoryDescription::partition)) {
      return false;
    }
  }
  return true;
}

SearchedReplicas SearchReplicas(const cluster::Node& node, const env::Clock& clock,
                                const std::string& user) {
  const std::chrono::nanoseconds deadline = clock.Monotonic() + kTraceSearchTime;
  SearchedReplicas searched;
  AllRepositories(node, [&](PartitionId partition) {
    if (SearchReplica(node, partition, user, searched.traces)) {
      searched.partitions.insert(partition);
    }
    return clock.Monotonic() < deadline;
  });
  return searched;
}

std::vector<NodeId> ListNodesToSearch(const cluster::Node& node) {
  std::vector<NodeId> nodes = {node.id()};
  for (const cluster::NodeDescription& other : node.membership().DescribeNodes()) {
    if (other.alive && !other.read_replica && other.id != node.id()) {
      nodes.push_back(other.id);
    }
  }
  return nodes;
}

void MergeSearch(SearchedReplicas& all, SearchedReplicas one) {
  for (const auto& rule : one.traces.rules) {
    AddTrace(all.traces, all.traces.rules, rule);
  }
  for (const auto& lock : one.traces.locks) {
    AddTrace(all.traces, all.traces.locks, lock);
  }
  all.traces.is_complete = all.traces.is_complete && one.traces.is_complete;
  all.partitions.merge(one.partitions);
}

}  // namespace

UserTraces FindUserTraces(const Services& services, const std::string& user) {
  cluster::Node& node = services.deps.node;
  SearchedReplicas all;
  for (const auto& rules : node.access().RulesWithin(access::kEverything)) {
    for (const git::ConfigEntry& variable : rules->variables()) {
      AddRuleOfUser(variable, rules->prefix(), user, all.traces);
    }
  }
  for (const auto& [id, bytes] :
       node.admin().Probe(cluster::ProbeTopic::kUserTraces, ListNodesToSearch(node), user)) {
    if (auto one = bytes ? DecodeFields<SearchedReplicas>(*bytes) : std::nullopt) {
      MergeSearch(all, *std::move(one));
    }
  }
  const auto is_searched = [&all](PartitionId partition) {
    return all.partitions.contains(partition);
  };
  all.traces.is_complete = all.traces.is_complete && AllRepositories(node, is_searched);
  return all.traces;
}

void ShareUserTraces(const Services& services) {
  cluster::Node& node = services.deps.node;
  node.admin().SetProbe(cluster::ProbeTopic::kUserTraces,
                        [&node, &clock = services.deps.clock](const std::string& user) {
                          return EncodeFields(SearchReplicas(node, clock, user));
                        });
}

}  // namespace quorate::service
