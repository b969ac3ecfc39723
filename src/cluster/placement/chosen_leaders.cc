#include "cluster/placement/chosen_leaders.h"

#include <string>

#include "cluster/rpc/proto_calls.h"
#include "proto/cluster.pb.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::hours kChoiceLasts(24);
constexpr std::chrono::seconds kChoiceTimeout(10);

}  // namespace

ChosenLeaders::Hold::Hold(ChosenLeaders& leaders, PartitionId partition)
    : leaders_(leaders), partition_(partition) {
  const MutexLock lock(leaders_.mutex_);
  leaders_.held_.insert(partition_);
}

ChosenLeaders::Hold::~Hold() {
  const MutexLock lock(leaders_.mutex_);
  leaders_.held_.erase(leaders_.held_.find(partition_));
}

void ChosenLeaders::Choose(PartitionId partition, NodeId node) {
  Note(partition, node);
  proto::ChosenLeader choice;
  choice.set_partition(partition.value);
  choice.set_node(node.value);
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    deps_.links.Call(peer.node, peer::Channel::kControl, std::string(internal::kChooseLeader),
                     choice.SerializeAsString(), kChoiceTimeout, [](const Result<std::string>&) {});
  }
}

void ChosenLeaders::Note(PartitionId partition, NodeId node) {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  const Fitness fitness = deps_.health.Here().fitness();
  const MutexLock lock(mutex_);
  std::erase_if(choices_, [now](const auto& one) { return one.second.until <= now; });
  choices_.insert_or_assign(partition, Choice{node, fitness, now + kChoiceLasts});
}

const ChosenLeaders::Choice* ChosenLeaders::Find(PartitionId partition, NodeId node) const {
  const auto found = choices_.find(partition);
  const bool holds = found != choices_.end() && found->second.node == node &&
                     found->second.until > deps_.clock.Monotonic();
  return holds ? &found->second : nullptr;
}

bool ChosenLeaders::IsChosen(PartitionId partition, NodeId node) const {
  const MutexLock lock(mutex_);
  return Find(partition, node) != nullptr || (node == deps_.self && held_.contains(partition));
}

bool ChosenLeaders::StaysHere(PartitionId partition, Fitness fitness) const {
  const MutexLock lock(mutex_);
  const Choice* const choice = Find(partition, deps_.self);
  return held_.contains(partition) || (choice != nullptr && fitness <= choice->accepted);
}

void ChosenLeaders::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::ChosenLeader>(
      internal::kChooseLeader, Pool::kNone, [this](const auto& choice, NodeId) {
        Note(PartitionId{choice.partition()}, NodeId{choice.node()});
        return std::string();
      });
}

}  // namespace quorate::cluster
