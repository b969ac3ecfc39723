#include "cluster/cluster_admin.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/bytes.h"
#include "cluster/cluster_status.h"
#include "cluster/common/replica_ids.h"
#include "cluster/internal/node_impl.h"
#include "cluster/partition/partition_calls.h"
#include "cluster/recovery/recovery_result.h"
#include "cluster/repositories/open_now.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "cluster/rpc/wait_until_current.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kWakeForTransferTimeout(5);

Status CheckReplicaCount(std::size_t replicas) {
  if (replicas != kDefaultReplicas && replicas != kReplicasMax) {
    return Error(Code::kInvalidArgument, fmt::format("the number of replicas must be {} or {}",
                                                     kDefaultReplicas, kReplicasMax));
  }
  return Ok();
}

}  // namespace

Status Node::Impl::TransferLeadership(PartitionId id, NodeId to) {
  // A sleeping group has no leader that could hand over.
  if (others_ != nullptr && meta_->has_others() && registry_.Find(id) == nullptr &&
      repositories_->HasReplica(id)) {
    if (const auto woken = internal::OpenNow(*repositories_, id)) {
      QUORATE_TRY(internal::WaitUntilCurrent((*woken)->transactions(), kWakeForTransferTimeout));
    }
  }
  const std::shared_ptr<Partition> partition = registry_.Find(id);
  if (partition == nullptr && others_ != nullptr) {
    return TransferElsewhere(id, to);
  }
  if (partition == nullptr || others_ == nullptr) {
    return Error(Code::kNotFound, fmt::format("partition {} is not open here", id.value));
  }
  const txn::TransactionManager::Members members = partition->transactions().members();
  const auto target = std::ranges::find(members.voters, to, NodeOf);
  if (target == members.voters.end()) {
    return Error(Code::kInvalidArgument,
                 fmt::format("node {} has no voting replica of partition {}", to.value, id.value));
  }
  if (members.leader == *target) {
    return Ok();
  }
  return members.leader == partition->replica()
             ? partition->TransferLeadership(*target)
             : AskToTransferLeadership(*others_->links(), id, members.leader, *target);
}

// This node has no replica of it.
Status Node::Impl::TransferElsewhere(PartitionId id, NodeId to) {
  const ClusterDescription cluster = QUORATE_TRY(DescribeClusterWith({kMetaPartition, id}));
  const auto partition = std::ranges::find(cluster.partitions, id, &PartitionDescription::id);
  if (partition == cluster.partitions.end()) {
    return Error(Code::kNotFound, fmt::format("there is no partition {}", id.value));
  }
  if (partition->leader == NodeId{}) {
    return Error(Code::kNotFound, fmt::format("partition {} has no leader now", id.value));
  }
  if (std::ranges::count(partition->voters, to) == 0) {
    return Error(Code::kInvalidArgument,
                 fmt::format("node {} has no voting replica of partition {}", to.value, id.value));
  }
  return partition->leader == to
             ? Ok()
             : AskToTransferLeadership(*others_->links(), id, FirstReplicaId(partition->leader),
                                       FirstReplicaId(to));
}

Result<ClusterServices*> ClusterAdmin::FindServices() const {
  if (impl_->others() == nullptr) {
    return Error(Code::kInvalidArgument, "this node stands alone");
  }
  return &impl_->others()->services();
}

std::vector<NodeId> ClusterAdmin::ListOthers() const {
  std::vector<NodeId> nodes;
  for (const NodeDescription& node : impl_->membership_->DescribeNodes()) {
    if (node.id != impl_->id()) {
      nodes.push_back(node.id);
    }
  }
  return nodes;
}

Status ClusterAdmin::TransferLeadership(PartitionId partition, NodeId to) {
  QUORATE_TRY(impl_->TransferLeadership(partition, to));
  impl_->others()->services().chosen_leaders().Choose(partition, to);
  return Ok();
}

Status ClusterAdmin::RemoveNode(NodeId node) {
  return QUORATE_TRY(FindServices())->commands().RemoveNode(node);
}

Status ClusterAdmin::KeepNode(NodeId node) {
  return QUORATE_TRY(FindServices())->commands().KeepNode(node);
}

Status ClusterAdmin::DrainNode(NodeId node) {
  return QUORATE_TRY(FindServices())->commands().Drain(node);
}

Status ClusterAdmin::EndDrain(NodeId node) {
  return QUORATE_TRY(FindServices())->commands().EndDrain(node);
}

Status ClusterAdmin::ReplaceNode(NodeId node) {
  return QUORATE_TRY(FindServices())->commands().Replace(node);
}

Status ClusterAdmin::MoveReplica(PartitionId partition, NodeId from, NodeId to) {
  return QUORATE_TRY(FindServices())->commands().OrderMove(partition, {.from = from, .to = to});
}

