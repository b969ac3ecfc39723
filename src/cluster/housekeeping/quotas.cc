#include "cluster/housekeeping/quotas.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/byte_size.h"
#include "cluster/repositories/repositories.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/rpc_server.h"
#include "cluster/rpc/wait_for_call.h"
#include "proto/cluster.pb.h"
#include "txn/blocking.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kUsageReportTimeout(5);

}  // namespace

// The access table learns of a rename before the catalog.
std::vector<txn::ByteLimit> Quotas::LimitsOf(PartitionId partition) const {
  const std::optional<std::string> name =
      deps_.access.has_quotas() ? deps_.catalog.FindName(partition) : std::nullopt;
  return name ? ToLimits(deps_.access.QuotasOf(deps_.access.PresentName(*name)), partition)
              : std::vector<txn::ByteLimit>();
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
}

Quotas::UsageByScope Quotas::Survey(bool fresh) {
  Report counts = AskAllNodes(fresh);
  const MutexLock summing(summing_);
  std::map<PartitionId, Counted> counted;
  UsageByScope sums;
  for (const auto& [name, record] : deps_.catalog.List()) {
    const auto quotas = deps_.access.QuotasOf(name);
    // A fork that is about to be refused must not stop the pushes of its scope.
    if (quotas.empty() || record.state == CatalogRecord::State::kDeleting ||
        record.is_unfinished_fork()) {
      continue;
    }
    Counted& one = counted[record.partition];
    one.count = counts[record.partition];
    {  // The replicas that were ahead may be down now.
      const MutexLock lock(mutex_);
      const auto before = counted_.find(record.partition);
      if (before != counted_.end() && before->second.count.first > one.count.first) {
        one.count = before->second.count;
      }
    }
    const auto [lsn, bytes] = one.count;
    for (const auto& [scope, quota] : quotas) {
      one.scopes.insert(scope);
      ScopeUsage& sum = sums[scope];
      sum.bytes += bytes;
      sum.repositories += 1;
      sum.unknown += lsn == Lsn{} ? 1 : 0;
      if (bytes > sum.largest_bytes) {
        sum.largest = name;
        sum.largest_bytes = bytes;
      }
    }
  }
  const MutexLock lock(mutex_);
  counted_.swap(counted);
  sums_ = sums;
  return sums;
}

// The replica that has applied most decides.
Quotas::Report Quotas::AskAllNodes(bool fresh) {
  internal::Answers answers;
  if (deps_.links != nullptr && deps_.access.has_quotas()) {
    std::vector<NodeId> nodes;
    for (const peer::PeerState& peer : deps_.links->Peers()) {
      if (deps_.links->Reaches(peer.node)) {
        nodes.push_back(peer.node);
      }
    }
    proto::UsageRequest request;
    request.set_fresh(fresh);
    answers = internal::CallAll(*deps_.links, nodes, internal::kReportUsage,
                                request.SerializeAsString(), kUsageReportTimeout);
  }
  Report counts = ReportHere(fresh);
  for (auto& [node, answer] : answers) {
    const Result<std::string> bytes = answer.get();
    if (proto::UsageReport report; bytes && report.ParseFromString(*bytes)) {
      for (const proto::UsageReport::Replica& replica : report.replicas()) {
        Count& count = counts[PartitionId{replica.partition()}];
        count = std::max(count, Count(Lsn{replica.applied()}, replica.bytes()));
      }
    }
  }
  return counts;
}

// The periodic surveys of all nodes share one reading.
Quotas::Report Quotas::ReportHere(bool fresh) {
  const MutexLock lock(reporting_);
  if (fresh || deps_.env.clock.Monotonic() >= here_expires_) {
    Report here;
    for (const auto& [name, record] : deps_.catalog.List()) {
      if (deps_.access.QuotasOf(name).empty() || !deps_.repositories.HasReplica(record.partition)) {
        continue;
      }
      if (const Result<Count> count = CountHere(record.partition)) {
        here.emplace(record.partition, *count);
      }
    }
    here_ = std::move(here);
    here_expires_ = deps_.env.clock.Monotonic() + deps_.period / 2;
  }
  return here_;
}

// A repository has no counter until its first push or repack under a quota.
Result<Quotas::Count> Quotas::CountHere(PartitionId partition) {
  const StoredRepository stored = QUORATE_TRY(deps_.repositories.ReadStored(partition));
  const Lsn lsn = stored.snapshot.lsn();
  if (const auto known = here_.find(partition);
      known != here_.end() && known->second.first == lsn) {
    return known->second;
  }
  if (const std::optional<std::uint64_t> counted = QUORATE_TRY(txn::ReadUsage(stored.snapshot))) {
    return Count(lsn, *counted);
  }
  const std::shared_ptr<Repository> open = deps_.repositories.FindOpen(stored.name);
  const bool is_open = open != nullptr && open->partition() == partition;
  return Count(lsn,
               QUORATE_TRY(is_open ? open->transactions().UsedBytes() : MeasureClosed(stored)));
}

// Includes dropped objects that are still in a pack.
Result<std::uint64_t> Quotas::MeasureClosed(const StoredRepository& stored) const {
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
    proto::UsageReport report;
    for (const auto& [partition, count] : ReportHere(request.fresh())) {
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
