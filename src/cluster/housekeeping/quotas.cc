#include "cluster/housekeeping/quotas.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/byte_size.h"
#include "cluster/meta/interim_name.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/rpc_server.h"
#include "cluster/rpc/wait_for_call.h"
#include "proto/cluster.pb.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kUsageReportTimeout(5);

std::set<std::string> FindCoveringScopes(const std::set<std::string>& scopes,
                                         const std::string& name) {
  std::set<std::string> covering;
  for (const std::string_view scope : access::ScopesCovering(name)) {
    if (scopes.contains(std::string(scope))) {
      covering.emplace(scope);
    }
  }
  return covering;
}

}  // namespace

// The access table learns of a rename before the catalog.
std::vector<txn::ByteLimit> Quotas::LimitsOf(PartitionId partition) const {
  const auto named = deps_.access.has_quotas() ? deps_.catalog.FindNamed(partition) : std::nullopt;
  if (!named || !NameToTakeOver(named->first, named->second).empty()) {
    return {};
  }
  return ToLimits(deps_.access.QuotasOf(deps_.access.PresentName(named->first)), partition);
}

std::vector<txn::ByteLimit> Quotas::LimitsOfNew(const std::string& name) const {
  return ToLimits(deps_.access.QuotasOf(name), PartitionId{});
}

std::vector<txn::ByteLimit> Quotas::ToLimits(const access::AccessTable::QuotasByScope& quotas,
                                             PartitionId partition) const {
  std::vector<txn::ByteLimit> limits;
  const MutexLock lock(mutex_);
  const auto own = counted_.find(partition);
  for (const auto& [scope, quota] : quotas) {
    const bool is_prefix = access::IsPrefix(scope);
    if (quota.each_bytes) {
      limits.push_back({.subject = is_prefix ? "each repository in " + scope : scope,
                        .bytes = *quota.each_bytes});
    }
    if (quota.total_bytes) {
      limits.push_back({.subject = is_prefix ? "all repositories in " + scope + " together" : scope,
                        .bytes = *quota.total_bytes});
      if (const auto sum = sums_.find(scope); is_prefix && sum != sums_.end()) {
        const bool has_own = own != counted_.end() && own->second.scopes.contains(scope);
        limits.back().used_elsewhere = sum->second.bytes - (has_own ? own->second.count.second : 0);
      }
    }
  }
  return limits;
}

Status Quotas::CheckArrival(Repository& repository, const std::string& name,
                            const std::string& former) {
  access::AccessTable::QuotasByScope quotas = deps_.access.QuotasOf(name);
  std::erase_if(quotas, [&former](const auto& quota) {
    return !former.empty() && access::Covers(quota.first, former);
  });
  if (quotas.empty()) {
    return Ok();
  }
  // Forks and renames are so quick that many would fit between two periodic surveys.
  if (std::ranges::any_of(quotas,
                          [](const auto& quota) { return quota.second.total_bytes.has_value(); })) {
    Survey();
  }
  QUORATE_TRY(txn::AwaitSnapshot(repository.transactions()));
  const std::uint64_t bytes = QUORATE_TRY(repository.transactions().UsedBytes());
  for (const txn::ByteLimit& limit : ToLimits(quotas, repository.partition())) {
    if (!txn::Usage{.limits = {limit}}.CheckFits(bytes)) {
      return txn::QuotaRefusal(
          fmt::format("{} may use {}, and would use {} with {}. Shrink the repository with "
                      "`quorate repo gc --prune now NAME`, or ask an administrator",
                      limit.subject, ReadableSize(limit.bytes),
                      ReadableSize(limit.used_elsewhere + bytes), name));
    }
  }
  return Ok();
}

void Quotas::Poll() {
  std::set<std::string> scopes;
  for (const auto& [scope, quota] : deps_.access.Quotas()) {
    if (quota.total_bytes && access::IsPrefix(scope)) {
      scopes.insert(scope);
    }
  }
  const bool changed = std::exchange(polled_scopes_, scopes) != scopes;
  if (changed || (!scopes.empty() && deps_.env.clock.Monotonic() >= next_poll_)) {
    Survey(/*fresh=*/changed);
    next_poll_ = deps_.env.clock.Monotonic() + deps_.period;
  }
  const MutexLock lock(reporting_);
  FollowScopes();
  static_cast<void>(uncounted_.Run());  // A survey reports the repository as unknown.
}

