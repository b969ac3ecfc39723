// What a node says of itself, its repositories and its cluster.
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/cluster_admin.h"
#include "cluster/common/replica_ids.h"
#include "cluster/internal/node_impl.h"
#include "cluster/recovery/recovery_result.h"
#include "cluster/repositories/open_repository.h"
#include "cluster/rpc/calls.h"
#include "consensus/conf_state.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

// With the meta partition.
std::vector<PartitionId> ListPartitionIds(
    const Catalog& catalog, PartitionId after = {},
    std::size_t count = std::numeric_limits<std::size_t>::max()) {
  if (after >= kMetaPartition) {
    return catalog.ListPartitionsAfter(after, count);
  }
  std::vector<PartitionId> ids = catalog.ListPartitionsAfter(after, count - 1);
  ids.insert(ids.begin(), kMetaPartition);
  return ids;
}

bool Reaches(NodeId self, OtherNodes* others, NodeId node) {
  return node == self || (others != nullptr && others->links()->IsAlive(node));
}

void CheckShortages(const Housekeeping& housekeeping, const Repositories& repositories,
                    Conditions& conditions) {
  int left = 3;
  for (const auto& [partition, reason] : housekeeping.ListShortages()) {
    if (left > 0 && repositories.HasReplica(partition)) {
      --left;
      // `space_not_freed`: A node with a full disk lacks the space to repack or prune a repository.
      conditions.push_back(
          {"space_not_freed", Severity::kWarning,
           fmt::format("cannot free the space of partition {}: {}", partition.value, reason),
           "Free other space on the disk, or enlarge it."});
    }
  }
}

}  // namespace

PartitionDescription Node::Impl::DescribeOpen(const Partition& partition) const {
  const txn::TransactionManager::Members members = partition.transactions().members();
  const auto status = partition.transactions().status();
  PartitionDescription description{.id = partition.id(),
                                   .leader = NodeOf(members.leader),
                                   .voters = NodesOf(members.voters),
                                   .learners = NodesOf(members.learners),
                                   .applied = status.applied,
                                   .fenced = status.fenced};
  // The stored members do not wait for the group's strand.
  const Result<log::Member> stored = stores_->logs->FindMember(records_->StoredAs(partition.id()));
  if (const auto conf =
          stored ? consensus::ConfState::Decode(stored->conf_state) : stored.error()) {
    ShowStalledChange(*conf, std::bind_front(Reaches, id(), others_.get()), description);
  }
  return description;
}

Result<PartitionDescription> Node::Impl::DescribeClosed(PartitionId partition) const {
  const StorageId storage_id = records_->StoredAs(partition);
  const log::Member stored = QUORATE_TRY(stores_->logs->FindMember(storage_id));
  const auto conf = QUORATE_TRY(consensus::ConfState::Decode(stored.conf_state));
  const ReplicaId own = stored.identity.replica;
  const txn::Snapshot snapshot = QUORATE_TRY(txn::Snapshot::Take(storage_id, *stores_->store));
  // A group without open replicas sleeps, and has no leader. The one that led last shows where it was.
  const bool alone = conf.voters == std::vector<ReplicaId>{own};
  const NodeId last = NodeOf(registry_.LastLeader(partition));
  const NodeId first = conf.voters.empty() ? NodeId() : NodeOf(conf.voters.front());
  PartitionDescription description{.id = partition,
                                   .leader = alone ? id() : (last.value != 0 ? last : first),
                                   .voters = NodesOf(conf.voters),
                                   .learners = NodesOf(conf.learners),
                                   .applied = snapshot.lsn()};
  ShowStalledChange(conf, std::bind_front(Reaches, id(), others_.get()), description);
  return description;
}

