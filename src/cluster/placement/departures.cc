#include "cluster/placement/departures.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "cluster/common/may_have_replica.h"
#include "cluster/common/replica_ids.h"
#include "cluster/partition/partition.h"
#include "cluster/placement/replica_release.h"
#include "cluster/rpc/calls.h"
#include "cluster/rpc/wait_for_call.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kCountTimeout(10);
constexpr std::chrono::seconds kRestartTakes(10);

bool IsMember(const Partition& partition) {
  return partition.transactions().members().Contains(partition.replica());
}

bool MayHaveLfsFiles(const Partition& partition) {
  const Result<txn::Snapshot> state = partition.transactions().LocalSnapshot();
  const Result<bool> has_had = state ? state->HasHadLfsFiles() : state.error();
  return !has_had || *has_had;
}

std::vector<NodeId> ListLeaving(const NodesForReplicas& nodes) {
  std::vector<NodeId> leaving = nodes.leaving;
  for (const ReadReplica& reader : nodes.read_replicas) {
    if (reader.state == ReadReplica::State::kLeaves) {
      leaving.push_back(reader.node);
    }
  }
  return leaving;
}

}  // namespace

void Departures::Poll() {
  OwesNotice();  // Starts or resets its time.
  FinishLeaving(deps_.roles.Sort(NodeRoles::Silent::kLeftOut));
  TakeBack();
}

bool Departures::IsEmptied(NodeId node) const {
  const MutexLock lock(mutex_);
  return emptied_.contains(node);
}

// Without the catalog this node serves nothing, so it keeps that until it has been unready for long enough.
bool Departures::OwesNotice() {
  const NodeRecord::State state = deps_.nodes.List()[deps_.roles.self()].state;
  const bool leaves = state == NodeRecord::State::kLeaving || state == NodeRecord::State::kRemoved;
  const std::chrono::nanoseconds now = deps_.env.clock.Monotonic();
  const MutexLock lock(mutex_);
  leaves_since_ = leaves ? std::optional(leaves_since_.value_or(now)) : std::nullopt;
  return now - leaves_since_.value_or(now) < deps_.leave_notice();
}

// Nodes that were replaced while they were away, and run again.
void Departures::TakeBack() {
  if (!deps_.meta.status().leading) {
    return;
  }
  for (const auto& [node, record] : deps_.nodes.List()) {
    if (record.state == NodeRecord::State::kReplaced && deps_.roles.IsAlive(node)) {
      static_cast<void>(deps_.nodes.SetState(node, NodeRecord::State::kMember));
    }
  }
}

// True also if this node cannot tell.
bool Departures::HasMemberOfMeta(NodeId node) const {
  const std::shared_ptr<Partition> meta = deps_.registry.Find(kMetaPartition);
  const Partition::Group group = meta == nullptr ? Partition::Group() : meta->DescribeGroup();
  return !group.leading || !group.settled ||
         std::ranges::count(group.members.voters, node, NodeOf) > 0 ||
         std::ranges::count(group.members.learners, node, NodeOf) > 0;
}

void Departures::FinishLeaving(const NodesForReplicas& nodes) {
  if (!deps_.meta.status().leading) {
    return;
  }
  // One that ended before it had handed everything over is removed like one that cannot be reached.
  const NodeTable::Nodes known = deps_.nodes.List();
  for (const peer::PeerState& peer : deps_.links.Peers()) {
    const auto node = known.find(peer.node);
    if (node != known.end() && node->second.state == NodeRecord::State::kLeaving &&
        !deps_.roles.IsAlive(peer.node) &&
        peer.silent_for > (deps_.roles.HasEnded(peer.node) ? kRestartTakes : kSilentUseMax)) {
      if (const Status removed = deps_.commands.RemoveNode(peer.node); !removed) {
        deps_.env.logger.Warn("node not removed yet",
                              {{"node", peer.node.value}, {"reason", removed.error().message()}});
      }
    }
  }
  std::set<NodeId> emptied;
  for (const NodeId node : ListLeaving(nodes)) {
    if (!IsEmpty(node)) {
      continue;
    }
    emptied.insert(node);
    // The leader writes nothing to a removed member, which may therefore never get the entry of its removal.
    if (!HasMemberOfMeta(node) &&
        internal::WaitForCall(deps_.links, node, internal::kRemoved, "", kCountTimeout)) {
      const Status removed = deps_.nodes.SetState(node, NodeRecord::State::kRemoved);
      deps_.env.logger.Info("node removed", {{"node", node.value}, {"noted", removed.has_value()}});
    }
  }
  const MutexLock lock(mutex_);
  emptied_ = std::move(emptied);
}

// Whether the node has no replica of a repository.
bool Departures::IsEmpty(NodeId node) {
  if (node == deps_.roles.self()) {
    return CountReplicas(/*with_meta=*/OwesNotice()) == 0;
  }
  const Result<std::string> replicas =
      internal::WaitForCall(deps_.links, node, internal::kCountReplicas,
                            std::string(internal::kOfRepositories), kCountTimeout);
  if (!replicas || *replicas == "0" || HasMemberOfMeta(node)) {
    return replicas && *replicas == "0";
  }
  // Without the catalog it may count replicas of deleted repositories.
  return std::ranges::none_of(deps_.survey.Ask(), [&](const auto& group) {
    return group.second.HasMember(node) && deps_.catalog.FindName(group.first);
  });
}

Departures::Remains Departures::ListRemains() const {
  Remains remains;
  for (const auto& [name, record] : deps_.catalog.List()) {
    const auto partition = deps_.registry.Find(record.partition);
    if (partition != nullptr
            ? IsMember(*partition) || MayHaveLfsFiles(*partition)
            : MayHaveReplica(*deps_.stores.logs, deps_.records.StoredAs(record.partition))) {
      remains.replicas.push_back(record.partition);
    }
  }
  // A replica that has moved counts until it has handed its LFS files over.
  for (const StorageId storage_id : deps_.records.SetAside()) {
    if (deps_.records.StoredAs(PartitionOf(storage_id)) == storage_id) {
      remains.lfs_folders.push_back(storage_id);
    }
  }
  return remains;
}

std::size_t Departures::CountReplicas(bool with_meta) const {
  const Remains remains = ListRemains();
  const auto meta = deps_.registry.Find(kMetaPartition);
  return remains.replicas.size() + remains.lfs_folders.size() +
         (with_meta && meta != nullptr && IsMember(*meta) ? 1 : 0);
}

void Departures::Register(RpcServer& rpc) {
  rpc.Handle({internal::kCountReplicas}, Pool::kRemote, [this](const Call& call) {
    return std::to_string(
        CountReplicas(/*with_meta=*/OwesNotice() || call.request != internal::kOfRepositories));
  });
}

}  // namespace quorate::cluster