void Quotas::FollowScopes() {
  std::set<std::string> scopes;
  for (const auto& [scope, quota] : deps_.access.Quotas()) {
    scopes.insert(scope);
  }
  std::set<std::string> changed;
  {
    const MutexLock lock(mutex_);
    std::ranges::set_symmetric_difference(scopes, scopes_, std::inserter(changed, changed.end()));
    scopes_ = std::move(scopes);
  }
  if (changed.empty()) {
    return;
  }
  // A pass of the scanner would read all replicas of the node for the quota of one repository.
  for (const auto& [name, record] : deps_.catalog.List()) {
    if (FindCoveringScopes(changed, name).empty()) {
      continue;
    }
    const MutexLock lock(mutex_);
    Recount(record.partition, Count());
    const std::optional<std::string> present = deps_.catalog.FindName(record.partition);
    if (present && !FindCoveringScopes(scopes_, *present).empty()) {
      uncounted_.Add(record.partition);
    } else {
      here_.erase(record.partition);
    }
  }
}

// The repository may have another name, or other scopes, or be gone.
void Quotas::NoteReplica(const ScannedReplica& replica) {
  const MutexLock lock(mutex_);
  Recount(replica.partition, Count());
  if (!replica.is_here() || FindCoveringScopes(scopes_, replica.name).empty()) {
    here_.erase(replica.partition);
  }
}

Quotas::UsageByScope Quotas::Survey(bool fresh) {
  const std::map<NodeId, Changes> reports = AskAllNodes(fresh);
  while (!deps_.queues.scanner.CatchUp(subscription_)) {
  }
  // The replica that has applied most decides.
  Report counts;
  for (const auto& [node, report] : reports) {
    for (const auto& [partition, count] : report.counts) {
      counts[partition] = std::max(counts[partition], count);
    }
  }
  std::set<PartitionId> unknown;
  for (const auto& [partition, count] : counts) {
    if (const MutexLock lock(mutex_); !Recount(partition, count)) {
      unknown.insert(partition);
    }
  }
  // A node must repeat a report that has arrived before the record of its repository.
  const auto is_unknown = [&unknown](const auto& one) { return unknown.contains(one.first); };
  for (const auto& [node, report] : reports) {
    if (std::ranges::none_of(report.counts, is_unknown)) {
      const MutexLock lock(mutex_);
      cursors_[node] = report.cursor;
    }
  }
  return ListSums();
}

bool Quotas::Recount(PartitionId partition, Count reported) {
  const auto named = deps_.catalog.FindNamed(partition);
  Counted one{.count = reported};
  // A fork that is about to be refused must not stop the pushes of its scope.
  if (named && named->second.state != CatalogRecord::State::kDeleting &&
      !named->second.is_unfinished_fork()) {
    one.name = named->first;
    one.scopes = FindCoveringScopes(scopes_, one.name);
  }
  if (const auto before = counted_.extract(partition)) {
    RemoveFromSums(partition, before.mapped());
    if (before.mapped().count.first > reported.first) {
      one.count = before.mapped().count;
    }
  }
  // A count stays without a scope, too: another node may know of a quota first, and reports only once.
  if (named && (!one.scopes.empty() || one.count != Count())) {
    AddToSums(partition, one);
    counted_.emplace(partition, std::move(one));
  }
  return named.has_value();
}

void Quotas::AddToSums(PartitionId partition, const Counted& one) {
  for (const std::string& scope : one.scopes) {
    Sum& sum = sums_[scope];
    sum.bytes += one.count.second;
    sum.unknown += one.count.first == Lsn{} ? 1U : 0U;
    sum.ranking.emplace(~one.count.second, one.name, partition);
  }
}

void Quotas::RemoveFromSums(PartitionId partition, const Counted& one) {
  for (const std::string& scope : one.scopes) {
    Sum& sum = sums_.at(scope);
    sum.bytes -= one.count.second;
    sum.unknown -= one.count.first == Lsn{} ? 1U : 0U;
    sum.ranking.erase({~one.count.second, one.name, partition});
    if (sum.ranking.empty()) {
      sums_.erase(scope);
    }
  }
}

Quotas::UsageByScope Quotas::ListSums() const {
  UsageByScope usage;
  const MutexLock lock(mutex_);
  for (const auto& [scope, sum] : sums_) {
    const auto& [complement, name, partition] = *sum.ranking.begin();
    usage[scope] = {.bytes = sum.bytes,
                    .repositories = sum.ranking.size(),
                    .unknown = sum.unknown,
                    .largest = sum.bytes == 0 ? "" : name,
                    .largest_bytes = ~complement};
  }
  return usage;
}