std::vector<PartitionDescription> Node::Impl::DescribeEach(
    const std::vector<PartitionId>& ids) const {
  std::map<PartitionId, std::shared_ptr<Partition>> open;
  for (std::shared_ptr<Partition>& partition : repositories_->OpenPartitions()) {
    open.emplace(partition->id(), partition);
  }
  std::vector<PartitionDescription> all;
  for (const PartitionId id : ids) {
    if (id == kMetaPartition) {
      all.push_back(DescribeOpen(*meta_));
    }
    const auto named = catalog_->FindNamed(id);
    if (!named) {
      continue;
    }
    const auto& [name, record] = *named;
    if (record.state != CatalogRecord::State::kReady && !record.is_created_by_group() &&
        !open.contains(record.partition)) {
      continue;
    }
    if (const auto found = open.find(record.partition); found != open.end()) {
      all.push_back(DescribeOpen(*found->second));
    } else {
      Result<PartitionDescription> closed = DescribeClosed(record.partition);
      if (!closed && closed.error().code() == Code::kNotFound &&
          !catalog_->Find(record.partition)) {
        continue;  // Deleted while we looked.
      }
      const bool readable = closed.has_value();
      const bool elsewhere =
          !readable && closed.error().code() == Code::kNotFound && meta_->has_others();
      all.push_back(readable ? *std::move(closed) : PartitionDescription{.id = record.partition});
      all.back().fenced = (!readable && !elsewhere) || repositories_->IsFenced(record.partition);
    }
    all.back().repositories = {name};
  }
  return all;
}

Result<std::vector<PartitionDescription>> ClusterAdmin::DescribePartitions() const {
  return impl_->DescribeEach(ListPartitionIds(*impl_->catalog_));
}

NodeReport Node::Impl::Report() const {
  constexpr std::uint64_t kNoLimit = std::uint64_t{1} << 62;
  NodeReport report{.groups = DescribeLedGroups(registry_),
                    .copies = {},
                    .fenced = {},
                    .spare_bytes = guard_.Check() ? guard_.Spare() : 0,
                    .joins = !options_.join.empty()};
  if (report.spare_bytes > kNoLimit) {
    report.spare_bytes.reset();
  }
  if (const env::FreeSpace fullest = guard_.FindFullest(); fullest.bytes <= kNoLimit) {
    report.disk = DiskDescription{.used_bytes = fullest.used_bytes, .free_bytes = fullest.bytes};
  }
  if (others_ != nullptr) {
    report.copies = others_->services().provisioner().Transfers();
    report.faults = others_->services().Faults();
    report.findings = others_->services().Findings();
  } else {
    report.faults.events = events_.List();
    scrubber_->Describe(report.findings.emplace());
  }
  report.archive = archive_.Describe();
  report.process = options_.describe_process();
  CheckClock(env_.wall, report.process->conditions);
  CheckRecovery(ReportRecovery(*records_, *data_, *catalog_), id(), report.process->conditions);
  if (report.spare_bytes == 0U) {
    CheckShortages(*housekeeping_, *repositories_, report.process->conditions);
  }
  for (const std::shared_ptr<Partition>& open : registry_.List()) {
    if (open->transactions().status().fenced) {
      report.fenced.push_back(open->id());
    }
  }
  for (const PartitionId id : repositories_->ListDamaged()) {
    if (repositories_->IsFenced(id) && catalog_->FindName(id)) {  // It could not be opened.
      report.fenced.push_back(id);
    }
  }
  return report;
}

std::vector<GroupReport> Node::Impl::ReportGroups(const std::vector<PartitionId>& asked_for) const {
  std::vector<GroupReport> groups;
  for (const PartitionId id : asked_for) {
    const std::shared_ptr<Partition> open = registry_.Find(id);
    const Result<PartitionDescription> known =
        open != nullptr ? DescribeOpen(*open) : DescribeClosed(id);
    if (known) {
      groups.push_back({.partition = id,
                        .leader = known->leader,
                        .voters = known->voters,
                        .learners = known->learners,
                        .behind = {},
                        .applied = known->applied});
    }
  }
  return groups;
}

void Node::Impl::RegisterStatusCalls(RpcServer& rpc) const {
  rpc.HandleFields<internal::DescribeRequest>(
      internal::kDescribeGroups, Pool::kWatch,
      [this](const auto& asked, NodeId) { return EncodeFields(ReportGroups(asked)); });
  // The census may wait for a hung disk, and must not take the threads that answer meanwhile.
  rpc.HandleLimited({internal::kListIrregularGroups}, "remote/census", /*running_max=*/1,
                    [this](const Call& call) -> Result<std::string> {
                      proto::IrregularGroups asked;
                      return asked.ParseFromString(call.request)
                                 ? AnswerIrregularGroups(Lsn{asked.catalog()})
                                 : MalformedCall(call.method);
                    });
}

