#include "cluster/replication/replica_shrinker.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/common/replica_ids.h"
#include "cluster/disk/replica_size.h"
#include "cluster/partition/partition.h"
#include "cluster/rpc/proto_calls.h"
#include "cluster/rpc/wait_for_call.h"
#include "proto/cluster.pb.h"
#include "txn/usage.h"

namespace quorate::cluster {
namespace {

constexpr std::chrono::seconds kMeasureTimeout(5);
constexpr std::chrono::seconds kShrinkPollMax(1);
constexpr std::size_t kMeasuredPerPollMax = 100;
constexpr std::uint64_t kShrinkageMin = 64 << 10;
constexpr std::chrono::nanoseconds kShrinkPauseMin = std::chrono::seconds(10);
constexpr std::chrono::nanoseconds kShrinkPauseMax = std::chrono::hours(1);

Result<proto::ReplicaMeasure> MeasureOpenReplica(Partition& partition) {
  const txn::Snapshot snapshot = QUORATE_TRY(partition.transactions().LocalSnapshot());
  const std::uint64_t packs = QUORATE_TRY(partition.objects().Measure()).bytes;
  proto::ReplicaMeasure measure;
  measure.set_applied(snapshot.lsn().value);
  measure.set_bytes(packs + QUORATE_TRY(txn::SumLfsBytes(snapshot)));
  return measure;
}

// A resting replica drops heartbeats, so it does not know the leader.
std::optional<std::pair<ReplicaId, proto::ReplicaMeasure>> MeasureLeaderOf(
    const Partition& partition, peer::Links& links) {
  proto::PartitionRequest request;
  request.set_partition(partition.id().value);
  for (const ReplicaId voter : partition.transactions().members().voters) {
    if (voter == partition.replica() || !links.Reaches(NodeOf(voter))) {
      continue;
    }
    auto measure = internal::ParseResponse<proto::ReplicaMeasure>(
        internal::WaitForCall(links, NodeOf(voter), internal::kMeasureLeader,
                              request.SerializeAsString(), kMeasureTimeout));
    if (measure) {
      return std::pair(voter, *std::move(measure));
    }
  }
  return std::nullopt;
}

}  // namespace

void ReplicaShrinker::Register(RpcServer& rpc) {
  rpc.HandleProto<proto::PartitionRequest>(
      internal::kMeasureLeader, Pool::kStorage,
      [this](const proto::PartitionRequest& request, NodeId) -> Result<std::string> {
        const auto open = deps_.registry.Find(PartitionId{request.partition()});
        if (open == nullptr || !open->has_objects() || !open->transactions().status().leading) {
          return Error(Code::kNotLeader, "this node does not lead the repository");
        }
        return QUORATE_TRY(MeasureOpenReplica(*open)).SerializeAsString();
      });
}

void ReplicaShrinker::Poll() {
  if (turn_ != nullptr && deps_.provisioner.IsBusy(copying_)) {
    return;
  }
  deps_.lagging.SetShrinking({});
  if (std::exchange(turn_, nullptr) != nullptr) {
    return;  // An erasure may wait for the turn.
  }
  std::vector<std::shared_ptr<Partition>> open = deps_.registry.List();
  std::erase_if(open, [this](const auto& one) { return !deps_.lagging.PausesForSpace(*one); });
  std::erase_if(resting_,
                [this](const auto& one) { return deps_.registry.Find(one.first) == nullptr; });
  std::ranges::stable_sort(open, {},
                           [this](const auto& one) { return resting_[one->id()].asked_at; });
  open.resize(std::min(open.size(), kMeasuredPerPollMax));
  const std::chrono::nanoseconds end = deps_.clock.Monotonic() + kShrinkPollMax;
  for (const std::shared_ptr<Partition>& partition : open) {
    if (turn_ == nullptr && deps_.clock.Monotonic() < end) {
      Consider(*partition, resting_[partition->id()]);
    }
  }
}

void ReplicaShrinker::Consider(Partition& partition, Resting& resting) {
  const std::chrono::nanoseconds now = deps_.clock.Monotonic();
  resting.asked_at = now;
  const Result<proto::ReplicaMeasure> own = MeasureOpenReplica(partition);
  const auto found = MeasureLeaderOf(partition, deps_.links);
  if (!own || !found) {
    return;
  }
  const auto& [leader, measure] = *found;
  if (measure.bytes() + kShrinkageMin <= std::exchange(resting.seen_bytes, measure.bytes())) {
    deps_.lagging.NoteTooLarge(partition.id(), 0);  // The push that did not fit may be gone.
  }
  // A replica that has all entries erases by itself.
  if (measure.applied() <= own->applied() || measure.bytes() + kShrinkageMin > own->bytes()) {
    return;
  }
  const bool has_shrunk = measure.bytes() + kShrinkageMin <= resting.tried_bytes;
  if (!has_shrunk && now < resting.tried_at + resting.pause) {
    return;
  }
  turn_ = deps_.reserve.TryTake();
  if (turn_ == nullptr) {
    return;
  }
  resting.tried_bytes = measure.bytes();
  resting.tried_at = now;
  resting.pause = has_shrunk ? kShrinkPauseMin
                             : std::clamp(2 * resting.pause, kShrinkPauseMin, kShrinkPauseMax);
  copying_ = partition.id();
  deps_.lagging.NoteTooLarge(copying_, 0);
  deps_.lagging.SetShrinking(copying_);
  deps_.provisioner.Behind(copying_, leader);
}

Status CheckCopyFreesSpace(env::FileSystem& files, const std::string& replica,
                           const std::string& copy) {
  const auto unshared = [&files](const std::string& folder) {
    const ReplicaSize size = MeasureFolder(files, folder);
    return size.bytes - size.shared;
  };
  if (unshared(copy) >= unshared(replica)) {
    return Error(Code::kResourceExhausted, "the disk is almost full, and the copy frees no space");
  }
  return Ok();
}

}  // namespace quorate::cluster