std::map<NodeId, Quotas::Changes> Quotas::AskAllNodes(bool fresh) {
  MutexLock lock(mutex_);
  std::map<NodeId, Cursor> cursors = cursors_;
  lock.Unlock();
  internal::Answers answers;
  if (deps_.links != nullptr && deps_.access.has_quotas()) {
    for (const peer::PeerState& peer : deps_.links->Peers()) {
      if (deps_.links->Reaches(peer.node)) {
        proto::UsageRequest request;
        request.set_fresh(fresh);
        request.set_run(cursors[peer.node].run);
        request.set_position(cursors[peer.node].position);
        answers.merge(internal::CallAll(*deps_.links, {peer.node}, internal::kReportUsage,
                                        request.SerializeAsString(), kUsageReportTimeout));
      }
    }
  }
  std::map<NodeId, Changes> reports;
  reports.emplace(NodeId{}, ReportHere(fresh, cursors[NodeId{}]));
  for (auto& [node, answer] : answers) {
    if (const auto report = internal::ParseResponse<proto::UsageReport>(answer.get())) {
      Changes& changes = reports[node];
      changes.cursor = {.run = report->run(), .position = report->position()};
      for (const proto::UsageReport::Replica& replica : report->replicas()) {
        changes.counts[PartitionId{replica.partition()}] = {Lsn{replica.applied()},
                                                            replica.bytes()};
      }
    }
  }
  return reports;
}

// The periodic surveys of all nodes share one reading.
Quotas::Changes Quotas::ReportHere(bool fresh, Cursor cursor) {
  const MutexLock reporting(reporting_);
  FollowScopes();
  if (fresh || deps_.env.clock.Monotonic() >= here_expires_) {
    for (const PartitionId partition : deps_.repositories.ListUnclosed()) {
      uncounted_.Review(partition);  // The scanner reports pushes only once the replica has closed.
    }
    uncounted_.Drain();
    here_expires_ = deps_.env.clock.Monotonic() + deps_.period / 2;
  }
  const MutexLock lock(mutex_);
  Changes report{.cursor = {run_, here_changes_.newest()}};
  const auto changed = cursor.run == run_ ? here_changes_.ListAfter(cursor.position) : std::nullopt;
  if (!changed) {
    report.counts = here_;
    return report;
  }
  for (const PartitionId partition : *changed) {
    if (const auto found = here_.find(partition); found != here_.end()) {
      report.counts.insert(*found);
    }
  }
  return report;
}

Delay Quotas::FindUncounted(const ScannedReplica& replica) const {
  const MutexLock lock(mutex_);
  const auto known = here_.find(replica.partition);
  return DueIf(!FindCoveringScopes(scopes_, replica.name).empty() &&
               (known == here_.end() || !replica.snapshot ||
                known->second.first != replica.snapshot->lsn()));
}

Status Quotas::CountHere(PartitionId partition) {
  const StoredRepository stored = QUORATE_TRY(deps_.repositories.ReadStored(partition));
  const Count count(stored.snapshot.lsn(), QUORATE_TRY(Measure(stored)));
  const MutexLock lock(mutex_);
  if (!deps_.catalog.IsDeleted(partition)) {
    here_[partition] = count;
    here_changes_.Add(partition);
  }
  return Ok();
}

// A repository has no counter until its first push or repack under a quota.
Result<std::uint64_t> Quotas::Measure(const StoredRepository& stored) const {
  if (const std::optional<std::uint64_t> counted = QUORATE_TRY(txn::ReadUsage(stored.snapshot))) {
    return *counted;
  }
  if (const std::shared_ptr<Partition> open = deps_.registry.Find(stored.partition)) {
    if (const Result<std::uint64_t> used = open->transactions().UsedBytes()) {
      return *used;
    }
  }
  // The replica is closed, closing or fenced. Its packs may still have dropped objects.
  const std::string packs =
      deps_.data.partition(deps_.records.StoredAs(stored.partition)) + "/objects/pack/";
  std::uint64_t bytes = QUORATE_TRY(txn::SumLfsBytes(stored.snapshot));
  if (deps_.env.files.Exists(packs)) {
    for (const std::string& name : QUORATE_TRY(deps_.env.files.List(packs))) {
      bytes += name.ends_with(".pack") ? QUORATE_TRY(deps_.env.files.FileSize(packs + name)) : 0;
    }
  }
  return bytes;
}

void Quotas::Register(RpcServer& rpc) {
  const auto answer = [this](const proto::UsageRequest& request, NodeId) {
    const Changes changes =
        ReportHere(request.fresh(), {.run = request.run(), .position = request.position()});
    proto::UsageReport report;
    report.set_run(changes.cursor.run);
    report.set_position(changes.cursor.position);
    for (const auto& [partition, count] : changes.counts) {
      proto::UsageReport::Replica& replica = *report.add_replicas();
      replica.set_partition(partition.value);
      replica.set_applied(count.first.value);
      replica.set_bytes(count.second);
    }
    return report.SerializeAsString();
  };
  rpc.HandleProto<proto::UsageRequest>(internal::kReportUsage, Pool::kRemote, answer);
}

}  // namespace quorate::cluster