std::vector<NodeId> Node::Impl::ListLivePeers() const {
  std::vector<NodeId> peers;
  if (others_ != nullptr) {
    for (const peer::PeerState& peer : others_->links()->Peers()) {
      if (peer.alive) {
        peers.push_back(peer.node);
      }
    }
  }
  return peers;
}

NodeReports Node::Impl::GatherReports(const std::vector<NodeId>& peers) const {
  NodeReports reports =
      others_ == nullptr ? NodeReports() : AskForReports(*others_->links(), peers);
  reports.emplace(id(), Report());
  return reports;
}

ClusterDescription Node::Impl::BeginDescription() const {
  ClusterDescription cluster;
  cluster.id = records_->identity()->cluster;
  if (others_ != nullptr) {
    cluster.nodes = others_->services().ListNodes();
    cluster.replicas = others_->replicas();
    cluster.transfers = others_->services().provisioner().Transfers();
  }
  if (cluster.nodes.empty()) {
    cluster.nodes.push_back({.id = id(), .http_address = {}, .peer_address = {}, .alive = true});
    if (others_ != nullptr && others_->services().health().Here().hung_disk) {
      others_->services().AddHealth(cluster.nodes.back());
    }
  }
  cluster.is_removed = FindNode(cluster, id()) == nullptr;
  return cluster;
}

Status Node::Impl::FinishDescription(NodeReports& reports, ClusterDescription& cluster) const {
  std::vector<PartitionId> not_here;
  for (const PartitionDescription& partition : cluster.partitions) {
    if (partition.voters.empty() && !partition.sleeps) {
      not_here.push_back(partition.id);
    }
  }
  if (others_ != nullptr) {
    AskForGroups(*others_->links(), id(), not_here, reports);
  }
  // A group that no node has yet has no fault.
  std::erase_if(cluster.partitions, [&](const PartitionDescription& partition) {
    const auto has_it = [&partition](const auto& one) {
      return std::ranges::count(one.second.groups, partition.id, &GroupReport::partition) > 0;
    };
    const auto record = partition.voters.empty() ? catalog_->Find(partition.id) : std::nullopt;
    return record && record->is_created_by_group() && std::ranges::none_of(reports, has_it);
  });
  AddReports(reports, cluster);
  // Until another node has its place, a group still counts the vote of a node that was removed.
  const auto is_removed = [&cluster](NodeId node) {
    return !std::ranges::contains(cluster.nodes, node, &NodeDescription::id);
  };
  const ManualMoves::Moves orders =
      others_ == nullptr ? ManualMoves::Moves() : others_->services().orders().List();
  for (PartitionDescription& partition : cluster.partitions) {
    if (const auto order = orders.find(partition.id);
        order != orders.end() && order->second != kEndedMove) {
      partition.move = MoveDescription{.from = order->second.from, .to = order->second.to};
    }
    std::erase_if(partition.voters, is_removed);
    std::erase_if(partition.learners, is_removed);
    std::erase_if(partition.replicas,
                  [&](const auto& replica) { return is_removed(replica.node); });
  }
  cluster.version = version_.in_use();
  if (!cluster.is_removed) {
    cluster.finalization = QUORATE_TRY(finalizer_->Describe());
  }
  return Ok();
}

Result<ClusterDescription> Node::Impl::DescribeClusterWith(
    const std::vector<PartitionId>& ids) const {
  ClusterDescription cluster = BeginDescription();
  cluster.partitions = DescribeEach(ids);
  NodeReports reports = GatherReports(ListLivePeers());
  QUORATE_TRY(FinishDescription(reports, cluster));
  return cluster;
}

Result<ClusterDescription> Node::Impl::DescribeCluster() const {
  return DescribeClusterWith(ListPartitionIds(*catalog_));
}

Result<PartitionPage> ClusterAdmin::DescribePartitionsAfter(PartitionId after,
                                                            std::size_t count) const {
  const std::vector<PartitionId> ids = ListPartitionIds(*impl_->catalog_, after, count);
  ClusterDescription cluster = QUORATE_TRY(impl_->DescribeClusterWith(ids));
  return PartitionPage{.partitions = std::move(cluster.partitions),
                       .next = ids.size() == count ? std::optional(ids.back()) : std::nullopt};
}

}  // namespace quorate::cluster