Status ClusterAdmin::SetReplicas(std::size_t replicas) {
  QUORATE_TRY(CheckReplicaCount(replicas));
  ClusterServices& services = *QUORATE_TRY(FindServices());
  QUORATE_TRY(services.commands().SetReplicas(replicas));
  services.notices().ShareCatalog();  // The next repository may be created through any node.
  return Ok();
}

Result<std::size_t> ClusterAdmin::DiscardKept(NodeId node) {
  ClusterServices& services = *QUORATE_TRY(FindServices());
  if (node != impl_->id() &&
      std::ranges::count(services.ListNodes(), node, &NodeDescription::id) == 0) {
    return Error(Code::kNotFound, fmt::format("there is no node {}", node.value));
  }
  return services.set_aside().Discard(node);
}

Result<NodeLoad> ClusterAdmin::DescribeLoad(NodeId node) const {
  ClusterServices& services = *QUORATE_TRY(FindServices());
  NodeLoad load = QUORATE_TRY(services.commands().DescribeLoad(node));
  load.waits_for = services.removal_waits().List(node);
  return load;
}

Result<RoomForecast> ClusterAdmin::ForecastRoom(NodeId without, std::size_t replicas) const {
  QUORATE_TRY(replicas == 0 ? Ok() : CheckReplicaCount(replicas));
  return QUORATE_TRY(FindServices())->commands().ForecastRoom(without, replicas);
}

Result<std::vector<std::string>> ClusterAdmin::AskForRecovery() {
  return impl_->recovery_->Ask();
}

Result<std::string> ClusterAdmin::BeginRecovery(std::vector<NodeId> survivors,
                                                const std::vector<HistoryChoice>& choices) {
  return impl_->recovery_->Begin(std::move(survivors), choices);
}

std::map<NodeId, Result<RecoveryReport>> ClusterAdmin::DescribeRecovery() const {
  constexpr std::chrono::seconds kTimeout(3);
  std::map<NodeId, Result<RecoveryReport>> reports;
  reports.emplace(impl_->id(), ReportRecovery(*impl_->records_, *impl_->data_, *impl_->catalog_));
  if (impl_->others() == nullptr) {
    return reports;
  }
  for (auto& [node, answer] : internal::CallAll(*impl_->links(), ListOthers(),
                                                internal::kDescribeRecovery, "", kTimeout)) {
    const Result<std::string> bytes = answer.get();
    if (auto report = bytes ? DecodeFields<RecoveryReport>(*bytes) : std::nullopt) {
      reports.emplace(node, *std::move(report));
    } else {
      reports.emplace(node,
                      bytes ? Error(Code::kInternal, "its report cannot be read") : bytes.error());
    }
  }
  return reports;
}

Result<FinalizeReport> ClusterAdmin::Finalize() {
  ClusterVersion& version = impl_->version_;
  const std::uint32_t before = version.in_use();
  QUORATE_TRY(version.Adopt(version.own()));
  if (OtherNodes* const others = impl_->others()) {
    others->services()
        .notices()
        .ShareCatalog();  // A node that misses it learns the version from the log.
  }
  return FinalizeReport{.before = before, .version = version.own()};
}

void ClusterAdmin::DescribeProcess(NodeId node,
                                   Callback<std::optional<ProcessDescription>> done) const {
  constexpr std::chrono::seconds kTimeout(3);
  peer::Links* const links = impl_->links();
  if (links == nullptr) {
    std::move(done)(std::nullopt);
    return;
  }
  links->Call(node, peer::Channel::kCalls, std::string(internal::kDescribeProcess), "", kTimeout,
              [done = std::move(done)](const Result<std::string>& answer) mutable {
                std::move(done)(DecodeProcess(answer));
              });
}

void ClusterAdmin::SetProbe(ProbeTopic topic,
                            std::function<std::string(const std::string& salt)> probe) {
  impl_->probe_.Set(topic, std::move(probe));
}

std::map<NodeId, Result<std::string>> ClusterAdmin::ProbeAll(ProbeTopic topic) const {
  std::string salt;
  AppendBigEndian64(salt, impl_->env_.random.Next());
  AppendBigEndian64(salt, impl_->env_.random.Next());
  std::vector<NodeId> nodes = ListOthers();
  nodes.push_back(impl_->id());
  return Probe(topic, nodes, salt);
}

std::map<NodeId, Result<std::string>> ClusterAdmin::Probe(ProbeTopic topic,
                                                          const std::vector<NodeId>& nodes,
                                                          const std::string& question) const {
  return impl_->probe_.AskAll(topic, impl_->id(), nodes, impl_->links(), question);
}

Result<ClusterDescription> ClusterAdmin::DescribeCluster() const {
  return impl_->DescribeCluster();
}

}  // namespace quorate::cluster
